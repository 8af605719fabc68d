// SPDX-License-Identifier: Apache-2.0
#include "timeline.hpp"

#include <unistd.h>

#include <iostream>
#include <string_view>
#include <vector>

#include "api/print.hpp"
#include "api/responses.hpp"
#include "tasks/task_log.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/table.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kShownLogLines = 10;

std::string timeline_path(const std::string& task) {
  return "/tasks/" + client::percent_encode(task) + "/timeline";
}

std::string text_of_log(const TimelineAttempt& attempt) {
  const auto [offset, omitted] = attempt.log_cut;
  if (offset > attempt.log.size()) return attempt.log;
  return with_cut_shown({.text = attempt.log, .cut_at = offset, .omitted = omitted});
}

/// Says why a log may be incomplete, or returns "".
std::string caveat_of(const TimelineAttempt& attempt) {
  if (attempt.log_shortened_by == "quota") return "shortened, because the owner's quota was full";
  if (!attempt.log_shortened_by.empty()) return "shortened to make room for later attempts";
  return attempt.log_partial ? "as far as it was received" : "";
}

std::string attempts_table(const std::vector<TimelineAttempt>& attempts) {
  terminal::Table table(
      {"ATTEMPT", "NODE", "RANK", "STARTED", "ENDED", "OUTCOME", "JUDGEMENT", "DETAIL"});
  const auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
  for (const TimelineAttempt& attempt : attempts) {
    std::string number = std::to_string(attempt.number);
    if (attempt.purpose != "run") number += " (" + attempt.purpose + ")";
    table.add({number, attempt.node_id, std::to_string(attempt.rank), or_dash(attempt.started_at),
               or_dash(attempt.ended_at), attempt.outcome.empty() ? "running" : attempt.outcome,
               or_dash(attempt.judgement), attempt.detail});
  }
  // The outcome and its cause come last, so a narrow terminal must not cut them off.
  return table.render(0, terminal::has_colours(STDOUT_FILENO));
}

/// Returns a heading and the last lines of the log, or "" if there is no log.
std::string log_excerpt(const TimelineAttempt& attempt) {
  const std::string log = text_of_log(attempt);
  if (log.empty() && attempt.log_bytes == 0) return {};
  std::vector<std::string_view> lines;
  for (std::string_view rest = log; !rest.empty();) {
    lines.push_back(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(lines.back().size() + 1, rest.size()));
  }
  const std::string number = std::to_string(attempt.number);
  const std::string caveat = caveat_of(attempt);
  std::string text = "\nLog of attempt " + number + (caveat.empty() ? "" : ", " + caveat) + ":\n";
  const std::size_t first = lines.size() - std::min(lines.size(), kShownLogLines);
  if (first > 0 || attempt.log.size() < attempt.log_bytes) {
    text += "  [... `vcp tasks log ID --attempt " + number + "` prints all of it ...]\n";
  }
  for (std::size_t i = first; i < lines.size(); ++i) {
    text += "  " + terminal::strip_controls(std::string(lines[i])) + '\n';
  }
  return text;
}

std::string later_check_text(const LaterCheck& check) {
  const std::string outcome =
      check.outcome == "not_compared" ? "was not compared" : "is " + check.outcome;
  const std::string detail = check.detail.empty() ? "" : ": " + check.detail;
  return terminal::strip_controls("The coordinator checked it at " + check.at +
                                  ", and the result " + outcome + detail) +
         ".\n";
}

std::string timeline_text(const TaskTimeline& timeline, bool has_stretches) {
  if (timeline.anonymous) return "This training is anonymous, so its attempts are not shown.\n";
  std::string text =
      timeline.attempts.empty() ? "There are no attempts.\n" : attempts_table(timeline.attempts);
  if (timeline.attempts_omitted > 0) {
    text += has_stretches ? "Completed stretches and other attempts that are not listed: "
                          : "Attempts that are not on record: ";
    text += std::to_string(timeline.attempts_omitted) + '\n';
  }
  if (!timeline.coordinator_run.empty()) {
    text += timeline.coordinator_run == "audit" ? "The coordinator ran it too, as an audit.\n"
                                                : "The coordinator ran it too, as a check.\n";
  }
  if (timeline.later_check) text += later_check_text(*timeline.later_check);
  for (const TimelineAttempt& attempt : timeline.attempts) text += log_excerpt(attempt);
  return text;
}

}  // namespace

Result<Exit> print_timeline(Session& session, const CommonArguments& arguments) {
  const std::string& task = arguments.id;
  VCP_TRY_ASSIGN(const std::string response, session.get(timeline_path(task)));
  if (arguments.json) return print(response + '\n');
  VCP_TRY_ASSIGN(const auto timeline, parse_response<TaskTimeline>(response));
  return print(
      timeline_text(timeline, timeline.attempts_omitted > 0 && has_saved_work(session, task)));
}

Result<Exit> print_attempt_log(Session& session, const std::string& task, std::uint32_t number) {
  const std::string target = timeline_path(task) + "?attempt=" + std::to_string(number);
  VCP_TRY_ASSIGN(const auto timeline, fetch<TaskTimeline>(session, target));
  if (number == 0 || number > timeline.attempts.size()) {
    return fail(Code::not_found, "there is no attempt " + std::to_string(number) +
                                     "; the task shows " +
                                     std::to_string(timeline.attempts.size()));
  }
  const TimelineAttempt& attempt = timeline.attempts[number - 1];
  if (const std::string caveat = caveat_of(attempt); !caveat.empty()) {
    std::cerr << "vcp: this is the log " << caveat << '\n';
  }
  return print(PrintedLog(STDOUT_FILENO).next(text_of_log(attempt)));
}

}  // namespace vcp::cli
