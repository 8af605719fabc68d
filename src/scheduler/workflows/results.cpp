// SPDX-License-Identifier: Apache-2.0
#include "results.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "replication/quorum.hpp"
#include "stretches/claims.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/full_stack.hpp"
#include "vcp/model/history.hpp"

namespace vcp::scheduler {
namespace {

bool is_accepted_failure(const NodeResult& node_result) {
  return node_result.judgement == Judgement::accepted && node_result.outcome != RunStatus::ok;
}

bool has_accepted_failure(const Task& task) {
  return std::ranges::any_of(task.node_results, is_accepted_failure);
}

bool all_ranks_accepted(const Task& task) {
  std::vector<bool> accepted(replication_of(task).ranks);
  for (const NodeResult& node_result : task.node_results) {
    if (node_result.judgement == Judgement::accepted) accepted[node_result.lease.rank] = true;
  }
  return std::ranges::find(accepted, false) == accepted.end();
}

/// Returns whether a rank of a refereed quorum has used all its replicas without success.
bool replicas_exhausted(const Task& task) {
  const Replication policy = replication_of(task);
  std::vector<std::uint32_t> rejected(policy.ranks);
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable() && !node_result.lease.copy) ++rejected[node_result.lease.rank];
  }
  return std::ranges::max(rejected) >= policy.max_replicas;
}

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

/// Keeps the log of a run that ended without a result, because it may be the only clue to the
/// cause.
void keep_log(Task& task, const TaskResult& run) {
  if (run.log.empty() || !replication_of(task).keeps_logs) return;
  task.aborted_run =
      std::make_shared<const TaskResult>(TaskResult{.output = {},
                                                    .output_sha256 = sha256(""),
                                                    .log = run.log,
                                                    .log_truncated = run.log_truncated,
                                                    .exit_code = run.exit_code,
                                                    .gas_used = run.gas_used,
                                                    .execution_time_ms = run.execution_time_ms,
                                                    .log_cut = run.log_cut});
}

/// Returns whether a run with a deterministic outcome counts as a result or as a failed attempt.
bool is_result(const Replication& policy, const Lease& lease, const Report& report) {
  // A quota failure is not a claim by the node, so it must not be compared with other runs.
  if (report.over_quota && (policy.is_verified() || lease.copy)) return false;
  // A failure on one node's own data says nothing about the task.
  return !policy.pools() || report.outcome == RunStatus::ok;
}

}  // namespace

// --- Reports

Result<TaskPtr> Results::report(const Report& report) {
  if (TaskEntry* const entry = tasks_.find_active(report.task)) {
    const std::vector<Lease>& leases = entry->record->leases;
    const auto lease = std::ranges::find(leases, report.epoch, &Lease::epoch);
    if (lease != leases.end() && lease->node == report.node && lease->rank == report.rank) {
      end_lease(*entry, *lease, report);
      return entry->record.share();
    }
  }
  const TaskPtr task = tasks_.find(report.task);
  if (!task) return fail(Code::not_found, "no such task");
  judge_.judge_late(report);
  return handle_late_report(task, report);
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

/// Ends a live lease as a hand-back, a failed attempt or a result, according to the report.
void Results::end_lease(TaskEntry& entry, Lease lease, const Report& report) {
  const Handle node = leases_.at(lease.epoch).node;
  const bool trial = nodes_.is_trial(node, lease.epoch);
  leases_.end(lease.epoch);
  Task& task = tasks_.edit(entry);
  const bool finished = is_deterministic(report.outcome);
  const bool has_result = finished && is_result(replication_of(task), lease, report);
  if (!has_result) add_logs(task, {log_of(lease.epoch, report.result)});
  if (report.outcome == RunStatus::handed_back) {
    if (report.over_quota) return lifecycle_.wait_for_quota(entry, lease, report);
    nodes_.note_hand_back(node);
    return lifecycle_.hand_back(entry, lease, report);
  }
  if (has_result && (task.stretches || report.outcome == RunStatus::paused)) {
    if (const auto flaw = find_flaw(task, report)) {
      // A node that was stopped has paused before the state that it was asked for.
      if (is_fetching_state(task)) return lifecycle_.hand_back(entry, lease, report);
      return lifecycle_.fail_attempt(entry, lease, RunStatus::node_error, std::string(*flaw));
    }
  }
  if (finished) {
    nodes_.note_result(node, trial);
  } else {
    keep_log(task, report.result);
  }
  if (!has_result) return lifecycle_.fail_attempt(entry, lease, report.outcome, report.detail);
  if (is_fetching_state(task)) {
    inquiries_.take_state(entry, report.result);
    return take(entry, NextStep::verify);
  }
  const Duration took = leases_.age_of(lease);
  const Time reported_at = lease.granted_at + took;
  const bool on_probation = lease.screened && nodes_[node].is_on_probation();
  lease.trusted = planner_.still_trusts(lease, nodes_[node]);
  auto result = std::make_shared<TaskResult>(report.result);
  if (task.stretches) {  // The time sizes the next stretch, and counts against the task's limit.
    result->execution_time_ms =
        std::min(result->execution_time_ms, static_cast<std::uint64_t>(took.count()));
  }
  task.node_results.push_back({.lease = std::move(lease),
                               .outcome = report.outcome,
                               .detail = report.detail,
                               .result = std::move(result),
                               .rules = rules_of(nodes_[node].registration.engine),
                               .on_probation = on_probation,
                               .took = took,
                               .reported_at = reported_at});
  files_.track(entry);
  settle(entry, report.rank);
}

void Results::settle(TaskEntry& entry, std::uint32_t rank) {
  Task& task = tasks_.edit(entry);
  const Replication policy = replication_of(task);
  planner_.mark_probation(task);
  Tally current = tally(task, rank);
  if (current.cannot_agree) {
    for (const NodeResult& node_result : task.node_results) {
      task.failures.push_back({node_result.lease.node, node_result.lease.epoch, node_result.outcome,
                               "answered " + node_result.result->output_sha256.to_string() +
                                   " with " + std::to_string(node_result.result->gas_used) +
                                   " gas"});
    }
    return lifecycle_.fail(entry, RunStatus::no_agreement,
                           std::to_string(task.node_results.size()) + " nodes answered, but no " +
                               std::to_string(policy.replicas) + " of them agreed");
  }
  if (current.fallback && task.leases.empty() && !backlog_.has_other_nodes(entry)) {
    current.winner = current.fallback;
  }
  if (!current.winner) {
    tasks_.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
    if (is_stalled(task)) refusals_.watch(task.id);
    return backlog_.requeue(entry);
  }
  accept_rank(entry, rank, current);
}

void Results::settle_without_more_runs() {
  for (const TaskId& id : lifecycle_.take_to_settle()) {
    // Accepting a rank may end the task, so look it up each time.
    for (std::uint32_t rank = 0; TaskEntry* const entry = tasks_.find_active(id); ++rank) {
      if (entry->record->status == TaskStatus::verifying) break;
      if (rank == replication_of(*entry->record).ranks) break;
      Task& task = tasks_.edit(*entry);
      Tally current = tally(task, rank);
      if (!current.fallback) continue;
      current.winner = current.fallback;
      planner_.mark_probation(task);
      accept_rank(*entry, rank, current);
    }
  }
}

/// Ends the runs of a rank that has a winner, and concludes the task if it needs no other rank.
void Results::accept_rank(TaskEntry& entry, std::uint32_t rank, const Tally& current) {
  Task& task = tasks_.edit(entry);
  if (task.stretches) return take(entry, inquiries_.decide(entry));
  if (replication_of(task).votes() && rests_on_probation(task, rank)) task.referee_called = true;
  if (current.fallback && task.audit == Audit::node) task.audit = Audit::nobody;
  const Replication policy = replication_of(task);
  const bool fails = current.winner->outcome != RunStatus::ok && !current.contested;
  // A rank that the coordinator will not check does not have to wait for the other ranks.
  if (policy.check == Replication::Check::none) {
    judge_.decide_rank(task, *current.winner);
    if (task.copies->started > 0) judge_.decide_spare_copies(task);
    files_.discard_rejected(entry);
  }
  leases_.end_all(entry, "other nodes had decided the result", rank);
  if (fails || all_ranks_have_results(task)) return conclude(entry);
  if (current.fallback) backlog_.update_queue(entry);
  if (!task.leases.empty()) return;
  tasks_.set_status(entry, TaskStatus::pending);
  backlog_.update_queue(entry);  // The queue of running tasks ignores the quota of their owner.
  if (has_its_quorum(task)) refusals_.watch(task.id);
}

/// Starts verification or ends the task, once every rank has a result or one rank has failed.
void Results::conclude(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  if (has_accepted_failure(task)) return finish(entry);
  const Replication policy = replication_of(task);
  // The coordinator's check covers the results of copies like any others.
  for (NodeResult& node_result : task.node_results) node_result.lease.spare = false;
  task.recheck = planner_.needs_coordinator_run(task);
  if (!task.recheck && policy.has_referee() && task.audit == Audit::undecided) {
    audits_.assign(entry);
    if (task.audit == Audit::node) return settle(entry, 0);
    task.recheck = task.audit == Audit::coordinator;
  }
  if (!task.recheck && policy.check != Replication::Check::proof) {
    judge_.accept_open_results(task);
    if (has_accepted_failure(task) || !policy.is_gang()) return finish(entry);
  }
  begin_verification(entry);
}

void Results::begin_verification(TaskEntry& entry) {
  const Task& task = tasks_.edit(entry);
  backlog_.dequeue(entry);
  leases_.end_all(entry, "other nodes had decided the result");
  // The task is pending if it was waiting for another replica when the deciding result arrived.
  if (task.status == TaskStatus::pending) tasks_.set_status(entry, TaskStatus::running);
  tasks_.set_status(entry, TaskStatus::verifying);
  request_verification(task.id);
}

void Results::take(TaskEntry& entry, NextStep step) {
  switch (step) {
    case NextStep::nothing:
      return;
    case NextStep::settle:
      return settle(entry, 0);
    case NextStep::verify:
      tasks_.edit(entry).recheck = true;
      return begin_verification(entry);
    case NextStep::finish:
      return finish(entry);
  }
}

void Results::advance() {
  while (TaskEntry* const entry = inquiries_.take_unsupplied()) take(*entry, NextStep::verify);
}

// --- Verdicts

void Results::verified(const TaskId& id, const Verdict& verdict) {
  TaskEntry* const entry = find_verifying(id);
  if (entry == nullptr) return;
  if (entry->record->stretches) return take(*entry, inquiries_.apply(*entry, verdict));
  Task& task = tasks_.edit(*entry);
  const Replication policy = replication_of(task);
  const bool proved = policy.check == Replication::Check::proof;
  if (!verdict.undecided.empty()) {
    planner_.mark_probation(task);
    if (policy.has_referee() && purpose_of_rerun(task) != RerunPurpose::dispute) {
      return do_without_referee(*entry);
    }
    judge_.charge_for_undecided(task, verdict);
    // Another node can still supply a proof, but all other checks depend on the coordinator's run.
    if (!proved) return lifecycle_.fail(*entry, RunStatus::no_agreement, verdict.undecided);
  }
  const bool ran = std::exchange(task.recheck, false) && verdict.undecided.empty();
  std::vector<Attempt> rejected;
  if (ran) {
    rejected = judge_.compare_with_coordinator_runs(task, verdict);
  } else if (proved) {
    rejected = judge_.apply_proof_check(task, verdict);
  }
  files_.discard_rejected(*entry);
  const bool failed = has_accepted_failure(task);
  if (!failed && !all_ranks_accepted(task)) return retry_elsewhere(*entry, std::move(rejected));
  if (ran) task.rechecked = true;
  task.assembled = verdict.assembled;
  // A gang's outputs are combined in a second step, now that the accepted results are known.
  if (!failed && ran && policy.is_gang()) return request_verification(task.id);
  finish(*entry);
}

/// Goes on with a quorum that agrees, and that the coordinator is unable to run.
void Results::do_without_referee(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  task.recheck = false;
  if (task.audit == Audit::coordinator) {
    audits_.reassign(entry);
    if (task.audit == Audit::node) {
      tasks_.set_status(entry, TaskStatus::pending);
      return settle(entry, 0);
    }
  }
  judge_.accept_open_results(task);
  if (has_accepted_failure(task) || !replication_of(task).is_gang()) return finish(entry);
  request_verification(task.id);  // It combines the outputs of the gang.
}

/// Retries the task on other nodes after all results of a rank were rejected. Fails the task if it
/// has no retries or replicas left.
void Results::retry_elsewhere(TaskEntry& entry, std::vector<Attempt> rejected) {
  Task& task = tasks_.edit(entry);
  VCP_CHECK(!rejected.empty());
  discount_copies(task, rejected);
  if (rejected.empty()) return lifecycle_.run_again(entry);
  task.failures.insert(task.failures.end(), rejected.begin(), rejected.end());
  const Attempt& last = rejected.back();
  const bool referee = replication_of(task).has_referee();
  if (referee ? replicas_exhausted(task) : lifecycle_.retries_exhausted(entry)) {
    return lifecycle_.fail(entry, referee ? RunStatus::no_agreement : last.outcome, last.detail);
  }
  lifecycle_.retry(entry);
}

/// Ends the task according to its accepted results. If it completed, earlier timeouts and full
/// stacks count against their nodes, because the program has turned out not to be the cause.
void Results::finish(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  credits_.note_results(entry);
  const auto failed = std::ranges::find_if(task.node_results, is_accepted_failure);
  if (failed == task.node_results.end()) {
    for (const Attempt& attempt : task.failures) {
      const bool full_stack = is_full_stack(attempt.outcome, attempt.detail);
      if (full_stack) nodes_.note_error(attempt.node);
      if (full_stack || attempt.outcome == RunStatus::timeout) nodes_.note_failure(attempt.node);
    }
    VCP_CHECK(task.accepted(0) != nullptr);
    segments_.note_completion(task);
    if (task.rechecked) task.coordinator_runs = {};  // They duplicate the accepted results.
    return lifecycle_.complete(entry);
  }
  const NodeResult& cause = *failed;
  if (replication_of(task).is_gang()) keep_log(task, *cause.result);
  task.failures.push_back({cause.lease.node, cause.lease.epoch, cause.outcome, cause.detail});
  lifecycle_.fail(entry, cause.outcome, cause.detail);
}

TaskEntry* Results::find_verifying(const TaskId& id) {
  TaskEntry* const entry = tasks_.find_active(id);
  return entry != nullptr && entry->record->status == TaskStatus::verifying ? entry : nullptr;
}

void Results::publish(Changes& changes) {
  for (const TaskId& id : std::exchange(to_verify_, {})) {
    if (const TaskEntry* const entry = find_verifying(id)) {
      changes.to_verify.push_back(entry->record.share());
    }
  }
}

}  // namespace vcp::scheduler
