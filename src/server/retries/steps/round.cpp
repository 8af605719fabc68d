// SPDX-License-Identifier: Apache-2.0
#include "round.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "retries/keeping.hpp"
#include "search.hpp"
#include "stage_repair.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Returns how many repairs of a set are running, or 1 for a task that is.
std::uint32_t count_running_repairs(const Views& views, const model::WorkId& id) {
  if (const model::SetPtr set = views.sets.find({id.bytes})) return set->repairing;
  const model::TaskPtr task = views.tasks.find_in_memory({id.bytes});
  return task && !is_final(task->status) ? 1 : 0;
}

/// Returns the number of repairs for which the round can simply go on waiting. That is 0 if it must
/// look at its stages, which includes telling retention in time that it still needs them.
Async<Result<std::uint32_t>> count_awaited_repairs(const RetryStep& step, const Stage& first) {
  const Core& core = step.core;
  const auto count = [&]() -> Result<std::uint32_t> {
    const Time soon = core.clock.now() + kKeptForRepair / 2;
    if (!is_kept_for_repair(core.views, first.id, soon)) return 0;
    return count_running_repairs(core.views, step.progress.awaited());
  };
  co_return co_await core.pools.quick.carry_on(count);
}

/// Returns a warning if the stages may not fit into the limit of retention.
Async<Result<std::optional<std::string>>> check_retention(const RetryStep& step,
                                                          const std::vector<Stage>& stages) {
  if (!step.retained_tasks) co_return std::nullopt;
  const auto measure = [&] {
    return warn_of_retention(step.core.views, stages, *step.retained_tasks);
  };
  co_return co_await step.core.pools.slow.carry_on(measure);
}

/// Keeps the stages from retention. The first step also warns if that will not be enough.
Async<Result<>> keep_stages(const RetryStep& step, std::vector<Stage> stages,
                            RepairReport& report) {
  if (step.core.views.offenders.empty()) co_return Result<>();  // Nothing can need a repair.
  report.kept = std::move(stages);
  const KeepForRepair keep{.stages = report.kept};
  VCP_CO_TRY(co_await step.core.coordinator.send(keep));
  if (step.progress.is_continued()) co_return Result<>();
  VCP_CO_TRY_ASSIGN(report.warning, co_await check_retention(step, report.kept));
  co_return Result<>();
}

/// Repairs the stages in order, and notes the first repair that must be waited for.
Async<Result<>> repair_in_order(RetryStep& step, const std::vector<Stage>& stages,
                                const RepairRound& round, RepairReport& report) {
  RetryOptions options = step.asked.options;
  for (const Stage& stage : stages) {
    RepairedStage repaired{.stage = stage, .current = stage.id};
    VCP_CO_TRY(co_await repair_stage(step, options, round, repaired));
    options = {};  // The other stages have rows and limits of their own.
    if (repaired.counts.running > 0 && report.counts.running == 0) {
      const bool has_rows = count_running_repairs(step.core.views, stage.id) > 0;
      step.progress.wait_for(has_rows ? stage.id : repaired.awaited);
    }
    report.counts.add(repaired.counts);
    report.stages.push_back(std::move(repaired));
  }
  if (report.counts.running > 0) pause_round(step, report);
  co_return Result<>();
}

}  // namespace

Async<Result<RepairReport>> continue_round(RetryStep& step, const OwnedStage& first,
                                           bool with_dependents) {
  const Core& core = step.core;
  RepairReport report;
  VCP_CO_TRY_ASSIGN(report.counts.running, co_await count_awaited_repairs(step, first.stage));
  if (report.counts.running > 0) {
    pause_round(step, report);
    co_return report;
  }

  const RepairRound round{.clock = core.clock,
                          .began = step.progress.began(),
                          .step_began = core.clock.now(),
                          .renews_files = with_dependents};
  Pipeline pipeline{.readers = {first.stage}, .needed = {first.stage}};
  std::unique_ptr<ReaderSearch> search;
  if (with_dependents) {
    search = step.searches.take(first.stage);
    if (!search || !step.progress.is_continued()) {
      search = std::make_unique<ReaderSearch>(core.views, first);
    }
    VCP_CO_TRY_ASSIGN(pipeline, co_await search->update(core));
  }
  VCP_CO_TRY(co_await keep_stages(step, std::move(pipeline.needed), report));
  if (report.warning && step.warns_first) {
    pause_round(step, report);
  } else {
    VCP_CO_TRY(co_await repair_in_order(step, pipeline.readers, round, report));
  }
  if (search && step.progress.is_paused()) step.searches.put(std::move(search));
  co_return report;
}

Async<Result<>> finish_round(const RetryStep& step, const RepairReport& report) {
  if (report.kept.empty()) co_return Result<>();
  VCP_CO_TRY_ASSIGN(const auto warning, co_await check_retention(step, report.kept));
  const KeepForRepair release{.stages = report.kept, .is_needed = false};
  if (!warning) VCP_CO_TRY(co_await step.core.coordinator.send(release));
  co_return Result<>();
}

Async<Result<RepairReport>> repair_set_alone(RetryStep& step, const OwnedStage& set) {
  VCP_CO_TRY_ASSIGN(auto report, co_await continue_round(step, set, /*with_dependents=*/false));
  if (!step.progress.is_paused()) VCP_CO_TRY(co_await finish_round(step, report));
  co_return report;
}

void pause_round(RetryStep& step, RepairReport& report) {
  step.progress.pause();
  report.counts = {.running = report.counts.running};
  report.stages.clear();
}

}  // namespace vcp::server
