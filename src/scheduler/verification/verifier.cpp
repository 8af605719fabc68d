// SPDX-License-Identifier: Apache-2.0
#include "verifier.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "rules/claims.hpp"
#include "rules/quorum.hpp"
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

Result<TaskPtr> Verifier::report(const Report& report) {
  if (TaskEntry* const entry = parts_.tasks.find_active(report.task)) {
    const std::vector<Lease>& leases = entry->record->leases;
    const auto lease = std::ranges::find(leases, report.epoch, &Lease::epoch);
    if (lease != leases.end() && lease->node == report.node && lease->rank == report.rank) {
      end_lease(*entry, *lease, report);
      return entry->record.share();
    }
  }
  const TaskPtr task = parts_.tasks.find(report.task);
  if (!task) return fail(Code::not_found, "no such task");
  parts_.judge.judge_late(report);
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
void Verifier::end_lease(TaskEntry& entry, Lease lease, const Report& report) {
  const Handle node = parts_.leases.at(lease.epoch).node;
  const bool trial = parts_.nodes.is_trial(node, lease.epoch);
  parts_.leases.end(lease.epoch);
  Task& task = parts_.tasks.edit(entry);
  const bool finished = is_deterministic(report.outcome);
  const bool has_result = finished && is_result(replication_of(task), lease, report);
  if (!has_result) add_logs(task, {log_of(lease.epoch, report.result)});
  if (report.outcome == RunStatus::handed_back) {
    if (report.over_quota) return parts_.lifecycle.wait_for_quota(entry, lease, report);
    parts_.nodes.note_hand_back(node);
    return parts_.lifecycle.hand_back(entry, lease, report);
  }
  if (has_result && (task.stretches || report.outcome == RunStatus::paused)) {
    if (const auto flaw = find_flaw(task, report)) {
      // A node that was stopped has paused before the state that it was asked for.
      if (is_fetching_state(task)) return parts_.lifecycle.hand_back(entry, lease, report);
      return parts_.lifecycle.fail_attempt(entry, lease, RunStatus::node_error, std::string(*flaw));
    }
  }
  if (finished) {
    parts_.nodes.note_result(node, trial);
  } else {
    keep_log(task, report.result);
  }
  if (!has_result)
    return parts_.lifecycle.fail_attempt(entry, lease, report.outcome, report.detail);
  if (is_fetching_state(task)) {
    parts_.inquiries.take_state(entry, report.result);
    return take(entry, NextStep::verify);
  }
  const Duration took = parts_.leases.age_of(lease);
  const Time reported_at = lease.granted_at + took;
  const bool on_probation = lease.screened && parts_.nodes[node].is_on_probation();
  lease.trusted = parts_.planner.still_trusts(lease, parts_.nodes[node]);
  auto result = std::make_shared<TaskResult>(report.result);
  if (task.stretches) {  // The time sizes the next stretch, and counts against the task's limit.
    result->execution_time_ms =
        std::min(result->execution_time_ms, static_cast<std::uint64_t>(took.count()));
  }
  task.node_results.push_back({.lease = std::move(lease),
                               .outcome = report.outcome,
                               .detail = report.detail,
                               .result = std::move(result),
                               .rules = rules_of(parts_.nodes[node].registration.engine),
                               .on_probation = on_probation,
                               .took = took,
                               .reported_at = reported_at});
  parts_.files.track(entry);
  settle(entry, report.rank);
}

void Verifier::settle(TaskEntry& entry, std::uint32_t rank) {
  Task& task = parts_.tasks.edit(entry);
  const Replication policy = replication_of(task);
  parts_.planner.mark_probation(task);
  Tally current = tally(task, rank);
  if (current.cannot_agree) {
    for (const NodeResult& node_result : task.node_results) {
      task.failures.push_back({node_result.lease.node, node_result.lease.epoch, node_result.outcome,
                               "answered " + node_result.result->output_sha256.to_string() +
                                   " with " + std::to_string(node_result.result->gas_used) +
                                   " gas"});
    }
    return parts_.lifecycle.fail(entry, RunStatus::no_agreement,
                                 std::to_string(task.node_results.size()) +
                                     " nodes answered, but no " + std::to_string(policy.replicas) +
                                     " of them agreed");
  }
  if (current.fallback && task.leases.empty() && !parts_.backlog.has_other_nodes(entry)) {
    current.winner = current.fallback;
  }
  if (!current.winner) {
    parts_.tasks.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
    if (is_stalled(task)) parts_.refusals.watch(task.id);
    return parts_.backlog.requeue(entry);
  }
  accept_rank(entry, rank, current);
}

void Verifier::settle_without_more_runs() {
  for (const TaskId& id : parts_.lifecycle.take_to_settle()) {
    // Accepting a rank may end the task, so look it up each time.
    for (std::uint32_t rank = 0; TaskEntry* const entry = parts_.tasks.find_active(id); ++rank) {
      if (entry->record->status == TaskStatus::verifying) break;
      if (rank == replication_of(*entry->record).ranks) break;
      Task& task = parts_.tasks.edit(*entry);
      Tally current = tally(task, rank);
      if (!current.fallback) continue;
      current.winner = current.fallback;
      parts_.planner.mark_probation(task);
      accept_rank(*entry, rank, current);
    }
  }
}

/// Ends the runs of a rank that has a winner, and concludes the task if it needs no other rank.
void Verifier::accept_rank(TaskEntry& entry, std::uint32_t rank, const Tally& current) {
  Task& task = parts_.tasks.edit(entry);
  if (task.stretches) return take(entry, parts_.inquiries.decide(entry));
  if (replication_of(task).votes() && rests_on_probation(task, rank)) task.checks.call_referee();
  if (current.fallback && task.checks.audit() == Audit::node) task.checks.waive_audit();
  const Replication policy = replication_of(task);
  const bool fails = current.winner->outcome != RunStatus::ok && !current.contested;
  // A rank that the coordinator will not check does not have to wait for the other ranks.
  if (policy.check == Replication::Check::none) {
    parts_.judge.decide_rank(task, *current.winner);
    if (task.copies->started > 0) parts_.judge.decide_spare_copies(task);
    parts_.files.discard_rejected(entry);
  }
  parts_.leases.end_all(entry, "other nodes had decided the result", rank);
  if (fails || all_ranks_have_results(task)) return conclude(entry);
  if (current.fallback) parts_.backlog.update_queue(entry);
  if (!task.leases.empty()) return;
  parts_.tasks.set_status(entry, TaskStatus::pending);
  parts_.backlog.update_queue(
      entry);  // The queue of running tasks ignores the quota of their owner.
  if (has_its_quorum(task)) parts_.refusals.watch(task.id);
}

/// Starts verification or ends the task, once every rank has a result or one rank has failed.
void Verifier::conclude(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  if (has_accepted_failure(task)) return finish(entry);
  const Replication policy = replication_of(task);
  // The coordinator's check covers the results of copies like any others.
  for (NodeResult& node_result : task.node_results) node_result.lease.spare = false;
  if (parts_.planner.needs_coordinator_run(task)) task.checks.request_rerun();
  if (!task.checks.is_rerun_due() && policy.has_referee() &&
      task.checks.audit() == Audit::undecided) {
    parts_.audits.assign(entry);
    if (task.checks.audit() == Audit::node) return settle(entry, 0);
    if (task.checks.audit() == Audit::coordinator) task.checks.request_rerun();
  }
  if (!task.checks.is_rerun_due() && policy.check != Replication::Check::proof) {
    parts_.judge.accept_open_results(task);
    if (has_accepted_failure(task) || !policy.is_gang()) return finish(entry);
  }
  begin_verification(entry);
}

void Verifier::begin_verification(TaskEntry& entry) {
  const Task& task = parts_.tasks.edit(entry);
  parts_.backlog.dequeue(entry);
  parts_.leases.end_all(entry, "other nodes had decided the result");
  // The task is pending if it was waiting for another replica when the deciding result arrived.
  if (task.status == TaskStatus::pending) parts_.tasks.set_status(entry, TaskStatus::running);
  parts_.tasks.set_status(entry, TaskStatus::verifying);
  request_verification(task.id);
}

void Verifier::take(TaskEntry& entry, NextStep step) {
  switch (step) {
    case NextStep::nothing:
      return;
    case NextStep::settle:
      return settle(entry, 0);
    case NextStep::verify:
      parts_.tasks.edit(entry).checks.request_rerun();
      return begin_verification(entry);
    case NextStep::finish:
      return finish(entry);
  }
}

void Verifier::advance() {
  while (TaskEntry* const entry = parts_.inquiries.take_unsupplied())
    take(*entry, NextStep::verify);
}

// --- Verdicts

void Verifier::verified(const TaskId& id, const Verdict& verdict) {
  TaskEntry* const entry = find_verifying(id);
  if (entry == nullptr) return;
  if (entry->record->stretches) return take(*entry, parts_.inquiries.apply(*entry, verdict));
  Task& task = parts_.tasks.edit(*entry);
  const Replication policy = replication_of(task);
  const bool proved = policy.check == Replication::Check::proof;
  if (!verdict.undecided.empty()) {
    parts_.planner.mark_probation(task);
    if (policy.has_referee() && purpose_of_rerun(task) != RerunPurpose::dispute) {
      return do_without_referee(*entry);
    }
    parts_.judge.charge_for_undecided(task, verdict);
    // Another node can still supply a proof, but all other checks depend on the coordinator's run.
    if (!proved) return parts_.lifecycle.fail(*entry, RunStatus::no_agreement, verdict.undecided);
  }
  const bool ran = task.checks.is_rerun_due() && verdict.undecided.empty();
  task.checks.end_rerun();
  std::vector<Attempt> rejected;
  if (ran) {
    rejected = parts_.judge.compare_with_coordinator_runs(task, verdict);
  } else if (proved) {
    rejected = parts_.judge.apply_proof_check(task, verdict);
  }
  parts_.files.discard_rejected(*entry);
  const bool failed = has_accepted_failure(task);
  if (!failed && !all_ranks_accepted(task)) return retry_elsewhere(*entry, std::move(rejected));
  if (ran) task.checks.confirm_by_rerun();
  task.assembled = verdict.assembled;
  // A gang's outputs are combined in a second step, now that the accepted results are known.
  if (!failed && ran && policy.is_gang()) return request_verification(task.id);
  finish(*entry);
}

/// Goes on with a quorum that agrees, and that the coordinator is unable to run.
void Verifier::do_without_referee(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  task.checks.end_rerun();
  if (task.checks.audit() == Audit::coordinator) {
    parts_.audits.reassign(entry);
    if (task.checks.audit() == Audit::node) {
      parts_.tasks.set_status(entry, TaskStatus::pending);
      return settle(entry, 0);
    }
  }
  parts_.judge.accept_open_results(task);
  if (has_accepted_failure(task) || !replication_of(task).is_gang()) return finish(entry);
  request_verification(task.id);  // It combines the outputs of the gang.
}

/// Retries the task on other nodes after all results of a rank were rejected. Fails the task if it
/// has no retries or replicas left.
void Verifier::retry_elsewhere(TaskEntry& entry, std::vector<Attempt> rejected) {
  Task& task = parts_.tasks.edit(entry);
  VCP_CHECK(!rejected.empty());
  discount_copies(task, rejected);
  if (rejected.empty()) return parts_.lifecycle.run_again(entry);
  task.failures.insert(task.failures.end(), rejected.begin(), rejected.end());
  const Attempt& last = rejected.back();
  const bool referee = replication_of(task).has_referee();
  if (referee ? replicas_exhausted(task) : parts_.lifecycle.retries_exhausted(entry)) {
    return parts_.lifecycle.fail(entry, referee ? RunStatus::no_agreement : last.outcome,
                                 last.detail);
  }
  parts_.lifecycle.retry(entry);
}

/// Ends the task according to its accepted results. If it completed, earlier timeouts and full
/// stacks count against their nodes, because the program has turned out not to be the cause.
void Verifier::finish(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  parts_.credits.note_results(entry);
  const auto failed = std::ranges::find_if(task.node_results, is_accepted_failure);
  if (failed == task.node_results.end()) {
    for (const Attempt& attempt : task.failures) {
      const bool full_stack = is_full_stack(attempt.outcome, attempt.detail);
      if (full_stack) parts_.nodes.note_error(attempt.node);
      if (full_stack || attempt.outcome == RunStatus::timeout)
        parts_.nodes.note_failure(attempt.node);
    }
    VCP_CHECK(task.accepted(0) != nullptr);
    parts_.segments.note_completion(task);
    if (task.checks.is_confirmed_by_rerun())
      task.coordinator_runs = {};  // They duplicate the accepted results.
    return parts_.lifecycle.complete(entry);
  }
  const NodeResult& cause = *failed;
  if (replication_of(task).is_gang()) keep_log(task, *cause.result);
  task.failures.push_back({cause.lease.node, cause.lease.epoch, cause.outcome, cause.detail});
  parts_.lifecycle.fail(entry, cause.outcome, cause.detail);
}

TaskEntry* Verifier::find_verifying(const TaskId& id) {
  TaskEntry* const entry = parts_.tasks.find_active(id);
  return entry != nullptr && entry->record->status == TaskStatus::verifying ? entry : nullptr;
}

void Verifier::publish(Changes& changes) {
  for (const TaskId& id : std::exchange(to_verify_, {})) {
    if (const TaskEntry* const entry = find_verifying(id)) {
      changes.to_verify.push_back(entry->record.share());
    }
  }
}

}  // namespace vcp::scheduler
