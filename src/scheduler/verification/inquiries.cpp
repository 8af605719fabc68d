// SPDX-License-Identifier: Apache-2.0
#include "inquiries.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "rules/claims.hpp"
#include "rules/quorum.hpp"
#include "stretches/logs.hpp"
#include "stretches/progress.hpp"

namespace vcp::scheduler {
namespace {

constexpr Duration kSupplyReviewInterval{1'000};

/// The most wrong results that a task keeps. The nodes of earlier ones are still on probation.
constexpr std::ptrdiff_t kMaxKeptConvictions = 32;

void edit_stretches(Task& task, auto edit) {
  Stretches stretches = *task.stretches;
  edit(stretches);
  task.stretches = std::move(stretches);
}

/// Makes a rerun do without a state from a node.
void begin_at_verified_state(Stretches& stretches) {
  StretchRerun& rerun = stretches.rerun.value();
  rerun.first = 0;
  rerun.skipped.clear();
  rerun.from.reset();
  rerun.log = {};
}

/// Returns the coordinator's run as a claim that begins at the verified state.
CoordinatorRun from_verified_state(const StretchRerun& rerun, CoordinatorRun run) {
  auto whole = std::make_shared<TaskResult>(*run.result);
  StretchClaim claim = whole->claim ? *whole->claim : StretchClaim();
  claim.checkpoints.insert(claim.checkpoints.begin(), rerun.skipped.begin(), rerun.skipped.end());
  whole->claim = std::move(claim);
  prepend_log(*whole, rerun.log);
  run.result = std::move(whole);
  return run;
}

bool has_state(RunView run) {
  return run.outcome == RunStatus::paused && !checkpoints_of(run).empty() &&
         run.result.claim->state.content;
}

/// Lets a rerun go on from the end of a paused run that began at the verified state.
void continue_from(Stretches& stretches, const TaskResult& paused) {
  StretchRerun& rerun = stretches.rerun.value();
  rerun.skipped = paused.claim->checkpoints;
  rerun.from = {.checkpoint = rerun.skipped.back(), .file = paused.claim->state};
  rerun.log = kept_log_of(paused);
}

/// Returns what a task keeps of a wrong result.
std::shared_ptr<const TaskResult> summary_of(const TaskResult& result) {
  auto summary = std::make_shared<TaskResult>();
  summary->output.size = result.output.size;
  summary->output_sha256 = result.output_sha256;
  summary->exit_code = result.exit_code;
  summary->gas_used = result.gas_used;
  summary->execution_time_ms = result.execution_time_ms;
  return summary;
}

std::string where_it_differs(const Task& task, const NodeResult& claim, RunView truth) {
  const std::span<const Checkpoint> claimed = checkpoints_of(claim);
  const auto agreed = std::ranges::mismatch(claimed, checkpoints_of(truth)).in1 - claimed.begin();
  const std::uint64_t before = task.stretches->verified.checks.verified.count;
  return "its claim is wrong from interval " +
         std::to_string(before + static_cast<std::uint64_t>(agreed) + 1) + " on";
}

}  // namespace

// --- Deciding what to run

NextStep Inquiries::decide(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  if (!admit_team(task)) return NextStep::settle;
  parts_.backlog.dequeue(entry);
  parts_.leases.end_all(entry, "other nodes had decided the stretch");
  if (const std::optional<Window> window = choose_window(task)) return open(entry, *window);
  const NodeResult best = best_result(task);
  convict(task, best, /*by_votes=*/true);
  return pass(entry, {.vouchers = open_claims(task)});
}

/// Notes whose claims are being judged. Each new node is another chance of a wrong result, so it
/// needs a new plan. Returns false if that plan differs from the one that the claims have met.
bool Inquiries::admit_team(Task& task) {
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

/// Returns the intervals that the coordinator must run before anything can pass, if any.
std::optional<Inquiries::Window> Inquiries::choose_window(const Task& task) {
  const Replication policy = replication_of(task);
  if (!policy.is_verified()) return std::nullopt;
  const std::vector<NodeResult> claims = open_claims(task);
  const NodeResult& best = best_result(task);
  const auto votes = [&](const NodeResult& claim) {
    return !claim.on_probation && (policy.has_referee() || confirms(claim, best));
  };
  const bool has_votes =
      policy.votes() &&
      std::cmp_greater_equal(std::ranges::count_if(claims, votes), policy.replicas);
  if (has_votes && !policy.has_referee()) return std::nullopt;
  if (!std::ranges::all_of(claims, [&](const NodeResult& each) { return confirms(each, best); })) {
    // The intervals on which the claims agree have passed only if the claims make a quorum.
    const std::size_t agreed = agreed_checkpoints(claims);
    return Window{RerunPurpose::dispute, has_votes ? agreed : 0, agreed + 1};
  }
  const std::size_t intervals = intervals_of(best);
  if (!policy.votes()) {
    const auto [begin, end] = parts_.planner.sample_for_recheck(task, intervals);
    if (begin == end) return std::nullopt;
    return Window{RerunPurpose::check, begin, end};
  }
  if (!has_votes) return Window{RerunPurpose::dispute, 0, intervals};
  if (!parts_.audits.picks_stretch(task)) return std::nullopt;
  const std::size_t sampled = parts_.planner.sample_one(intervals);
  return Window{RerunPurpose::audit, sampled, sampled + 1};
}

NextStep Inquiries::open(TaskEntry& entry, const Window& window) {
  Task& task = parts_.tasks.edit(entry);
  const std::span<const Checkpoint> claimed = checkpoints_of(best_result(task));
  const std::span<const Checkpoint> skipped = claimed.first(window.begin);
  // The end does not come from the claims, which may have put their next checkpoint anywhere.
  const std::uint64_t last_begins_at =
      window.end > 1 ? claimed[window.end - 2].gas : task.stretches->verified.gas();
  edit_stretches(task, [&](Stretches& stretches) {
    stretches.rerun = {
        .purpose = window.purpose,
        .first = window.begin,
        .skipped = {skipped.begin(), skipped.end()},
        .until_gas = next_multiple(last_begins_at, task.spec->checkpoint_interval())};
    stretches.seats.clear();
    for (const NodeResult& claim : open_claims(task)) {
      stretches.seats.push_back(parts_.nodes.seat_of(claim.lease));
    }
  });
  if (skipped.empty()) return NextStep::verify;
  parts_.backlog.back_off(entry, parts_.clock.now());  // The wait for one of the seats begins.
  reviews_.set(parts_.clock.now(), task.id);
  return NextStep::settle;
}

// --- Fetching the state to start from

void Inquiries::restore(const Task& task) {
  if (is_fetching_state(task)) reviews_.set(parts_.clock.now(), task.id);
}

void Inquiries::take_state(TaskEntry& entry, const TaskResult& supplied) {
  reviews_.drop(entry.record->id);
  edit_stretches(parts_.tasks.edit(entry),
                 [&](Stretches& stretches) { continue_from(stretches, supplied); });
}

TaskEntry* Inquiries::take_unsupplied() {
  while (const auto id = reviews_.take_due(parts_.clock.now())) {
    TaskEntry* const entry = parts_.tasks.find_active(*id);
    if (entry == nullptr) continue;
    if (!entry->record->leases.empty() || parts_.backlog.awaits_seat(*entry)) {
      reviews_.set(parts_.clock.now() + kSupplyReviewInterval, *id);
      continue;
    }
    edit_stretches(parts_.tasks.edit(*entry), begin_at_verified_state);
    return entry;
  }
  return nullptr;
}

// --- Verdicts

NextStep Inquiries::apply(TaskEntry& entry, const Verdict& verdict) {
  Task& task = parts_.tasks.edit(entry);
  task.checks.end_rerun();
  if (!verdict.undecided.empty()) return do_without_run(entry, verdict);
  const StretchRerun rerun = task.stretches->rerun.value();
  const CoordinatorRun truth = from_verified_state(rerun, verdict.runs.at(0));
  parts_.judge.count_rerun();
  // Otherwise a node could make the coordinator run more than a sample at no cost.
  if (rerun.first == 0) {
    for (const NodeId& node : rerun.asked) parts_.judge.charge_for_run(task, node, verdict);
  }
  const VerifiedRange range{
      .vouchers = open_claims(task), .rerun_begin = rerun.first, .rerun_end = intervals_of(truth)};
  std::vector<Attempt> refuted = convict(task, truth, /*by_votes=*/false);
  const bool has_stopped_early =
      truth.outcome == RunStatus::paused &&
      (checkpoints_of(truth).empty() || checkpoints_of(truth).back().gas < rerun.until_gas);
  if (refuted.empty() && has_stopped_early) {
    if (!has_state(truth) || checkpoints_of(truth).size() == rerun.skipped.size()) {
      Verdict undecided;
      undecided.undecided = "the coordinator's run ended before it had checked the result";
      return do_without_run(entry, undecided);
    }
    edit_stretches(task, [&](Stretches& stretches) { continue_from(stretches, *truth.result); });
    return NextStep::verify;
  }
  edit_stretches(task, [&](Stretches& stretches) {
    if (rerun.purpose == RerunPurpose::audit) ++stretches.verified.checks.audits;
    stretches.rerun.reset();
    stretches.seats.clear();
  });
  if (refuted.empty()) return pass(entry, range);
  for (const Attempt& attempt : refuted) parts_.judge.charge_for_run(task, attempt.node, verdict);
  return follow_conviction(entry, truth, range, std::move(refuted));
}

NextStep Inquiries::do_without_run(TaskEntry& entry, const Verdict& verdict) {
  Task& task = parts_.tasks.edit(entry);
  const StretchRerun& rerun = task.stretches->rerun.value();
  if (rerun.first > 0) {  // The state may have been forged so that nobody can run it.
    edit_stretches(task, begin_at_verified_state);
    return NextStep::verify;
  }
  if (rerun.purpose == RerunPurpose::audit) return pass(entry, {.vouchers = open_claims(task)});
  parts_.judge.charge_for_undecided(task, verdict);
  parts_.lifecycle.fail(entry, RunStatus::no_agreement, verdict.undecided);
  return NextStep::nothing;
}

/// Goes on after the coordinator's run has convicted nodes. It says nothing about the later
/// intervals of the other claims, which therefore stay open.
NextStep Inquiries::follow_conviction(TaskEntry& entry, const CoordinatorRun& truth,
                                      VerifiedRange range, std::vector<Attempt> refuted) {
  Task& task = parts_.tasks.edit(entry);
  std::vector<NodeResult> others = open_claims(task);
  const bool has_others = !others.empty();
  if (range.rerun_begin == 0) range.vouchers = std::move(others);
  if (has_others && truth.outcome != RunStatus::paused) return pass(entry, range);
  // Work that rests on the word of the convicted alone is given up.
  if (!has_others && task.stretches->rollback_point) {
    parts_.relay.roll_back(entry);
  } else if (has_state(truth) && (has_others || range.rerun_begin == 0)) {
    return advance_to(entry, *truth.result, range);
  }
  task.failures.insert(task.failures.end(), refuted.begin(), refuted.end());
  const Replication policy = replication_of(task);
  const auto refutations = std::ranges::count(task.failures, RunStatus::refuted, &Attempt::outcome);
  const bool gives_up = policy.votes() ? std::cmp_greater_equal(refutations, policy.max_replicas)
                                       : parts_.lifecycle.retries_exhausted(entry);
  if (has_others || !gives_up) return NextStep::settle;
  parts_.lifecycle.fail(entry, policy.votes() ? RunStatus::no_agreement : RunStatus::refuted,
                        std::move(refuted.back().detail));
  return NextStep::nothing;
}

/// Rejects the open claims that contradict `truth`, and returns a failure for each.
std::vector<Attempt> Inquiries::convict(Task& task, RunView truth, bool by_votes) {
  std::vector<Attempt> refuted;
  for (NodeResult& claim : task.node_results) {
    if (!claim.is_viable() || !contradicts(claim, truth)) continue;
    claim.detail = where_it_differs(task, claim, truth);
    claim.result = summary_of(*claim.result);
    parts_.judge.convict(task.id, claim);
    refuted.push_back({claim.lease.node, claim.lease.epoch, RunStatus::refuted, claim.detail});
  }
  if (refuted.empty()) return refuted;
  edit_stretches(task, [&](Stretches& stretches) {
    stretches.verified.checks.disputes += refuted.size();
    if (by_votes) stretches.verified.checks.outvoted += refuted.size();
  });
  const auto is_wrong = [](const NodeResult& each) { return !each.is_viable(); };
  while (std::ranges::count_if(task.node_results, is_wrong) > kMaxKeptConvictions) {
    task.node_results.erase(std::ranges::find_if(task.node_results, is_wrong));
  }
  return refuted;
}

// --- Passing

/// Accepts the shortest open claim, which all others must confirm.
NextStep Inquiries::pass(TaskEntry& entry, const VerifiedRange& range) {
  const NodeResult best = best_result(*entry.record);
  if (best.outcome == RunStatus::paused) return advance_to(entry, *best.result, range);
  parts_.relay.accept_ending(entry, range);
  return NextStep::finish;
}

NextStep Inquiries::advance_to(TaskEntry& entry, const TaskResult& paused,
                               const VerifiedRange& range) {
  parts_.relay.advance(entry, paused, range);
  const Task& task = *entry.record;
  if (!is_out_of_time(task) || std::ranges::any_of(task.node_results, &NodeResult::is_viable)) {
    return NextStep::settle;
  }
  parts_.lifecycle.fail(entry, RunStatus::timeout,
                        "the program had not ended within its time limit of " +
                            std::to_string(task.spec->requirements.max_execution_time_sec) + " s");
  return NextStep::nothing;
}

}  // namespace vcp::scheduler
