// SPDX-License-Identifier: Apache-2.0
#include "advice.hpp"

#include <algorithm>
#include <utility>

#include "attempts.hpp"
#include "plan.hpp"
#include "start.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Returns whether a plain retry finds its predecessors completed, or is retried with them.
bool can_follow_predecessors(const Views& views, const model::TaskSpec& spec) {
  return std::ranges::all_of(spec.after->work, [&](const model::WorkId& id) {
    if (const model::SetPtr set = views.sets.find({id.bytes})) {
      return set->status() == model::SetStatus::completed;
    }
    const model::TaskPtr task = views.tasks.find({id.bytes}).value_or(nullptr);
    if (!task) return false;
    return !is_unsuccessful(*task) || (spec.set && stage_of(*task).id.bytes == spec.set->set.bytes);
  });
}

/// Returns options that raise the limit that a task has hit, or nothing if no retry would help.
std::optional<RetryOptions> remedy_for(const Views& views, const model::TaskSpec& spec,
                                       std::string_view cause) {
  const auto is = [cause](auto... causes) { return ((cause == to_string(causes)) || ...); };
  using enum RunStatus;
  if (is(exit_code, trap, stack_overflow, module_invalid)) return std::nullopt;
  if (is(FailureCause::predecessor_incomplete) && !can_follow_predecessors(views, spec)) {
    return std::nullopt;
  }
  RetryOptions options;
  if (is(out_of_gas)) options.limits.gas = model::kMaxCheckpointedGas;
  if (is(timeout)) options.requirements.max_execution_time_sec = model::kMaxRunSeconds;
  if (is(output_too_large)) options.limits.output_bytes = spec.limits.output_bytes + 1;
  if (is(out_of_memory, FailureCause::memory_limit)) {
    options.limits.memory_mb = spec.limits.memory_mb + 1;
  }
  if (is(FailureCause::scratch_limit)) options.limits.scratch_bytes = spec.limits.scratch_bytes + 1;
  return options;
}

}  // namespace

Result<> RetryAdviser::add(const model::TaskPtr& task) {
  VCP_TRY_ASSIGN(const bool is_open, awaits_retry(views_, *task));
  if (!is_open) return {};
  const std::string_view cause = main_cause(*task);
  const std::optional<RetryOptions> options = remedy_for(views_, *task->spec, cause);
  const RetryScope scope{.in_set = task->spec->set.has_value()};
  const Result<model::TaskSpec> spec =
      options ? plan_retry(views_, *task, *options, scope) : not_found("remedy");
  if (!spec) {
    leaves_failures_ = true;
    return {};
  }
  auto retry = std::ranges::find(retries_, cause, &AdvisedRetry::cause);
  if (retry == retries_.end()) {
    retry = retries_.insert(retry, AdvisedRetry{.stage = stage_of(*task), .cause = cause});
  }
  ++retry->tasks;
  VCP_TRY_ASSIGN(const StateChoice choice, choose_state(views_, task, *spec));
  if (!choice.room || choice.usable.empty()) return {};
  if (const auto state = views_.resumable.find(choice.usable.front().attempt->id)) {
    ++retry->resumed;
    retry->kept_until = std::min(retry->kept_until.value_or(Time::max()), state->expires_at);
  }
  return {};
}

std::vector<AdvisedRetry> RetryAdviser::retries() const {
  std::vector<AdvisedRetry> all = retries_;
  for (AdvisedRetry& each : all) each.by_cause = leaves_failures_ || all.size() > 1;
  // Cancelled tasks may wait for the failed ones.
  std::ranges::sort(all, {}, [](const AdvisedRetry& each) {
    const bool is_cancelled = each.cause == to_string(RunStatus::cancelled) ||
                              each.cause == to_string(FailureCause::predecessor_incomplete);
    return std::pair(is_cancelled, each.cause);
  });
  return all;
}

}  // namespace vcp::server
