// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string_view>

#include "vcp/scheduler/model.hpp"

/// The invariants of verification. The simulations and the scheduler's tests check them whenever a
/// task has changed. They use none of the scheduler's rules, so that they cannot share a mistake.
/// Each function describes the first broken invariant, or returns an empty text.
namespace vcp::scheduler::invariants {

inline std::string_view broken_in_checks(const Task& task) {
  const CheckState& checks = task.checks;
  const auto has = [&task](Judgement judgement) {
    return std::ranges::count(task.node_results, judgement, &NodeResult::judgement) > 0;
  };
  if (checks.is_rerun_due() && task.status != TaskStatus::cancelled) {
    if (task.status != TaskStatus::verifying) return "a rerun is due outside verification";
    if (!has(Judgement::open)) return "a rerun is due without a result to check";
  }
  if (checks.is_confirmed_by_rerun()) {
    if (!has(Judgement::accepted)) return "a rerun has confirmed it, but no result is accepted";
    if (has(Judgement::open)) return "a rerun has confirmed it, but a result is still open";
  }
  if (checks.has_gas_from_rerun() && !checks.is_confirmed_by_rerun() &&
      task.coordinator_runs->empty()) {
    return "its gas comes from a rerun that did not happen";
  }
  for (const CoordinatorRun& run : *task.coordinator_runs) {
    if (task.coordinator_run(run.rank) != &run) return "the coordinator has run a rank twice";
  }
  if (task.status != TaskStatus::completed) return {};
  for (std::uint32_t rank = 0; rank < replication_of(task).ranks; ++rank) {
    if (!task.accepted(rank)) return "it completed without an accepted result for each rank";
  }
  return {};
}

inline std::string_view broken_in_claim(const Stretches& stretches, const NodeResult& open) {
  const StretchClaim claim = open.result->claim ? *open.result->claim : StretchClaim();
  if (open.outcome == RunStatus::paused && (claim.checkpoints.empty() || !claim.state.content)) {
    return "a paused claim has no checkpoint or no state";
  }
  std::uint64_t gas = stretches.verified.gas();
  for (const Checkpoint& checkpoint : claim.checkpoints) {
    if (checkpoint.gas <= gas) return "a claim does not ascend from the verified state";
    gas = checkpoint.gas;
  }
  if (!stretches.rerun) return {};
  const std::vector<Checkpoint>& skipped = stretches.rerun->skipped;
  if (std::ranges::mismatch(skipped, claim.checkpoints).in1 != skipped.end()) {
    return "a rerun skips a checkpoint that an open claim does not confirm";
  }
  return {};
}

inline std::string_view broken_in_stretches(const Task& task) {
  const Stretches& stretches = *task.stretches;
  if (is_final(task.status))
    return kept_states(task).empty() ? "" : "it keeps a state after its end";
  const auto& rerun = stretches.rerun;
  if ((task.status == TaskStatus::verifying) != (rerun && !rerun->needs_state())) {
    return "its status does not match its rerun";
  }
  if (rerun && rerun->from &&
      (rerun->skipped.empty() || rerun->from->checkpoint != rerun->skipped.back())) {
    return "a rerun does not start at the last checkpoint that it skips";
  }
  if (stretches.rollback_point && stretches.rollback_point->gas() > stretches.verified.gas()) {
    return "its rollback point lies beyond its verified state";
  }
  for (const NodeResult& each : task.node_results) {
    if (each.judgement == Judgement::accepted) return "a claim was accepted before the end";
    if (!each.is_viable()) continue;
    if (const auto broken = broken_in_claim(stretches, each); !broken.empty()) return broken;
  }
  return {};
}

/// Checks one record.
inline std::string_view broken_in(const Task& task) {
  const std::string_view broken = broken_in_checks(task);
  return broken.empty() && task.stretches ? broken_in_stretches(task) : broken;
}

/// Checks a record, and the change from an earlier record of the same task.
inline std::string_view broken_between(const Task& before, const Task& task) {
  for (const NodeResult& old : before.node_results) {
    const auto is_revived = [&old](const NodeResult& each) {
      return each.lease.epoch == old.lease.epoch && each.is_viable();
    };
    if (!old.is_viable() && std::ranges::any_of(task.node_results, is_revived)) {
      return "a rejected result counts again";
    }
  }
  if (before.stretches && task.stretches) {
    const VerifiedPart& old = before.stretches->verified;
    const VerifiedPart& now = task.stretches->verified;
    const bool has_lost_state = task.stretches->lost_states > before.stretches->lost_states;
    if (now.gas() < old.gas() && now.checks.disputes <= old.checks.disputes && !has_lost_state) {
      return "verified work was given up without a conviction";
    }
  }
  return broken_in(task);
}

}  // namespace vcp::scheduler::invariants
