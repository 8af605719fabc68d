// SPDX-License-Identifier: Apache-2.0
#include "stage_repair.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "members.hpp"
#include "retries/attempts.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Returns the results of a stage from an index on. A task and a run in segments have only one.
Result<SetPage> read_results(const RetryStep& step, const Stage& stage, std::uint32_t first) {
  const Views& views = step.core.views;
  const model::SetPtr set = views.sets.find({stage.id.bytes});
  VCP_TRY_ASSIGN(model::TaskPtr only,
                 set ? last_segment_of(views, *set) : views.tasks.find({stage.id.bytes}));
  if (only) return SetPage{.tasks = {std::move(only)}, .next = {}};
  if (!set) return SetPage();
  return views.tasks.list_set(set->id, first, {}, step.rows_per_commit);
}

/// Notes why a repair was not submitted. Fails if the whole request must.
Result<> note_refused_repair(const Error& error, RepairedStage& report) {
  if (error.code == Code::unavailable) return std::unexpected(error);
  if (error.code == Code::rate_limited) {
    ++report.counts.running;  // A later step finds room for it.
  } else {
    report.refusal = error.message;
  }
  return {};
}

Async<Result<>> submit_repairs(const RetryStep& step, const RetryOptions& options,
                               std::vector<PlannedRepair>& planned, RepairedStage& report) {
  RetryTasks command;
  for (PlannedRepair& each : planned) {
    if (const auto& seconds = options.requirements.max_execution_time_sec) {
      each.spec.requirements.max_execution_time_sec = *seconds;
      VCP_CO_TRY(step.gateway.check_limits(each.spec));
    }
    auto submit = co_await step.gateway.prepare(std::move(each.spec));
    if (submit) {
      command.tasks.push_back({.ended = each.old, .submit = std::move(*submit)});
    } else {
      VCP_CO_TRY(note_refused_repair(submit.error(), report));
    }
  }
  if (command.tasks.empty()) co_return Result<>();
  VCP_CO_TRY_ASSIGN(const auto sent,
                    co_await step.core.coordinator.send(std::move(command), step.gateway.token()));
  report.counts.running += sent.replacements.size();
  if (!sent.replacements.empty()) report.awaited = sent.replacements.begin()->second;
  if (sent.refusal) co_return note_refused_repair(*sent.refusal, report);
  co_return Result<>();
}

/// Runs the rows that a false failure has cancelled. The caller holds the set.
Async<Result<>> restart_if_falsely_stopped(const RetryStep& step, RepairedStage& report) {
  const Core& core = step.core;
  const model::SetPtr set = core.views.sets.find({report.stage.id.bytes});
  if (!set) co_return Result<>();
  const auto look = [&] { return needs_restart(core.views, *set); };
  VCP_CO_TRY_ASSIGN(const bool is_needed, co_await core.pools.quick.run(look));
  if (!is_needed) co_return Result<>();
  MarkRestart mark{.set = set->id, .is_unfinished = true};
  VCP_CO_TRY(co_await core.coordinator.send(mark));
  const RetryRequest plain;
  RetryProgress progress(core.clock.now());
  const Result<> retried = co_await retry_members(step, set->id, SetRetry::plain, plain, progress);
  if (retried) {
    mark.is_unfinished = false;
    VCP_CO_TRY(co_await core.coordinator.send(mark));
    co_return Result<>();
  }
  Error error = retried.error();
  if (error.code == Code::rate_limited) co_return note_refused_repair(error, report);
  error.code = Code::conflict;
  error.message = "a false failure had stopped set " + set->id.to_string() +
                  ", and its cancelled tasks could not be submitted again: " + error.message;
  co_return std::unexpected(std::move(error));
}

}  // namespace

Async<Result<>> repair_stage(const RetryStep& step, const RetryOptions& options,
                             const RepairRound& round, RepairedStage& report) {
  const Core& core = step.core;
  const auto hold = step.gateway.hold_set({report.stage.id.bytes});
  if (!hold) {  // Another request is busy with the stage, so a later step looks again.
    ++report.counts.running;
    co_return Result<>();
  }
  const AwaitDurability earlier_repairs{};
  VCP_CO_TRY(co_await core.coordinator.send(earlier_repairs));
  for (std::optional<std::uint32_t> next = 0; next;) {
    std::vector<PlannedRepair> planned;
    const auto plan_page = [&]() -> Result<> {
      DoubtSearch doubts(core.views);
      VCP_TRY_ASSIGN(const auto page, read_results(step, report.stage, *next));
      next = page.next;
      for (const model::TaskPtr& row : page.tasks) {
        if (!row->spec->is_set_a_run() && !options.selects(*row)) continue;
        VCP_TRY_ASSIGN(auto repair, plan_repair(core.views, doubts, row, round, report));
        if (repair) planned.push_back(std::move(*repair));
      }
      return {};
    };
    VCP_CO_TRY(co_await core.pools.quick.run(plan_page));
    VCP_CO_TRY(co_await submit_repairs(step, options, planned, report));
  }
  co_return co_await restart_if_falsely_stopped(step, report);
}

}  // namespace vcp::server
