// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <algorithm>
#include <iterator>

#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

std::size_t common_length(std::span<const Checkpoint> a, std::span<const Checkpoint> b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

std::span<const Checkpoint> checkpoints_of(RunView run) {
  if (!run.result.claim) return {};
  return run.result.claim->checkpoints;
}

std::size_t intervals_of(RunView run) {
  return checkpoints_of(run).size() + (run.outcome == RunStatus::paused ? 0 : 1);
}

SavedState end_state_of(const TaskResult& paused) {
  VCP_CHECK(has_end_state(paused));
  return {.checkpoint = paused.claim->checkpoints.back(), .file = paused.claim->state};
}

bool has_end_state(const TaskResult& run) {
  return run.claim && !run.claim->checkpoints.empty() && run.claim->state.content;
}

bool confirms(RunView voter, RunView candidate) {
  const std::span<const Checkpoint> claimed = checkpoints_of(candidate);
  if (common_length(checkpoints_of(voter), claimed) < claimed.size()) return false;
  return candidate.outcome == RunStatus::paused ||
         (checkpoints_of(voter).size() == claimed.size() && identical(voter, candidate));
}

bool all_confirm(const Task& task, RunView candidate) {
  return std::ranges::all_of(task.node_results, [&](const NodeResult& each) {
    return !each.is_viable() || confirms(each, candidate);
  });
}

std::vector<NodeResult> open_claims(const Task& task) {
  std::vector<NodeResult> claims;
  std::ranges::copy_if(task.node_results, std::back_inserter(claims), &NodeResult::is_viable);
  return claims;
}

bool has_open_claims(const Task& task) {
  return std::ranges::any_of(task.node_results, &NodeResult::is_viable);
}

const StretchRerun& rerun_of(const Task& task) {
  VCP_CHECK(task.stretches && task.stretches->rerun);
  return *task.stretches->rerun;
}

std::size_t agreed_checkpoints(std::span<const NodeResult> claims) {
  VCP_CHECK(!claims.empty());
  std::span<const Checkpoint> agreed = checkpoints_of(claims.front());
  for (const NodeResult& claim : claims) {
    agreed = agreed.first(common_length(agreed, checkpoints_of(claim)));
  }
  return agreed.size();
}

}  // namespace vcp::scheduler
