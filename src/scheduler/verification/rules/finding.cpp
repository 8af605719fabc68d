// SPDX-License-Identifier: Apache-2.0
#include "vcp/scheduler/finding.hpp"

#include <algorithm>

#include "comparison.hpp"

namespace vcp::scheduler {
namespace {

Fault fault_of(const Task& task, const NodeResult& answer, const CoordinatorRun& own) {
  // The earliest releases did not record whether an engine had other NaNs.
  if (!answer.lease.screened && answer.rules.version == 0) return Fault::none;
  return fault_between(answer, own, task.spec->limits.gas);
}

std::string describe_difference(const NodeResult& answer, const CoordinatorRun& own) {
  const std::string claimed = std::to_string(answer.result->gas_used);
  if (own.outcome == RunStatus::paused) {
    return "on the coordinator, it had not ended after the " + claimed + " gas that was reported";
  }
  const std::string other_gas =
      "it used " + std::to_string(own.result->gas_used) + " gas, not " + claimed;
  return "on the coordinator, " + difference(answer, own).value_or(other_gas);
}

/// Returns the nodes to blame for a run whose states differ from the coordinator's. The node that
/// ended it may have honestly continued from a false state, and the record does not say who
/// computed which part. So nodes are blamed only if they all vouched for every part.
std::vector<Culprit> blame_for_states(const VerifiedPart& verified) {
  std::vector<Culprit> culprits;
  if (verified.checks.fewest_votes != verified.vouchers.size()) return culprits;
  for (const Voucher& each : verified.vouchers) {
    culprits.push_back({{.node = each.node, .granted_at = each.held_at, .screened = true}});
  }
  return culprits;
}

}  // namespace

Finding judge_completed(const Task& task, const OwnResult& own) {
  Finding finding{.task = task.id, .outcome = CheckOutcome::right};
  Fault worst = Fault::none;
  for (const NodeResult& answer : task.node_results) {
    const auto run = std::ranges::find(own.ranks, answer.lease.rank, &CoordinatorRun::rank);
    if (answer.judgement != Judgement::accepted || run == own.ranks.end()) continue;
    const Fault fault = fault_of(task, answer, *run);
    if (fault != Fault::none) finding.culprits.push_back({answer.lease, fault == Fault::doubt});
    if (fault > worst) {
      worst = fault;
      finding.outcome = CheckOutcome::wrong;
      finding.detail = describe_difference(answer, *run);
    } else if (worst == Fault::none && !same(answer, *run)) {
      finding.outcome = CheckOutcome::not_compared;
      finding.detail =
          describe_difference(answer, *run) + ", but its node may have followed other rules";
    }
  }
  finding.is_doubt = worst == Fault::doubt;
  if (worst != Fault::none && task.stretches &&
      own.checkpoints != task.stretches->verified.checks.verified) {
    finding.culprits = blame_for_states(task.stretches->verified);
  }
  return finding;
}

}  // namespace vcp::scheduler
