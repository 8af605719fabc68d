// SPDX-License-Identifier: Apache-2.0
#include "repair.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>
#include <utility>

#include "api/print.hpp"
#include "api/release.hpp"
#include "base/output/progress.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "retry_options.hpp"
#include "stage.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "waiting.hpp"

namespace vcp::cli {

namespace {

constexpr std::chrono::milliseconds kFirstRepairPause{200};
constexpr std::chrono::milliseconds kLongestRepairPause{1'000};

/// Asks what the newest unfinished repair waits for. Its set does not list it until it succeeds.
TaskExplanation explain_newest_repair(Session& session) {
  const auto page = fetch<TaskPage>(session, "/tasks?status=pending,running,verifying&limit=50");
  if (!page || !page->items) return {};
  for (const TaskInfo& task : *page->items) {
    if (task.repair_of.empty()) continue;
    const std::string target = "/tasks/" + client::percent_encode(task.task_id) + "/explain";
    return fetch<TaskExplanation>(session, target).value_or(TaskExplanation());
  }
  return {};
}

Result<FinishedRepair> drive_repair(Session& session, const RepairRequest& request,
                                    const std::string& body) {
  const std::string hint =
      "\nvcp: the repairs that have begun continue; `" + request.command() + "` finishes the work";
  const SignalCallback on_signal(
      [text = hint + '\n'] { (void)!::write(STDERR_FILENO, text.data(), text.size()); });
  const std::string route =
      route_of_stage(request.stage) + (request.dependents ? "/retry/dependents" : "/retry");
  // Release 0.6.0 refuses `warn_first` in a query that also has `partial` or `cursor`.
  VCP_TRY_ASSIGN(const bool cannot_warn, is_older_than(session, kReleaseWithChecks));
  Progress progress;
  auto shown_at = std::chrono::steady_clock::now();
  std::string cursor;
  for (auto pause = kFirstRepairPause;; pause = std::min(pause * 5 / 4, kLongestRepairPause)) {
    const std::string query = query_of(
        {{"partial", "true"}, {"warn_first", cannot_warn ? "" : "true"}, {"cursor", cursor}});
    auto response = session.post(route + query, body, "application/json", kRetryTimeout);
    if (!response && !cursor.empty()) response.error().message += hint;
    VCP_TRY_ASSIGN(cursor, string_member(response, "next_cursor"));
    VCP_TRY_ASSIGN(auto step, parse_response<RetryResponse>(*response));
    if (!step.repair) {
      return fail(Code::conflict, "the coordinator ignored --suspect, and made a plain retry");
    }
    if (!step.repair->warning.empty()) print_warning(plain_text(step.repair->warning));
    if (cursor.empty()) return FinishedRepair{std::move(*step.repair), std::move(*response)};
    wait_when_unreachable(session, "the repair continues, and vcp keeps waiting for it");
    const auto now = std::chrono::steady_clock::now();
    if (now - shown_at >= (progress.visible() ? kInteractiveWait : kUnattendedWait)) {
      shown_at = now;
      progress.show_obstacle("repairing", std::nullopt,
                             describe_unfinished_repairs(session, step.repair->running));
    }
    std::this_thread::sleep_for(pause);
  }
}

/// Formats the counts of a whole repair, or of one stage.
std::string repair_counts(const auto& counts) {
  std::string text = counted(counts.changed, "result") + " changed, " +
                     std::to_string(counts.unchanged) + " stayed the same";
  if (counts.failed > 0) {
    text += ", " + counted(counts.failed, "repair failed or was", "repairs failed or were") +
            " cancelled";
  }
  if (counts.left > 0) text += "; " + counted(counts.left, "is", "are") + " still in doubt";
  return text;
}

void print_repair(const RepairReport& report) {
  for (const RepairedStage& stage : report.stages) {
    std::string text = stage_name({stage.id, stage.is_set}) + ": " + repair_counts(stage);
    if (!stage.refusal.empty()) text += ": " + stage.refusal;
    if (!stage.retry_id.empty() && stage.retry_id != stage.id) {
      text += "; the new result has the id " + stage.retry_id;
    }
    std::cerr << "vcp: " << plain_text(text) << '\n';
  }
  if (report.stages.size() != 1) std::cerr << "vcp: in all, " << repair_counts(report) << '\n';
}

}  // namespace

std::string RepairRequest::command() const {
  return RepairRequest{.stage = stage, .dependents = true}.exact_command();
}

std::string RepairRequest::exact_command() const {
  return retry_command_of(stage) + (dependents ? " --suspect --dependents" : " --suspect");
}

Result<FinishedRepair> run_repair(Session& session, const RepairRequest& request,
                                  const std::string& body) {
  Result<FinishedRepair> finished = drive_repair(session, request, body);
  if (finished) print_repair(finished->report);
  return finished;
}

std::string describe_unfinished_repairs(Session& session, std::uint64_t count) {
  if (count == 0) return "waiting for a stage to end, or for room in the queue";
  const std::string reason = reason_of(explain_newest_repair(session));
  return counted(count, "repair is", "repairs are") + " unfinished" +
         (reason.empty() ? "" : "; " + reason);
}

}  // namespace vcp::cli
