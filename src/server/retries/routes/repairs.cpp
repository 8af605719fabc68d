// SPDX-License-Identifier: Apache-2.0
// Takes one step of a round of repair; see retries/repair.hpp.
#include <optional>
#include <utility>
#include <vector>

#include "checkpoints/routes/options.hpp"
#include "members.hpp"
#include "rest/authorization.hpp"
#include "sets/routes/sets.hpp"
#include "steps.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::PlannedRepair;
using server::RepairedStage;

namespace {

constexpr std::size_t kRepairedTogether = 500;

/// Returns how many repairs of a set are running, or 1 for a task that is.
std::uint32_t count_running_repairs(const server::Views& views, const model::WorkId& id) {
  if (const model::SetPtr set = views.sets.find({id.bytes})) return set->repairing;
  const model::TaskPtr task = views.tasks.find({id.bytes}).value_or(nullptr);
  return task && !is_final(task->status) ? 1 : 0;
}

/// Returns the results of a stage from an index on. A task and a run in segments have only one.
Result<server::SetPage> read_results(const server::Views& views, const server::Stage& stage,
                                     std::uint32_t first) {
  const model::SetPtr set = views.sets.find({stage.id.bytes});
  VCP_TRY_ASSIGN(model::TaskPtr only,
                 set ? server::last_segment_of(views, *set) : views.tasks.find({stage.id.bytes}));
  if (only) return server::SetPage{.tasks = {std::move(only)}, .next = {}};
  if (!set) return server::SetPage();
  return views.tasks.list_set(set->id, first, {}, kRepairedTogether);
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

Async<Result<>> submit_repairs(State& api, const http::Principal& who,
                               const server::RetryOptions& options,
                               std::vector<PlannedRepair>& planned, RepairedStage& report) {
  server::RetryTasks command;
  for (PlannedRepair& each : planned) {
    if (const auto& seconds = options.requirements.max_execution_time_sec) {
      each.spec.requirements.max_execution_time_sec = *seconds;
      VCP_CO_TRY(check_changed_limits(each.spec));
    }
    auto submit = co_await prepare_again(api, who, std::move(each.spec));
    if (submit) {
      command.tasks.push_back({.ended = each.old, .submit = std::move(*submit)});
    } else {
      VCP_CO_TRY(note_refused_repair(submit.error(), report));
    }
  }
  if (command.tasks.empty()) co_return Result<>();
  VCP_CO_TRY_ASSIGN(const auto sent,
                    co_await api.coordinator.send(std::move(command), token_of(who)));
  report.counts.running += sent.replacements.size();
  if (!sent.replacements.empty()) report.awaited = sent.replacements.begin()->second;
  if (sent.refusal) co_return note_refused_repair(*sent.refusal, report);
  co_return Result<>();
}

/// Runs the rows that a false failure has cancelled. The caller holds the set.
Async<Result<>> restart_if_falsely_stopped(State& api, const http::Principal& who,
                                           RepairedStage& report) {
  const model::SetPtr set = api.views.sets.find({report.stage.id.bytes});
  if (!set) co_return Result<>();
  const auto look = [&] { return server::needs_restart(api.views, *set); };
  VCP_CO_TRY_ASSIGN(const bool is_needed, co_await api.pools.quick.run(look));
  if (!is_needed) co_return Result<>();
  server::MarkRestart mark{.set = set->id, .is_unfinished = true};
  VCP_CO_TRY(co_await api.coordinator.send(mark));
  const RetryRequest plain;
  RetryProgress progress;
  const Result<> retried =
      co_await retry_members(api, who, set->id, SetRetry::plain, plain, progress);
  if (retried) {
    mark.is_unfinished = false;
    VCP_CO_TRY(co_await api.coordinator.send(mark));
    co_return Result<>();
  }
  Error error = retried.error();
  if (error.code == Code::rate_limited) co_return note_refused_repair(error, report);
  error.code = Code::conflict;
  error.message = "a false failure had stopped set " + set->id.to_string() +
                  ", and its cancelled tasks could not be submitted again: " + error.message;
  co_return std::unexpected(std::move(error));
}

Async<Result<>> repair_stage(State& api, const http::Principal& who,
                             const server::RetryOptions& options, const server::RepairRound& round,
                             RepairedStage& report) {
  const auto hold = hold_set(api, {report.stage.id.bytes});
  if (!hold) {  // Another request is busy with the stage, so a later step looks again.
    ++report.counts.running;
    co_return Result<>();
  }
  const server::AwaitDurability earlier_repairs{};
  VCP_CO_TRY(co_await api.coordinator.send(earlier_repairs));
  for (std::optional<std::uint32_t> next = 0; next;) {
    std::vector<PlannedRepair> planned;
    const auto plan_page = [&]() -> Result<bool> {
      server::DoubtSearch doubts(api.views);
      VCP_TRY_ASSIGN(const auto page, read_results(api.views, report.stage, *next));
      next = page.next;
      for (const model::TaskPtr& row : page.tasks) {
        if (!row->spec->is_set_a_run() && !options.selects(*row)) continue;
        VCP_TRY_ASSIGN(auto repair, server::plan_repair(api.views, doubts, row, round, report));
        if (repair) planned.push_back(std::move(*repair));
      }
      return true;
    };
    VCP_CO_TRY(co_await api.pools.quick.run(plan_page));
    VCP_CO_TRY(co_await submit_repairs(api, who, options, planned, report));
  }
  co_return co_await restart_if_falsely_stopped(api, who, report);
}

}  // namespace

Async<Result<server::RepairReport>> repair_stages(State& api, RetryStep& step,
                                                  const std::string& owner, server::Stage first,
                                                  bool with_dependents) {
  server::RepairReport report;
  report.counts.running = count_running_repairs(api.views, step.progress.awaited());
  if (report.counts.running > 0) co_return report;

  const server::RepairRound round{.clock = api.clock,
                                  .began = step.progress.began(),
                                  .step_began = api.now(),
                                  .renews_files = with_dependents};
  std::vector<server::Stage> stages(1, first);
  if (with_dependents) {
    VCP_CO_TRY_ASSIGN(stages, co_await find_reading_stages(api, owner, first));
  }
  server::RetryOptions options = step.asked.options();
  for (const server::Stage& stage : stages) {
    RepairedStage repaired{.stage = stage, .current = stage.id};
    VCP_CO_TRY(co_await repair_stage(api, step.request.principal, options, round, repaired));
    options = {};  // The other stages have rows and limits of their own.
    if (repaired.counts.running > 0 && report.counts.running == 0) {
      const bool has_rows = count_running_repairs(api.views, stage.id) > 0;
      step.progress.wait_for(has_rows ? stage.id : repaired.awaited);
    }
    report.counts.add(repaired.counts);
    report.stages.push_back(std::move(repaired));
  }
  if (report.counts.running > 0) report = {.counts = {.running = report.counts.running}};
  co_return report;
}

}  // namespace vcp::rest
