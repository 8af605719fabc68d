// SPDX-License-Identifier: Apache-2.0
#include "admission.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "claims.hpp"

namespace vcp::scheduler {

bool is_result(const Task& task, const Lease& lease, const Report& report) {
  if (!is_deterministic(report.outcome)) return false;
  const Replication policy = replication_of(task);
  // A quota failure is not a claim by the node, so it must not be compared with other runs.
  if (report.over_quota && (policy.is_verified() || lease.copy)) return false;
  // A failure on one node's own data says nothing about the task.
  return !policy.pools() || report.outcome == RunStatus::ok;
}

std::optional<std::string_view> find_flaw(const Task& task, const Report& report) {
  const bool is_paused = report.outcome == RunStatus::paused;
  if (!task.stretches && !is_paused) return {};
  if (!task.stretches) return "the node paused a task without checkpoints";
  std::span<const Checkpoint> checkpoints;
  if (report.result.claim) checkpoints = report.result.claim->checkpoints;
  if (is_paused && !has_end_state(report.result)) {
    return "the node paused without a checkpoint and its state";
  }
  if (is_fetching_state(task)) {
    if (is_paused && std::ranges::equal(checkpoints, task.stretches->rerun->skipped)) return {};
    return "the node did not reach a state again that it had claimed";
  }
  const std::uint64_t interval = task.spec->checkpoint_interval();
  const std::uint64_t until = task.stretches->until_gas;
  std::uint64_t gas = task.stretches->verified.gas();
  for (const Checkpoint& checkpoint : checkpoints) {
    if (gas >= until) return "the node went on beyond the end of its stretch";
    if (checkpoint.gas < next_multiple(gas, interval) || checkpoint.gas > kMaxCheckpointedGas) {
      return "the node reported a checkpoint at an impossible count of gas";
    }
    gas = checkpoint.gas;
  }
  if (gas >= until && !is_paused) return "the node went on beyond the end of its stretch";
  return {};
}

Result<TaskPtr> handle_late_report(const TaskPtr& task, const Report& report) {
  const auto same_result = [&report](const NodeResult& node_result) {
    return node_result.lease.epoch == report.epoch && node_result.lease.node == report.node &&
           node_result.outcome == report.outcome && node_result.result->matches(report.result);
  };
  const auto same_failure = [&report](const Attempt& attempt) {
    return attempt.epoch == report.epoch && attempt.node == report.node &&
           attempt.outcome == report.outcome && !is_deterministic(report.outcome);
  };
  if (std::ranges::any_of(task->node_results, same_result) ||
      std::ranges::any_of(task->failures, same_failure)) {
    return task;
  }
  return fail(Code::conflict, "epoch " + std::to_string(std::to_underlying(report.epoch)) +
                                  " is not an active lease of this node for this task");
}

}  // namespace vcp::scheduler
