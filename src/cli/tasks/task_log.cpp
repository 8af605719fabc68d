// SPDX-License-Identifier: Apache-2.0
#include "task_log.hpp"

#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <iostream>
#include <thread>

#include "api/print.hpp"
#include "base/output/progress.hpp"
#include "vcp/base/text/utf8_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// The read timeout of the event stream. The server sends something at least every 15 seconds.
constexpr seconds kStreamTimeout{60};
constexpr seconds kReconnectDelay{1};
constexpr std::chrono::hours kFollowDuration{24};

constexpr std::string_view kEndIsMissing = "[... the rest of the log is missing ...]";

/// If the last line is longer than this, only its end is shown.
constexpr std::size_t kMaxLastLineBytes = 1'000;

/// Joins a log and its cut. Ignores a cut whose offset is outside the text.
KeptLog kept_log_of(const std::string& text, const LogCut& cut) {
  if (cut.omitted_bytes == 0 || cut.offset > text.size()) return {.text = text};
  return {.text = text, .cut_at = cut.offset, .omitted = cut.omitted_bytes};
}

KeptLog kept_log_of(const TaskInfo& task) {
  return task.result ? kept_log_of(task.result->log, task.result->log_cut) : KeptLog();
}

bool is_log_truncated(const TaskInfo& task) { return task.result && task.result->log_truncated; }

/// Older nodes keep only the start of a log. Older coordinators give a gang no log, but mark it as
/// truncated if one of its parts is.
bool lacks_end(const KeptLog& log, bool truncated) {
  return truncated && log.omitted == 0 && !log.text.empty();
}

std::string with_gaps_shown(const KeptLog& log, bool truncated) {
  std::string shown = with_cut_shown(log);
  if (!lacks_end(log, truncated)) return shown;
  if (!shown.ends_with('\n')) shown += '\n';
  return shown.append(kEndIsMissing).append("\n");
}

/// Prints the log of an unfinished task's saved work. Unlike the stream, it keeps its newest lines.
Result<Exit> print_saved_log(Session& session, const std::string& id) {
  VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(id)));
  const TaskCheckpoints saved = task.checkpoints.value_or(TaskCheckpoints());
  if (saved.count == 0 || has_ended(task)) {
    return fail(Code::conflict, "the task has not ended; --follow shows its log as it grows");
  }
  std::cerr << "vcp: the task has not ended; this is its log up to checkpoint " << saved.count
            << '\n';
  const std::string log = with_cut_shown(kept_log_of(saved.log, saved.log_cut));
  return print(PrintedLog(STDOUT_FILENO).next(log));
}

}  // namespace

std::string shown_log(const TaskInfo& task) {
  return with_gaps_shown(kept_log_of(task), is_log_truncated(task));
}

bool has_saved_work(Session& session, const std::string& task) {
  const auto found = fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(task));
  return found && found->checkpoints && found->checkpoints->count > 0;
}

std::string last_log_line(const TaskInfo& task) {
  const KeptLog log = kept_log_of(task);
  if (lacks_end(log, is_log_truncated(task))) return std::string(kEndIsMissing);
  std::string_view end = std::string_view(log.text).substr(log.cut_at);
  end = end.substr(0, end.find_last_not_of(" \t\r\n") + 1);
  // A progress bar ends each update with a carriage return.
  const std::string_view line = end.substr(end.find_last_of("\r\n") + 1);
  const std::string_view shown = utf8_suffix(line, kMaxLastLineBytes);
  return (shown.size() < line.size() ? "…" : "") + std::string(shown);
}

TaskLog::TaskLog(Session& session, const std::string& task)
    : session_(session), target_("/tasks/" + client::percent_encode(task) + "/events?") {}

// Only the `id:` and `data:` lines of the event stream matter. The data is JSON.
Result<bool> TaskLog::follow(seconds at_most, const Show& show) {
  constexpr std::string_view kId = "id: ";
  constexpr std::string_view kData = "data: ";
  std::string unread;
  std::string id;
  const auto take = [&](std::string_view part) -> Result<> {
    unread += part;
    bool has_update = false;
    for (std::size_t end = 0; (end = unread.find('\n')) != std::string::npos;) {
      const std::string line = unread.substr(0, end);
      unread.erase(0, end + 1);
      if (line.starts_with(kId)) id = line.substr(kId.size());
      if (!line.starts_with(kData)) continue;
      VCP_TRY(read_event(line.substr(kData.size())));
      if (!id.empty()) position_ = id;
      has_update = true;
    }
    return has_update ? show(with_gaps_shown(log_, truncated_)) : Result<>();
  };
  const std::string target =
      target_ + "for=" + std::to_string(at_most.count()) + "&from=" + position_;
  VCP_TRY(session_.download(target, take, kStreamTimeout));
  return ended_;
}

Result<> TaskLog::read_event(std::string_view data) {
  VCP_TRY_ASSIGN(const auto event, parse_response<TaskEvent>(data));
  if (event.text) {
    if (event.from == 0U) log_ = {};
    if (event.omitted_bytes > 0) {
      log_.cut_at = log_.text.size();
      log_.omitted = event.omitted_bytes;
    }
    log_.text += *event.text;
  }
  if (event.status) {
    ended_ = true;
    was_cancelled_ = event.status == "cancelled";
    truncated_ = event.log_truncated;
  }
  return {};
}

PrintedLog::PrintedLog(int descriptor) : is_terminal_(isatty(descriptor) != 0) {}

std::string PrintedLog::next(std::string_view log, std::size_t cut_at) {
  if (!log.starts_with(printed_)) {
    // With checkpoints, more of a long log is streamed than the result keeps of its start.
    const std::size_t cut = cut_at == 0 ? 0 : log.find('\n', cut_at - 1) + 1;  // the marker line
    if (cut > 0 && printed_.starts_with(log.substr(0, cut - 1))) {
      const std::string line_end = printed_.ends_with('\n') ? "" : "\n";
      printed_ = log.substr(0, cut);
      return line_end + take_rest(log);
    }
    clear_line();
    std::cerr << "vcp: the log above is from a discarded run; the correct log follows:\n";
    printed_.clear();
  }
  return take_rest(log);
}

std::string PrintedLog::take_rest(std::string_view log) {
  const std::string_view more = log.substr(printed_.size());
  printed_ += more;
  return is_terminal_ ? terminal::escape_controls(more) : std::string(more);
}

Result<Exit> print_log(Session& session, const std::string& task, bool follow) {
  TaskLog log(session, task);
  PrintedLog printed(STDOUT_FILENO);
  if (!follow) {
    std::string all;
    VCP_TRY_ASSIGN(const auto ended,
                   log.follow(seconds(0), [&all](const std::string& text) -> Result<> {
                     all = text;
                     return {};
                   }));
    if (log.was_cancelled() && all.empty()) {
      std::cerr << "vcp: note: a cancelled run's log arrives after its node's next heartbeat\n";
    }
    return ended ? print(printed.next(all)) : print_saved_log(session, task);
  }

  Result<Exit> shown = Exit::success;
  const auto show = [&](const std::string& text) -> Result<> {
    shown = print(printed.next(text, log.cut_at()));
    return shown ? Result<>() : std::unexpected(shown.error());
  };
  wait_when_unreachable(session, "vcp keeps following the log");
  while (true) {
    const auto ended = log.follow(kFollowDuration, show);
    if (!shown || (ended && *ended)) return shown;
    if (!ended && !client::is_transient(ended.error().code)) return std::unexpected(ended.error());
    std::this_thread::sleep_for(kReconnectDelay);
  }
}

}  // namespace vcp::cli
