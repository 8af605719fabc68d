// SPDX-License-Identifier: Apache-2.0
// Takes the steps that rules/ordinary.hpp chooses.
#include <utility>

#include "rules/ordinary.hpp"
#include "rules/quorum.hpp"
#include "vcp/base/check.hpp"
#include "verifier.hpp"

namespace vcp::scheduler {
namespace {

/// Removes the copies from the rejected results, because they use up no retry. Nor have they won.
void discount_copies(Task& task, std::vector<Attempt>& rejected) {
  for (const NodeResult& node_result : task.node_results) {
    const Lease& lease = node_result.lease;
    if (!lease.copy) continue;
    std::erase_if(rejected, [&lease](const Attempt& each) { return each.epoch == lease.epoch; });
  }
  TaskCopies copies = *task.copies;
  copies.won = false;
  task.copies = copies;
}

}  // namespace

NextStep Verifier::take(TaskEntry& entry, const step::CloseRank& close) {
  Task& task = parts_.tasks.edit(entry);
  if (ordinary::needs_referee(task, close.rank)) task.checks.call_referee();
  if (close.is_fallback && task.checks.audit() == Audit::node) task.checks.waive_audit();
  // A rank that the coordinator will not check does not have to wait for the other ranks.
  if (replication_of(task).check == Replication::Check::none) {
    parts_.judge.decide_rank(task, *close.winner);
    if (task.copies->started > 0) parts_.judge.decide_spare_copies(task);
    parts_.files.discard_rejected(entry);
  }
  parts_.leases.end_all(entry, "other nodes had decided the result", close.rank);
  return ordinary::after_rank(task, close);
}

NextStep Verifier::take(TaskEntry& entry, const step::AwaitOtherRanks& await) {
  const Task& task = parts_.tasks.edit(entry);
  if (await.was_seeking_node) parts_.backlog.update_queue(entry);
  if (!task.leases.empty()) return step::Stop{};
  parts_.tasks.set_status(entry, TaskStatus::pending);
  // The queue of running tasks ignores the quota of their owner.
  parts_.backlog.update_queue(entry);
  if (has_its_quorum(task)) parts_.refusals.watch(task.id);
  return step::Stop{};
}

NextStep Verifier::take(TaskEntry& entry, const step::DrawChecks&) {
  Task& task = parts_.tasks.edit(entry);
  // The coordinator's check covers the results of copies like any others.
  for (NodeResult& node_result : task.node_results) node_result.lease.spare = false;
  if (parts_.planner.needs_coordinator_run(task)) return step::Rerun{};
  if (!ordinary::may_be_audited(task)) return ordinary::without_rerun(task);
  parts_.audits.assign(entry);
  return ordinary::after_assigning_audit(task);
}

NextStep Verifier::take(TaskEntry& entry, const step::ReassignAudit&) {
  const Task& task = parts_.tasks.edit(entry);
  parts_.audits.reassign(entry);
  if (task.checks.audit() == Audit::node) parts_.tasks.set_status(entry, TaskStatus::pending);
  return ordinary::after_assigning_audit(task);
}

NextStep Verifier::take(TaskEntry& entry, const step::AcceptResults&) {
  Task& task = parts_.tasks.edit(entry);
  parts_.judge.accept_open_results(task);
  return ordinary::after_acceptance(task);
}

NextStep Verifier::take(TaskEntry& entry, const step::CheckProof&) { return await_verdict(entry); }

NextStep Verifier::take(TaskEntry& entry, const step::AssembleOutputs&) {
  return await_verdict(entry);
}

NextStep Verifier::take(TaskEntry& entry, const step::ApplyVerdict& apply) {
  Task& task = parts_.tasks.edit(entry);
  std::vector<Attempt> rejected;
  if (apply.has_rerun) {
    rejected = parts_.judge.compare_with_coordinator_runs(task, apply.verdict);
  } else if (replication_of(task).check == Replication::Check::proof) {
    rejected = parts_.judge.apply_proof_check(task, apply.verdict);
  }
  parts_.files.discard_rejected(entry);
  if (!accepted_failure(task) && !all_ranks_accepted(task))
    return step::RecordRejections{std::move(rejected)};
  task.assembled = apply.verdict.assembled;
  if (!apply.has_rerun) return step::Finish{};
  task.checks.confirm_by_rerun();
  return ordinary::after_acceptance(task);
}

NextStep Verifier::take(TaskEntry& entry, const step::RecordRejections& record) {
  VCP_CHECK(!record.rejected.empty());
  Task& task = parts_.tasks.edit(entry);
  std::vector<Attempt> rejected = record.rejected;
  discount_copies(task, rejected);
  if (rejected.empty()) {
    parts_.lifecycle.run_again(entry);
    return step::Stop{};
  }
  task.failures.insert(task.failures.end(), rejected.begin(), rejected.end());
  return ordinary::after_rejections(task, parts_.lifecycle.retries_exhausted(entry));
}

NextStep Verifier::take(TaskEntry& entry, const step::Retry&) {
  parts_.lifecycle.retry(entry);
  return step::Stop{};
}

}  // namespace vcp::scheduler
