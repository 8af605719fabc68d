// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <algorithm>
#include <iterator>

namespace vcp::scheduler {
namespace {

std::span<const Checkpoint> checkpoints_in(const TaskResult& result) {
  if (!result.claim) return {};
  return result.claim->checkpoints;
}

std::size_t common_length(std::span<const Checkpoint> a, std::span<const Checkpoint> b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

std::span<const Checkpoint> checkpoints_of(RunView run) { return checkpoints_in(run.result); }

std::size_t intervals_of(RunView run) {
  return checkpoints_of(run).size() + (run.outcome == RunStatus::paused ? 0 : 1);
}

bool confirms(RunView voter, RunView candidate) {
  const std::span<const Checkpoint> claimed = checkpoints_of(candidate);
  if (common_length(checkpoints_of(voter), claimed) < claimed.size()) return false;
  return candidate.outcome == RunStatus::paused ||
         (checkpoints_of(voter).size() == claimed.size() && identical(voter, candidate));
}

std::vector<NodeResult> open_claims(const Task& task) {
  std::vector<NodeResult> claims;
  std::ranges::copy_if(task.node_results, std::back_inserter(claims), &NodeResult::is_viable);
  return claims;
}

std::size_t agreed_checkpoints(std::span<const NodeResult> claims) {
  std::span<const Checkpoint> agreed = checkpoints_of(claims.front());
  for (const NodeResult& claim : claims) {
    agreed = agreed.first(common_length(agreed, checkpoints_of(claim)));
  }
  return agreed.size();
}

std::optional<std::string_view> find_flaw(const Task& task, const Report& report) {
  if (!task.stretches) return "the node paused a task without checkpoints";
  const bool is_paused = report.outcome == RunStatus::paused;
  const std::span<const Checkpoint> checkpoints = checkpoints_in(report.result);
  if (is_paused && (checkpoints.empty() || !report.result.claim->state.content)) {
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

}  // namespace vcp::scheduler
