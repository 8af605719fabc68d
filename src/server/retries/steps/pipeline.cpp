// SPDX-License-Identifier: Apache-2.0
#include "pipeline.hpp"

#include <algorithm>
#include <utility>

#include "members.hpp"
#include "round.hpp"
#include "search.hpp"
#include "task.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::WorkId;

namespace {

/// Enough commit cycles to cancel two sets of the greatest size.
constexpr int kMaxCancellingCycles = 2'000;

/// Waits until earlier failures have cancelled their dependents, which takes many cycles if they
/// are many. Otherwise some would be cancelled after the search for them.
Async<Result<>> await_cancellations(const Core& core) {
  const IsCancelling command{};
  for (int cycle = 0; cycle < kMaxCancellingCycles; ++cycle) {
    VCP_CO_TRY_ASSIGN(const bool is_busy, co_await core.coordinator.send(command));
    if (!is_busy) break;
  }
  co_return Result<>();
}

/// Retries a task unless an earlier retry of it is running or has completed. Returns the id of the
/// latest attempt.
Async<Result<WorkId>> retry_task_stage(const RetryStep& step, WorkId id,
                                       const RetryRequest& asked) {
  const Core& core = step.core;
  const auto find = [&] { return find_latest_attempt(core.views, id); };
  VCP_CO_TRY_ASSIGN(const auto task, co_await core.pools.quick.carry_on(find));
  if (!task) co_return not_found("task");
  if (asked.has_options && !is_unsuccessful(*task) && !step.progress.is_continued()) {
    co_return fail(Code::conflict,
                   "the options cannot apply, because the task has already been "
                   "retried as " +
                       task->id.to_string());
  }
  if (!is_unsuccessful(*task) || step.progress.is_new(*task)) co_return WorkId{task->id.bytes};
  const RetryScope scope{.follows_retries = true};
  VCP_CO_TRY_ASSIGN(auto command, co_await prepare_retry(core, step.gateway, asked, task, scope));
  VCP_CO_TRY_ASSIGN(const auto retry,
                    co_await core.coordinator.send(std::move(command), step.gateway.token()));
  co_return WorkId{retry->id.bytes};
}

Async<Result<WorkId>> retry_set_stage(RetryStep& step, WorkId id, SetRetry kind,
                                      const RetryRequest& asked) {
  const model::SetId set_id{id.bytes};
  VCP_CO_TRY_ASSIGN(const auto hold, step.gateway.hold_set(set_id));
  const model::SetPtr set = step.core.views.sets.find(set_id);
  if (set && !set->given_up.empty() && is_dependent(kind)) {
    co_return fail(Code::conflict, "the set was stopped for another reason: " + set->given_up);
  }
  VCP_CO_TRY(co_await retry_members(step, set_id, kind, asked, step.progress));
  co_return id;
}

Async<Result<WorkId>> retry_stage(RetryStep& step, const RetriedStage& stage, SetRetry kind,
                                  const RetryRequest& asked) {
  if (stage.is_set) co_return co_await retry_set_stage(step, stage.id, kind, asked);
  co_return co_await retry_task_stage(step, stage.id, asked);
}

/// Retries the stages that were cancelled because of others, and adds them to `retried`.
Async<Result<>> retry_stopped_stages(RetryStep& step, const std::vector<StoppedStage>& dependents,
                                     RetriedPipeline& retried) {
  const RetryRequest plain;  // These stages have limits of their own, and have never run.
  const SetRetry kind = retried.repair ? SetRetry::dependent_of_repair : SetRetry::dependent_stage;
  for (const StoppedStage& dependent : dependents) {
    const WorkId id = dependent.id;
    RetriedStage stage{.id = id,
                       .is_set = step.core.views.sets.find({id.bytes}) != nullptr,
                       .retry = dependent.latest};
    if (dependent.needs_retry) {
      const auto retry = co_await retry_stage(step, stage, kind, plain);
      if (!retry &&
          (retry.error().code == Code::unavailable || retry.error().code == Code::unauthenticated ||
           step.progress.pauses_at(retry.error()))) {
        co_return std::unexpected(retry.error());
      }
      stage.retry = retry.value_or(id);
      if (!retry) stage.refusal = retry.error().message;
    }
    if (std::ranges::count(retried.stages, id, &RetriedStage::id) == 0) {
      retried.stages.push_back(std::move(stage));
    }
  }
  co_return Result<>();
}

Async<Result<>> retry_pipeline(RetryStep& step, const OwnedStage& first, RetriedPipeline& retried) {
  VCP_CO_TRY_ASSIGN(const auto hold, step.gateway.hold_pipelines(first.owner));
  VCP_CO_TRY(co_await await_cancellations(step.core));
  RetriedStage stage{.id = first.stage.id, .is_set = first.stage.is_set};
  VCP_CO_TRY_ASSIGN(stage.retry,
                    co_await retry_stage(step, stage, SetRetry::first_stage, step.asked));
  retried.stages.push_back(stage);
  StoppedStages stopped(step.core.views);
  VCP_CO_TRY(co_await find_stopped_stages(step.core, first.owner, stopped));
  const auto dependents = stopped.dependents_of(stage.retry);
  co_return co_await retry_stopped_stages(step, dependents, retried);
}

/// Retries the stages that were cancelled by a result which this repair or an earlier one refuted.
Async<Result<>> retry_falsely_stopped_stages(RetryStep& step, const std::string& owner,
                                             RetriedPipeline& retried) {
  const Core& core = step.core;
  const RepairReport& report = *retried.repair;
  const auto was_repaired = [&core](const RepairedStage& each) {
    const model::SetPtr set = core.views.sets.find({each.stage.id.bytes});
    return each.current != each.stage.id || (set && set->results_changed > 0);
  };
  if (std::ranges::none_of(report.stages, was_repaired)) co_return Result<>();
  StoppedStages stopped(core.views, /*is_after_repair=*/true);
  VCP_CO_TRY(co_await find_stopped_stages(core, owner, stopped));
  for (const RepairedStage& each : report.stages) {
    if (!was_repaired(each)) continue;
    const auto dependents = stopped.dependents_of(each.current);
    VCP_CO_TRY(co_await retry_stopped_stages(step, dependents, retried));
  }
  co_return Result<>();
}

Async<Result<>> repair_pipeline(RetryStep& step, const OwnedStage& first,
                                RetriedPipeline& retried) {
  VCP_CO_TRY_ASSIGN(retried.repair, co_await continue_round(step, first, /*with_dependents=*/true));
  if (step.progress.is_paused()) co_return Result<>();
  RepairReport& report = *retried.repair;
  const auto hold = step.gateway.hold_pipelines(first.owner);
  if (!hold) {  // Another request may be retrying the same stages, so a later step looks again.
    report.counts.running = 1;
    pause_round(step, report);
    co_return Result<>();
  }
  for (const RepairedStage& each : report.stages) {
    retried.stages.push_back({each.stage.id, each.stage.is_set, each.current, each.refusal});
  }
  VCP_CO_TRY(co_await retry_falsely_stopped_stages(step, first.owner, retried));
  co_return co_await finish_round(step, report);
}

}  // namespace

Async<Result<RetriedPipeline>> continue_pipeline(RetryStep& step, const OwnedStage& first) {
  RetriedPipeline retried;
  const auto take_step = step.asked.options.suspect ? repair_pipeline : retry_pipeline;
  const Result<> outcome = co_await take_step(step, first, retried);
  if (!outcome && step.progress.pauses_at(outcome.error())) {
    retried.stages.clear();
    step.progress.pause();
  } else {
    VCP_CO_TRY(outcome);
  }
  co_return retried;
}

}  // namespace vcp::server
