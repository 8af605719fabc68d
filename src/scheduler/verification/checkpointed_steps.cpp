// SPDX-License-Identifier: Apache-2.0
// Takes the steps that rules/checkpointed.hpp chooses.
#include <algorithm>
#include <string>
#include <utility>

#include "rules/checkpointed.hpp"
#include "rules/quorum.hpp"
#include "setbacks.hpp"
#include "stretches/logs.hpp"
#include "stretches/progress.hpp"
#include "vcp/base/check.hpp"
#include "verifier.hpp"

namespace vcp::scheduler {

// --- Judging the claims by each other

NextStep Verifier::take(TaskEntry& entry, const step::CloseStretch&) {
  Task& task = parts_.tasks.edit(entry);
  VCP_CHECK(has_open_claims(task) && !task.stretches->rerun);
  if (!admit_team(task)) return step::CountVotes{};
  parts_.backlog.dequeue(entry);
  parts_.leases.end_all(entry, "other nodes had decided the stretch");
  return checkpointed::after_claims(task);
}

/// Notes whose claims are being judged. Each new node is another chance of a wrong result, so it
/// needs a new plan. Returns false if that plan differs from the one that the claims have met.
bool Verifier::admit_team(Task& task) {
  std::vector<NodeId> team;
  for (const NodeResult& claim : open_claims(task)) team.push_back(claim.lease.node);
  sort_unique(team);
  if (team == task.stretches->team) return true;
  const bool is_new = !std::ranges::includes(task.stretches->team, team);
  if (is_new && task.plan && parts_.planner.plan_for_team(task)) return false;
  edit_stretches(task, [&](Stretches& stretches) {
    stretches.team = std::move(team);
    stretches.rollback_point.reset();
    if (!is_new || !task.plan) return;
    ++stretches.planned_teams;
    stretches.wrong += task.plan->wrong;
  });
  return true;
}

NextStep Verifier::take(TaskEntry& entry, const step::DrawRecheck&) {
  const Task& task = *entry.record;
  const auto [begin, end] =
      parts_.planner.sample_for_recheck(task, intervals_of(best_result(task)));
  if (begin == end) return step::AcceptMajority{};
  return checkpointed::rerun_intervals(task, RerunPurpose::check, begin, end);
}

NextStep Verifier::take(TaskEntry& entry, const step::DrawAudit&) {
  const Task& task = *entry.record;
  if (!parts_.audits.picks_stretch(task)) return step::AcceptMajority{};
  const std::size_t drawn = parts_.planner.sample_one(intervals_of(best_result(task)));
  return checkpointed::rerun_intervals(task, RerunPurpose::audit, drawn, drawn + 1);
}

NextStep Verifier::take(TaskEntry& entry, const step::AcceptMajority&) {
  Task& task = parts_.tasks.edit(entry);
  const NodeResult best = best_result(task);  // A copy, because convicting can move the results.
  parts_.judge.convict(task, best, /*by_votes=*/true);
  return checkpointed::accept(task, {.vouchers = open_claims(task)});
}

// --- Reruns

NextStep Verifier::take(TaskEntry& entry, const step::OpenRerun& open) {
  Task& task = parts_.tasks.edit(entry);
  edit_stretches(task, [&](Stretches& stretches) {
    stretches.rerun = open.rerun;
    stretches.seats.clear();
    for (const NodeResult& claim : open_claims(task)) {
      stretches.seats.push_back(parts_.nodes.seat_of(claim.lease));
    }
  });
  if (!open.rerun.needs_state()) return step::Rerun{};
  parts_.backlog.back_off(entry, parts_.clock.now());  // The wait for one of the seats begins.
  state_waits_.set(parts_.clock.now(), task.id);
  return step::CountVotes{};
}

NextStep Verifier::take(TaskEntry& entry, const step::RerunFrom& from) {
  StretchRerun rerun = rerun_of(*entry.record);
  rerun.from = end_state_of(*from.paused);
  rerun.skipped = from.paused->claim->checkpoints;
  rerun.log = kept_log_of(*from.paused);
  edit_stretches(parts_.tasks.edit(entry), [&](Stretches& stretches) { stretches.rerun = rerun; });
  state_waits_.drop(entry.record->id);
  return step::Rerun{};
}

NextStep Verifier::take(TaskEntry& entry, const step::RerunFromVerifiedState&) {
  const StretchRerun& old = rerun_of(*entry.record);
  const StretchRerun rerun{.purpose = old.purpose, .until_gas = old.until_gas, .asked = old.asked};
  edit_stretches(parts_.tasks.edit(entry), [&](Stretches& stretches) { stretches.rerun = rerun; });
  return step::Rerun{};
}

NextStep Verifier::take(TaskEntry& entry, const step::JudgeClaims& judge) {
  Task& task = parts_.tasks.edit(entry);
  const auto& [verdict, truth] = judge;
  const StretchRerun rerun = rerun_of(task);
  parts_.judge.count_rerun();
  // By withholding a state, a node could otherwise make the rerun longer at no cost to itself.
  if (rerun.first == 0) {
    for (const NodeId& node : rerun.asked) parts_.judge.charge_for_run(task, node, verdict);
  }
  VerifiedRange range{
      .vouchers = open_claims(task), .rerun_begin = rerun.first, .rerun_end = intervals_of(truth)};
  std::vector<Attempt> refuted = parts_.judge.convict(task, truth, /*by_votes=*/false);
  if (refuted.empty() && checkpointed::has_stopped_early(task, truth)) {
    return checkpointed::after_early_stop(task, truth);
  }
  parts_.judge.credit_stretch(task, truth);
  edit_stretches(task, [&](Stretches& stretches) {
    if (rerun.purpose == RerunPurpose::audit) ++stretches.verified.checks.audits;
    stretches.rerun.reset();
    stretches.seats.clear();
  });
  for (const Attempt& attempt : refuted) parts_.judge.charge_for_run(task, attempt.node, verdict);
  return checkpointed::after_rerun(task, truth, std::move(range), std::move(refuted));
}

// --- Moving the verified state

NextStep Verifier::take(TaskEntry& entry, const step::Advance& to) {
  Task& task = parts_.tasks.edit(entry);
  // The coordinator's own progress must not renew the retries of a node that is always wrong.
  const bool uses_retry = !to.refuted.empty() && !second_chances(task).empty() &&
                          !parts_.backlog.has_other_nodes(entry);
  std::vector<Attempt> failures = task.failures;
  work_.advance(task, *to.paused, to.range);
  parts_.refusals.note_progress(task.id);
  parts_.draws.note_progress(task.id);
  parts_.backlog.back_off(entry, parts_.clock.now());  // The wait for its seats begins.
  if (!uses_retry) return checkpointed::after_advance(task, to.timeout_hint);
  task.failures = std::move(failures);
  return step::RepeatStretch{to.refuted};
}

NextStep Verifier::take(TaskEntry& entry, const step::AcceptEnding& ending) {
  Task& task = parts_.tasks.edit(entry);
  const VerifiedRange& range = ending.range;
  const bool confirmed =
      range.vouchers.size() > 1 || range.is_all_rerun(intervals_of(best_result(task)));
  work_.add_ending(task, range);
  parts_.judge.accept_ending(task, confirmed);
  return step::Finish{};
}

NextStep Verifier::take(TaskEntry& entry, const step::RepeatStretch& repeat) {
  VCP_CHECK(!repeat.refuted.empty());
  Task& task = parts_.tasks.edit(entry);
  if (repeat.rolls_back) work_.roll_back(task);
  task.failures.insert(task.failures.end(), repeat.refuted.begin(), repeat.refuted.end());
  // A liar must not end the task while sound nodes are away. Past its retries, it waits for them.
  if (checkpointed::has_work_of_sound_nodes(task) && !parts_.backlog.has_other_nodes(entry)) {
    return step::CountVotes{};
  }
  return checkpointed::after_convictions(task, parts_.lifecycle.retries_exhausted(entry));
}

NextStep Verifier::take(TaskEntry& entry, const step::ReplaceLostState&) {
  const std::string cause = "the coordinator's copy of its state was damaged or missing";
  Task& task = parts_.tasks.edit(entry);
  if (task.stretches->lost_states >= setbacks::kMaxLostStates) {
    return step::Fail{.reason = RunStatus::node_error,
                      .detail = cause + " too often; check the coordinator's storage"};
  }
  edit_stretches(task, [](Stretches& stretches) { ++stretches.lost_states; });
  if (task.stretches->rerun && rerun_of(task).from) return step::RerunFromVerifiedState{};
  work_.give_up_state(task);
  parts_.leases.end_all(entry, cause);
  parts_.refusals.note_progress(task.id);
  parts_.backlog.back_off(entry, parts_.clock.now());  // The wait for its seats begins.
  return step::CountVotes{};
}

}  // namespace vcp::scheduler
