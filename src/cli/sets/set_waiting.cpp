// SPDX-License-Identifier: Apache-2.0
#include "set_waiting.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iostream>
#include <utility>

#include "base/output/progress.hpp"
#include "base/signal_callback.hpp"
#include "batch.hpp"
#include "creation.hpp"
#include "items.hpp"
#include "tasks/advice.hpp"
#include "tasks/repair.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_log.hpp"
#include "tasks/waiting.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// The maximum number of failed tasks to list, and of cancelled ones.
constexpr std::size_t kMaxListedFailures = 10;

/// Returns an estimate such as "about 3 min left", or "" if there is none.
std::string time_left(const SetInfo& set) {
  const std::optional<double> left = set.seconds_left;
  if (!left) return {};
  if (*left < 90) return "about " + std::to_string(std::lround(*left)) + " s left";
  if (*left < 90 * 60) return "about " + std::to_string(std::lround(*left / 60)) + " min left";
  return "about " + std::to_string(std::lround(*left / 3600)) + " h left";
}

/// Describes a set's progress. Without a terminal every change adds a line, so it uses 10 % steps.
std::string state_of_set(const SetInfo& set, double done, bool interactive) {
  if (!interactive) return std::to_string(std::lround(std::floor(done * 10) * 10)) + " % done";
  std::string text = std::to_string(set.completed) + " of " + std::to_string(set.tasks) + " tasks";
  if (set.failed > 0) text += ", " + std::to_string(set.failed) + " failed";
  if (const std::string left = time_left(set); !left.empty()) text += ", " + left;
  return text;
}

/// Asks whether the set's first task with this status lacks nodes, or waits for a node to compile
/// its program. Returns the reason, or "" if there is none or on an error.
std::string ask_for_obstacle(Session& session, const std::string& set, const std::string& status) {
  const auto page = fetch<TaskPage>(
      session, "/sets/" + client::percent_encode(set) + "/tasks?limit=1&status=" + status);
  if (!page || !page->items || page->items->empty()) return {};
  const std::string task = client::percent_encode(page->items->front().task_id);
  const auto explanation = fetch<TaskExplanation>(session, "/tasks/" + task + "/explain");
  if (explanation) warn_of_rare_checkpoints(*explanation, "vcp sets retry " + set + " --resume");
  if (!explanation || (!lacks_nodes(*explanation) && !explanation->preparing)) return {};
  return reason_of(*explanation);
}

/// Fetches the last line of a task's log. Returns "" if there is none, or on an error.
std::string fetch_last_line(Session& session, const std::string& task) {
  const auto info = fetch<TaskInfo>(session, "/tasks/" + task);
  return info ? last_log_line(*info) : std::string();
}

/// Prints why the first tasks with this status have not completed. Leaves out a cancelled task if
/// the one before it has the same reason. Sets `partial`, if it is empty, to any advice on partial
/// output.
Result<> print_reasons(Session& session, const std::string& id, const std::string& status,
                       std::string& partial) {
  std::size_t seen = 0;
  std::string previous;
  const auto name = [&](const TaskInfo& task) -> Result<> {
    if (++seen > kMaxListedFailures) return fail(Code::conflict, "");  // Stops the iteration.
    const std::string outcome = outcome_of(task);
    if (status == "cancelled" && std::exchange(previous, outcome) == outcome) return {};
    // The parameters of a batch name all of its items.
    const Parameters shown = batch_of(task) ? Parameters() : task.parameters;
    std::cerr << "vcp: " << terminal::strip_controls(describe(shown, task.set_index)) << ' '
              << terminal::strip_controls(outcome);
    const std::string words = fetch_last_line(session, task.task_id);
    if (!words.empty()) std::cerr << ": " << terminal::strip_controls(words);
    std::cerr << advice_for(task.failure, words, task.checkpoints.has_value()) << '\n';
    if (partial.empty()) partial = advice_on_partial_output(task);
    return {};
  };
  const Result<> printed = for_each_task(session, id, status, name);
  return seen > kMaxListedFailures ? Result<>() : printed;
}

void print_summary(Session& session, const std::string& id, const SetInfo& set,
                   const std::string& partial = {}) {
  warn_if_incomplete(set);
  if (set.never_submitted > 0 && set.completed == set.tasks) return;  // No task is left to retry.
  std::cerr << "vcp: set " << id << ' ' << set.status << ": " << set.completed << " of "
            << set.tasks << " tasks completed, " << set.failed << " failed, " << set.cancelled
            << " cancelled\n";
  if (const auto retries = advice_on_retry(session, {id, true})) {
    std::cerr << partial << *retries;
  } else {
    std::cerr << "vcp: `vcp help sets retry` says how to run the others again, or to use their "
                 "kept states\n";
  }
}

/// Prints the first failed and cancelled tasks and a summary of the set to standard error.
Result<> print_failures(Session& session, const std::string& id, const SetInfo& set) {
  std::string partial;
  if (set.failed > 0) {
    VCP_TRY(print_reasons(session, id, "failed", partial));
  }
  // If the whole set was stopped, the reason for its cancelled tasks is evident.
  if (set.cancelled > 0 && set.given_up.empty()) {
    VCP_TRY(print_reasons(session, id, "cancelled", partial));
  }
  print_summary(session, id, set, partial);
  return {};
}

Result<Exit> report_end_of_set(Session& session, const std::string& id, const SetInfo& set) {
  if (set.copies_started == 0U) {
    std::cerr << "vcp: no copies were started; a task gets them if it is slow and two other nodes "
                 "are idle\n";
  } else if (set.copies_started) {
    std::cerr << "vcp: copies started: " << *set.copies_started
              << "; tasks that they won: " << set.copies_won << '\n';
  }
  if (set.status == "completed") return Exit::success;
  VCP_TRY(print_failures(session, id, set));
  return Exit::failure;
}

Result<Exit> report_end_of_items(Session& session, JobWatch& job, const std::string& id,
                                 const SetInfo& set) {
  const std::uint64_t items = count_batched_items(session, id);
  if (items == 0) return report_end_of_set(session, id, set);
  const VisitItem ignore = [](const SetItem&) { return Result<>(); };
  VCP_TRY_ASSIGN(const std::uint64_t completed, for_each_item(session, job, id, "", ignore));
  if (completed == items) return Exit::success;
  if (set.status != "completed") print_summary(session, id, set);
  return Exit::failure;
}

}  // namespace

Result<SetInfo> wait_for_set_end(Session& session, const std::string& id,
                                 const std::string& way_back) {
  const std::string detach_hint = "vcp: set " + id + " continues; see `vcp sets show " + id +
                                  "`, or cancel it with `vcp sets cancel " + id + "`" +
                                  (way_back.empty() ? "" : "\nvcp: " + way_back);
  const SignalCallback on_signal([text = "\n" + detach_hint + "\n"] {
    (void)!::write(STDERR_FILENO, text.data(), text.size());
  });
  Progress progress;
  const seconds wait = progress.visible() ? kInteractiveWait : kUnattendedWait;
  wait_when_unreachable(session, "set " + id + " continues, and vcp keeps waiting for it");
  double done_before = 0;
  while (true) {
    auto got =
        session.get("/sets/" + client::percent_encode(id) + "?wait=" + std::to_string(wait.count()),
                    wait + kWaitMargin);
    if (!got && got.error().code != Code::not_found) got.error().message += "\n" + detach_hint;
    VCP_TRY(got);
    VCP_TRY_ASSIGN(SetInfo set, parse_response<SetInfo>(*got));
    if (set.status != "running") return set;
    const double done = static_cast<double>(set.completed + set.failed + set.cancelled) /
                        static_cast<double>(std::max<std::uint64_t>(set.tasks, 1));
    const bool is_stuck = std::exchange(done_before, done) == done;
    std::string obstacle =
        is_stuck && set.pending > 0 ? ask_for_obstacle(session, id, "pending") : "";
    if (is_stuck && obstacle.empty()) obstacle = ask_for_obstacle(session, id, "running");
    if (set.repairing > 0 && obstacle.empty()) {
      obstacle = describe_unfinished_repairs(session, set.repairing);
    } else if (is_stuck && set.submitted == set.completed + set.failed + set.cancelled) {
      obstacle = std::to_string(set.tasks - set.submitted) + " tasks have not been submitted yet";
    }
    std::string state = state_of_set(set, done, progress.visible());
    if (obstacle.empty()) {
      progress.show(set.status, done, state);
    } else {
      progress.show_obstacle(set.status, done, state.append("; ").append(obstacle));
    }
  }
}

Result<Exit> wait_for_set(Session& session, const std::string& id, const std::string& way_back) {
  VCP_TRY_ASSIGN(const SetInfo set, wait_for_set_end(session, id, way_back));
  return report_end_of_set(session, id, set);
}

Result<Exit> wait_for_any_set(Session& session, const std::string& id, bool is_strict) {
  VCP_TRY_ASSIGN(const SetInfo set, wait_for_set_end(session, id));
  JobWatch job(session);
  job.watch(id, set);
  VCP_TRY_ASSIGN(const Exit exit, report_end_of_items(session, job, id, set));
  VCP_TRY(job.finish(is_strict));
  return exit;
}

}  // namespace vcp::cli
