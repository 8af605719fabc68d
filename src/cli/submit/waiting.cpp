// SPDX-License-Identifier: Apache-2.0
#include "waiting.hpp"

#include <unistd.h>

#include <chrono>
#include <iostream>
#include <optional>
#include <set>
#include <utility>

#include "output/progress.hpp"
#include "signal_callback.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// How long each long poll waits for a task to end.
constexpr seconds kTaskWait{10};

/// Returns the fraction of a task's nodes that have finished, or nullopt unless it has several.
std::optional<double> share_done(const TaskInfo& task) {
  if (task.assigned_nodes.size() < 2) return std::nullopt;
  std::set<std::uint64_t> ranks;
  for (const TaskInfo::Answer& answer : task.answers) {
    if (answer.judgement != "disputed") ranks.insert(answer.rank);
  }
  return static_cast<double>(ranks.size()) / static_cast<double>(task.assigned_nodes.size());
}

/// Describes a task's stage, such as "running segment 3 of 40, epoch 12".
std::string stage_of(const TaskInfo& task) {
  if (!task.segments) return task.status;
  const std::string stage = task.status + " segment " + std::to_string(task.segment_number()) +
                            " of " + std::to_string(*task.segments);
  return task.run_progress.empty() ? stage
                                   : stage + ", " + terminal::strip_controls(task.run_progress);
}

/// Asks what a task is waiting for. Without a terminal, returns "" for a task that is just running.
std::string ask_for_reason(Session& session, const std::string& id, bool interactive) {
  const auto explanation = fetch<TaskExplanation>(session, "/tasks/" + id + "/explain");
  if (!explanation) return {};
  const bool runs = explanation->waiting_for == "result" && !explanation->is_preparing;
  return interactive || !runs ? reason_of(*explanation) : std::string();
}

/// Prints the new complete lines of a log above the progress line.
void show_lines(PrintedLog& printed, std::string_view log) {
  const std::string more = printed.next(log.substr(0, log.rfind('\n') + 1));
  if (more.empty()) return;
  clear_line();
  std::cerr << more << std::flush;
}

/// Returns the hint for a task that continues after vcp stops waiting. For a run, it names the set.
std::string detach_hint_for(const TaskInfo& task) {
  const bool is_run = task.segments && !task.segment_index;
  const std::string kind = is_run ? "set" : "task";
  const std::string& id = is_run ? task.set_id : task.task_id;
  return "vcp: " + kind + " " + id + " continues; see `vcp " + kind + "s show " + id +
         "`, or cancel it with `vcp " + kind + "s cancel " + id + "`";
}

Result<ReceivedTask> receive(std::string text) {
  VCP_TRY_ASSIGN(auto info, parse_response<TaskInfo>(text));
  return ReceivedTask{.info = std::move(info), .text = std::move(text)};
}

/// Waits for one task, or one segment of a run.
Result<ReceivedTask> wait_for_one(Session& session, std::string known, PrintedLog* printed) {
  VCP_TRY_ASSIGN(ReceivedTask task, receive(std::move(known)));
  if (task.info.has_ended()) return task;
  const std::string id = task.info.task_id;
  const std::string detach_hint = detach_hint_for(task.info);
  const SignalCallback on_signal([text = "\n" + detach_hint + "\n"] {
    (void)!::write(STDERR_FILENO, text.data(), text.size());
  });
  Progress progress;
  progress.show(stage_of(task.info), share_done(task.info), {});
  wait_when_unreachable(session, "task " + id + " continues, and vcp keeps waiting for its result");
  TaskLog log(session, id);
  bool follows = printed != nullptr && progress.visible();
  while (true) {
    seconds wait = progress.visible() ? kInteractiveWait : kTaskWait;
    if (follows) {
      const auto followed =
          log.follow(kInteractiveWait, [printed](const std::string& text) -> Result<> {
            show_lines(*printed, text);
            return {};
          });
      if (followed) wait = seconds(0);
      // Older servers cannot stream a log before the task has ended.
      if (!followed) follows = client::is_transient(followed.error().code);
    }
    auto answer =
        session.get("/tasks/" + id + "?wait=" + std::to_string(wait.count()), wait + kWaitMargin);
    if (!answer) return fail(answer.error().code, answer.error().message + "\n" + detach_hint);
    VCP_TRY_ASSIGN(task, receive(*std::move(answer)));
    if (task.info.has_ended()) return task;
    progress.show(stage_of(task.info), share_done(task.info),
                  ask_for_reason(session, id, progress.visible()));
  }
}

}  // namespace

Result<ReceivedTask> wait_for_end(Session& session, std::string task, PrintedLog* printed) {
  while (true) {
    VCP_TRY_ASSIGN(ReceivedTask ended, wait_for_one(session, std::move(task), printed));
    if (ended.info.next_segment.empty()) return ended;
    if (printed != nullptr) {
      std::cerr << printed->next(shown_log(ended.info)) << std::flush;
      *printed = PrintedLog(STDERR_FILENO);
    }
    VCP_TRY_ASSIGN(task, session.get("/tasks/" + ended.info.next_segment));
  }
}

std::string reason_of(const TaskExplanation& explanation) {
  if (!explanation.explanation.empty()) return explanation.explanation;
  // If the server sends no explanation, build one from `waiting_for`.
  const std::string& waits_for = explanation.waiting_for;
  if (waits_for.empty() || waits_for == "nothing") return {};
  if (waits_for == "eligible_nodes" && explanation.constraints) {
    for (const auto& [constraint, nodes_removed] : *explanation.constraints) {
      if (nodes_removed == explanation.nodes_total) return "no node meets " + constraint;
    }
  }
  return "waiting for " + waits_for;
}

}  // namespace vcp::cli
