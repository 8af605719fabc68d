// SPDX-License-Identifier: Apache-2.0
#include "ordinary.hpp"

#include <algorithm>

#include "quorum.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler::ordinary {
namespace {

/// Returns whether a rank of a refereed quorum has used all its replicas without success.
bool replicas_exhausted(const Task& task) {
  const Replication policy = replication_of(task);
  std::vector<std::uint32_t> rejected(policy.ranks);
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable() && !node_result.lease.copy) ++rejected[node_result.lease.rank];
  }
  return std::ranges::max(rejected) >= policy.max_replicas;
}

}  // namespace

bool needs_referee(const Task& task, std::uint32_t rank) {
  return replication_of(task).votes() && rests_on_probation(task, rank);
}

NextStep after_rank(const Task& task, const step::CloseRank& closed) {
  if (!closed.is_failure && !all_ranks_have_results(task)) {
    return step::AwaitOtherRanks{.was_seeking_node = closed.is_fallback};
  }
  if (accepted_failure(task)) return step::Finish{};
  return step::DrawChecks{};
}

bool may_be_audited(const Task& task) {
  return replication_of(task).has_referee() && task.checks.audit() == Audit::undecided;
}

NextStep after_assigning_audit(const Task& task) {
  const Audit audit = task.checks.audit();
  VCP_CHECK(audit != Audit::undecided);
  if (audit == Audit::coordinator) return step::Rerun{};
  if (audit == Audit::node) return step::CountVotes{};  // The quorum now needs one more vote.
  return step::AcceptResults{};
}

NextStep without_rerun(const Task& task) {
  if (replication_of(task).check == Replication::Check::proof) return step::CheckProof{};
  return step::AcceptResults{};
}

NextStep after_verdict(const Task& task, const Verdict& verdict) {
  if (verdict.undecided.empty()) {
    return step::ApplyVerdict{.verdict = verdict, .has_rerun = task.checks.is_rerun_due()};
  }
  const Replication policy = replication_of(task);
  // A quorum that agrees stands without the referee.
  if (policy.has_referee() && purpose_of_rerun(task) != RerunPurpose::dispute) {
    if (task.checks.audit() == Audit::coordinator) return step::ReassignAudit{};
    return step::AcceptResults{};
  }
  // Another node can still supply a proof, but all other checks depend on the coordinator's run.
  if (policy.check == Replication::Check::proof) return step::ApplyVerdict{.verdict = verdict};
  return step::FailUnchecked{verdict};
}

NextStep after_rejections(const Task& task, bool retries_exhausted) {
  VCP_CHECK(!task.failures.empty());
  const bool referee = replication_of(task).has_referee();
  const bool gives_up = referee ? replicas_exhausted(task) : retries_exhausted;
  if (!gives_up) return step::Retry{};
  const Attempt& last = task.failures.back();
  return step::Fail{.reason = referee ? RunStatus::no_agreement : last.outcome,
                    .detail = last.detail};
}

NextStep after_acceptance(const Task& task) {
  if (replication_of(task).is_gang() && !accepted_failure(task)) return step::AssembleOutputs{};
  return step::Finish{};
}

}  // namespace vcp::scheduler::ordinary
