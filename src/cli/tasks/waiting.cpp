// SPDX-License-Identifier: Apache-2.0
#include "waiting.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/output/progress.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "doubt.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// Returns the fraction of a task's nodes that have finished, or nullopt unless it has several.
std::optional<double> share_done(const TaskInfo& task) {
  if (task.assigned_nodes.size() < 2) return std::nullopt;
  std::set<std::uint64_t> ranks;
  for (const TaskAnswer& answer : task.answers) {
    if (answer.judgement != "disputed") ranks.insert(answer.rank);
  }
  return static_cast<double>(ranks.size()) / static_cast<double>(task.assigned_nodes.size());
}

/// Describes a task's stage, such as "running segment 3 of 40, epoch 12".
std::string stage_of(const TaskInfo& task) {
  if (!task.segments) return task.status;
  const std::string stage = task.status + " segment " + std::to_string(segment_number(task)) +
                            " of " + std::to_string(*task.segments);
  return task.run_progress.empty() ? stage
                                   : stage + ", " + terminal::strip_controls(task.run_progress);
}

/// Says how much of a task's work would survive the loss of its node, or returns "" if none would.
std::string saved_work_of(const TaskInfo& task) {
  const TaskCheckpoints saved = task.checkpoints.value_or(TaskCheckpoints());
  if (saved.count == 0) return {};
  const auto time = std::chrono::duration<double>(saved.time_used_sec);
  return "checkpoint " + std::to_string(saved.count) + " is saved, after " +
         terminal::rough_duration(std::chrono::duration_cast<Duration>(time)) + " and " +
         std::to_string(saved.gas_used) + " gas";
}

/// Returns a reason such as "12 tasks come before it" without the number.
std::string_view without_position(std::string_view reason) {
  return reason.substr(std::min(reason.find_first_not_of("0123456789"), reason.size()));
}

/// Asks what a task is waiting for, and shows that after its saved work. Without a terminal, no
/// reason is given if the task is just running, or has only moved up in the queue since
/// `last_reason`.
void show_reason(Session& session, const TaskInfo& task, Progress& progress,
                 std::string& last_reason) {
  const TaskExplanation explanation =
      fetch<TaskExplanation>(session, "/tasks/" + task.task_id + "/explain")
          .value_or(TaskExplanation());
  const bool has_state = task.checkpoints && task.checkpoints->count > 0;
  warn_of_rare_checkpoints(explanation,
                           "vcp tasks retry " + task.task_id + (has_state ? " --resume" : ""));
  const std::string reason = reason_of(explanation);
  if (progress.visible() || without_position(reason) != without_position(last_reason))
    last_reason = reason;
  if (lacks_nodes(explanation)) {
    progress.show_obstacle(stage_of(task), share_done(task), reason);
    return;
  }
  const bool runs = explanation.waiting_for == "result" && !explanation.preparing;
  std::string text = saved_work_of(task);
  if ((progress.visible() || !runs) && !last_reason.empty()) {
    text.append(text.empty() ? "" : "; ").append(last_reason);
  }
  if (explanation.preparing) return progress.show_obstacle(stage_of(task), share_done(task), text);
  progress.show(stage_of(task), share_done(task), text);
}

/// Prints the new complete lines of a log above the progress line.
void show_lines(PrintedLog& printed, std::string_view log, std::size_t cut_at) {
  const std::string more = printed.next(log.substr(0, log.rfind('\n') + 1), cut_at);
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
  const std::string id = task.info.task_id;
  if (has_ended(task.info)) {
    // Servers up to release 0.3.0 answer a submission that reuses a result with an empty output.
    if (!is_completed(task.info) || !task.info.result || task.info.result->output != "")
      return task;
    VCP_TRY_ASSIGN(auto whole, session.get("/tasks/" + id));
    return receive(std::move(whole));
  }
  const std::string detach_hint = detach_hint_for(task.info);
  const SignalCallback on_signal([text = "\n" + detach_hint + "\n"] {
    (void)!::write(STDERR_FILENO, text.data(), text.size());
  });
  Progress progress;
  progress.show(stage_of(task.info), share_done(task.info), {});
  wait_when_unreachable(session, "task " + id + " continues, and vcp keeps waiting for its result");
  TaskLog log(session, id);
  std::string last_reason;
  bool follows = printed != nullptr && progress.visible();
  while (true) {
    seconds wait = progress.visible() ? kInteractiveWait : kUnattendedWait;
    if (follows) {
      const auto followed = log.follow(kInteractiveWait, [&](const std::string& text) -> Result<> {
        show_lines(*printed, text, log.cut_at());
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
    if (has_ended(task.info)) return task;
    show_reason(session, task.info, progress, last_reason);
  }
}

}  // namespace

Result<ReceivedTask> wait_for_end(Session& session, std::string task, PrintedLog* printed) {
  // A run gets one warning. Older coordinators do not pass doubt on to its last segment.
  std::optional<TaskInfo> doubtful;
  while (true) {
    VCP_TRY_ASSIGN(ReceivedTask ended, wait_for_one(session, std::move(task), printed));
    if (is_doubtful(ended.info)) doubtful = ended.info;
    if (ended.info.next_segment.empty()) {
      warn_if_doubtful(session, doubtful ? *doubtful : ended.info);
      return ended;
    }
    if (printed != nullptr) {
      std::cerr << printed->next(shown_log(ended.info)) << std::flush;
      *printed = PrintedLog(STDERR_FILENO);
    }
    VCP_TRY_ASSIGN(task, session.get("/tasks/" + ended.info.next_segment));
  }
}

void warn_of_rare_checkpoints(const TaskExplanation& explanation,
                              const std::string& retry_command) {
  if (!explanation.advised_checkpoint_gas) return;
  static std::once_flag once;
  std::call_once(once, [&] {
    clear_line();
    print_warning(
        "the nodes end before a checkpoint can be reached; if the work must outlast them, cancel "
        "it and run `" +
        retry_command + " --checkpoint-gas " + std::to_string(*explanation.advised_checkpoint_gas) +
        "`");
  });
}

bool lacks_nodes(const TaskExplanation& explanation) {
  return explanation.waiting_for == "eligible_nodes" ||
         (explanation.waiting_for == "result" && explanation.nodes_missing.has_value());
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
