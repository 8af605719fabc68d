// SPDX-License-Identifier: Apache-2.0
#include "verifier.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "rules/admission.hpp"
#include "rules/checkpointed.hpp"
#include "rules/ordinary.hpp"
#include "rules/quorum.hpp"
#include "rules/votes.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/model/history.hpp"

namespace vcp::scheduler {
namespace {

/// The interval at which a task checks whether a node may still supply the state for its rerun.
constexpr Duration kStateWaitInterval{1'000};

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

/// Ends a live lease as a hand-back, a failed attempt or a result, according to the report.
void Verifier::end_lease(TaskEntry& entry, Lease lease, const Report& report) {
  // If a rerun is waiting for this lease, the rerun finds the damage too.
  if (report.is_state_lost && !is_fetching_state(*entry.record)) {
    return run(entry, step::ReplaceLostState{});
  }
  const Handle node = parts_.leases.at(lease.epoch).node;
  const bool trial = parts_.nodes.is_trial(node, lease.epoch);
  const bool was_prefetched = parts_.leases.at(lease.epoch).was_prefetched;
  const bool is_only_late =
      report.outcome == RunStatus::handed_back && !report.unfit && !report.over_quota;
  if (is_only_late && parts_.leases.can_take_back(lease.epoch)) {
    parts_.lifecycle.take_back_prefetched(lease.epoch, report.detail);
    return parts_.leases.give_threads(node);
  }
  parts_.leases.end(lease.epoch);
  parts_.leases.give_threads(node);
  Task& task = parts_.tasks.edit(entry);
  const bool has_result = is_result(task, lease, report);
  if (!has_result) add_logs(task, {log_of(lease.epoch, report.result)});
  if (report.outcome == RunStatus::handed_back) {
    if (report.over_quota) return parts_.lifecycle.wait_for_quota(entry, lease, report);
    if (was_prefetched) {
      parts_.prefetch.note_return(node);
    } else {
      parts_.nodes.note_hand_back(node);
    }
    return parts_.lifecycle.hand_back(entry, lease, report);
  }
  if (const auto flaw = has_result ? find_flaw(task, report) : std::nullopt) {
    // A node that was stopped has paused before the state that it was asked for.
    if (is_fetching_state(task)) return parts_.lifecycle.hand_back(entry, lease, report);
    return parts_.lifecycle.fail_attempt(entry, lease, RunStatus::node_error, std::string(*flaw));
  }
  if (is_deterministic(report.outcome)) {
    parts_.nodes.note_result(node, trial);
    parts_.prefetch.note_result(node);
  } else {
    keep_log(task, report.result);
  }
  if (!has_result) {
    return parts_.lifecycle.fail_attempt(entry, lease, report.outcome, report.detail);
  }
  if (is_fetching_state(task)) {
    return run(entry, step::RerunFrom{std::make_shared<const TaskResult>(report.result)});
  }
  add_result(entry, parts_.nodes[node], std::move(lease), report);
  settle(entry, report.rank);
}

void Verifier::add_result(TaskEntry& entry, const Node& node, Lease lease, const Report& report) {
  Task& task = parts_.tasks.edit(entry);
  const Duration took = parts_.leases.age_of(lease);
  const Time reported_at = lease.granted_at + took;
  const bool on_probation = lease.screened && node.is_on_probation();
  lease.trusted = parts_.planner.still_trusts(lease, node);
  if (lease.trusted && parts_.disagreements.is_contradicted(node.id())) {
    lease.trusted = false;
    parts_.disagreements.hold(task.id, node.id());
  }
  auto result = std::make_shared<TaskResult>(report.result);
  if (task.stretches) {  // The time sizes the next stretch, and counts against the task's limit.
    result->execution_time_ms =
        std::min(result->execution_time_ms, static_cast<std::uint64_t>(took.count()));
  }
  task.node_results.push_back({.lease = std::move(lease),
                               .outcome = report.outcome,
                               .detail = report.detail,
                               .result = std::move(result),
                               .rules = rules_of(node.registration.engine),
                               .on_probation = on_probation,
                               .took = took,
                               .reported_at = reported_at});
  parts_.files.track(entry);
  if (!replication_of(task).is_gang() && !all_results_equal(task))
    parts_.draws.note_dispute(task.id);
}

// --- Other events

void Verifier::restore(const Task& task) {
  if (is_fetching_state(task)) state_waits_.set(parts_.clock.now(), task.id);
  if (task.status == TaskStatus::verifying) to_verify_.push_back(task.id);
  parts_.disagreements.update(task);
}

void Verifier::verified(const TaskId& id, const Verdict& verdict) {
  TaskEntry* const entry = find_verifying(id);
  if (entry == nullptr) return;
  Task& task = parts_.tasks.edit(*entry);
  // A node that has been caught in the meantime can turn an audit into a dispute.
  if (!task.stretches && !verdict.undecided.empty()) parts_.planner.mark_probation(task);
  NextStep next = task.stretches ? checkpointed::after_verdict(task, verdict)
                                 : ordinary::after_verdict(task, verdict);
  task.checks.end_rerun();
  run(*entry, std::move(next));
}

void Verifier::settle_without_more_runs() {
  for (const TaskId& id : parts_.lifecycle.take_to_settle()) {
    // Accepting a rank may end the task, so look it up each time.
    for (std::uint32_t rank = 0; TaskEntry* const entry = parts_.tasks.find_active(id); ++rank) {
      if (entry->record->status == TaskStatus::verifying) break;
      if (rank == replication_of(*entry->record).ranks) break;
      Task& task = parts_.tasks.edit(*entry);
      NextStep next = after_last_vote(task, rank);
      if (std::holds_alternative<step::Stop>(next)) continue;
      parts_.planner.mark_probation(task);
      run(*entry, std::move(next));
    }
  }
}

void Verifier::advance() {
  review_disagreements();
  while (const auto id = state_waits_.take_due(parts_.clock.now())) {
    TaskEntry* const entry = parts_.tasks.find_active(*id);
    if (entry == nullptr) continue;
    if (!entry->record->leases.empty() || parts_.backlog.awaits_seat(*entry)) {
      state_waits_.set(parts_.clock.now() + kStateWaitInterval, *id);
    } else {
      run(*entry, step::RerunFromVerifiedState{});
    }
  }
}

TaskEntry* Verifier::find_verifying(const TaskId& id) {
  TaskEntry* const entry = parts_.tasks.find_active(id);
  return entry != nullptr && entry->record->status == TaskStatus::verifying ? entry : nullptr;
}

void Verifier::publish(Changes& changes) {
  work_.publish(changes);
  for (const TaskId& id : std::exchange(to_verify_, {})) {
    if (const TaskEntry* const entry = find_verifying(id)) {
      changes.to_verify.push_back(entry->record.share());
    }
  }
}

// --- Steps of any task

/// Takes steps until the task has ended or has to wait.
void Verifier::run(TaskEntry& entry, NextStep next) {
  while (!std::holds_alternative<step::Stop>(next)) {
    VCP_CHECK(!is_final(entry.record->status));
    next = std::visit([&](const auto& each) { return this->take(entry, each); }, next);
  }
  parts_.disagreements.update(*entry.record);
}

NextStep Verifier::take(TaskEntry& entry, const step::CountVotes& count) {
  Task& task = parts_.tasks.edit(entry);
  parts_.planner.mark_probation(task);
  return after_votes(task, count.rank, [&] { return parts_.backlog.has_other_nodes(entry); });
}

NextStep Verifier::take(TaskEntry& entry, const step::AwaitRuns&) {
  const Task& task = parts_.tasks.edit(entry);
  parts_.tasks.set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
  if (is_stalled(task)) parts_.refusals.watch(task.id);
  parts_.backlog.requeue(entry);
  return step::Stop{};
}

NextStep Verifier::take(TaskEntry& entry, const step::Rerun&) {
  parts_.tasks.edit(entry).checks.request_rerun();
  return await_verdict(entry);
}

/// Hands the task to the coordinator, which sees from the record what it has to do.
NextStep Verifier::await_verdict(TaskEntry& entry) {
  const Task& task = parts_.tasks.edit(entry);
  parts_.backlog.dequeue(entry);
  parts_.leases.end_all(entry, "other nodes had decided the result");
  // The task is pending if it was waiting for another replica when the deciding result arrived.
  if (task.status == TaskStatus::pending) parts_.tasks.set_status(entry, TaskStatus::running);
  parts_.tasks.set_status(entry, TaskStatus::verifying);
  to_verify_.push_back(task.id);
  return step::Stop{};
}

NextStep Verifier::take(TaskEntry& entry, const step::Finish&) {
  Task& task = parts_.tasks.edit(entry);
  parts_.credits.note_results(entry);
  if (const NodeResult* const cause = accepted_failure(task)) {
    if (replication_of(task).is_gang()) keep_log(task, *cause->result);
    task.failures.push_back({cause->lease.node, cause->lease.epoch, cause->outcome, cause->detail});
    return step::Fail{.reason = cause->outcome, .detail = cause->detail};
  }
  VCP_CHECK(task.accepted(0) != nullptr);
  // The program has turned out not to be the cause of earlier timeouts and full stacks.
  for (const Attempt& attempt : task.failures) {
    const bool full_stack =
        has_cause(attempt.outcome, attempt.detail, FailureCause::native_stack_full);
    if (full_stack) parts_.nodes.note_error(attempt.node);
    if (full_stack || attempt.outcome == RunStatus::timeout)
      parts_.nodes.note_failure(attempt.node);
  }
  parts_.segments.note_completion(task);
  // The coordinator's runs only duplicate the results that they have confirmed.
  if (task.checks.is_confirmed_by_rerun()) task.coordinator_runs = {};
  parts_.lifecycle.complete(entry);
  return step::Stop{};
}

NextStep Verifier::take(TaskEntry& entry, const step::Fail& failure) {
  Task& task = parts_.tasks.edit(entry);
  task.failures.insert(task.failures.end(), failure.failures.begin(), failure.failures.end());
  parts_.lifecycle.fail(entry, failure.reason, failure.detail);
  return step::Stop{};
}

NextStep Verifier::take(TaskEntry& entry, const step::FailUnchecked& failure) {
  if (is_being_settled(*entry.record)) return leave_unsettled(entry);
  parts_.judge.charge_for_undecided(*entry.record, failure.verdict);
  return step::Fail{.reason = RunStatus::no_agreement, .detail = failure.verdict.undecided};
}

}  // namespace vcp::scheduler
