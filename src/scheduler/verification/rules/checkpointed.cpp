// SPDX-License-Identifier: Apache-2.0
#include "checkpointed.hpp"

#include <algorithm>
#include <utility>

#include "quorum.hpp"
#include "stretches/logs.hpp"
#include "stretches/progress.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler::checkpointed {
namespace {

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
  return run.outcome == RunStatus::paused && has_end_state(run.result);
}

}  // namespace

NextStep after_claims(const Task& task) {
  const Replication policy = replication_of(task);
  if (!policy.is_verified()) return step::AcceptMajority{};
  const std::vector<NodeResult> claims = open_claims(task);
  const NodeResult& best = best_result(task);
  const auto is_vote = [&](const NodeResult& claim) {
    return !claim.on_probation && (policy.has_referee() || confirms(claim, best));
  };
  const bool has_quorum =
      policy.votes() &&
      std::cmp_greater_equal(std::ranges::count_if(claims, is_vote), policy.replicas);
  if (has_quorum && !policy.has_referee()) return step::AcceptMajority{};
  if (!all_confirm(task, best)) {
    // The intervals on which the claims agree have passed only if the claims make a quorum.
    const std::size_t agreed = agreed_checkpoints(claims);
    return rerun_intervals(task, RerunPurpose::dispute, has_quorum ? agreed : 0, agreed + 1);
  }
  if (!policy.votes()) return step::DrawRecheck{};
  if (!has_quorum) return rerun_intervals(task, RerunPurpose::dispute, 0, intervals_of(best));
  return step::DrawAudit{};
}

NextStep rerun_intervals(const Task& task, RerunPurpose purpose, std::size_t begin,
                         std::size_t end) {
  const std::span<const Checkpoint> claimed = checkpoints_of(best_result(task));
  VCP_CHECK(begin < end && end <= claimed.size() + 1);
  const std::span<const Checkpoint> skipped = claimed.first(begin);
  // The end does not come from the claims, which may have put their next checkpoint anywhere.
  const std::uint64_t last_begins_at =
      end > 1 ? claimed[end - 2].gas : task.stretches->verified.gas();
  return step::OpenRerun{
      {.purpose = purpose,
       .first = begin,
       .skipped = {skipped.begin(), skipped.end()},
       .until_gas = next_multiple(last_begins_at, task.spec->checkpoint_interval())}};
}

NextStep after_verdict(const Task& task, const Verdict& verdict) {
  const StretchRerun& rerun = rerun_of(task);
  if (verdict.undecided.empty()) {
    VCP_CHECK(!verdict.runs.empty());
    return step::JudgeClaims{verdict, from_verified_state(rerun, verdict.runs.front())};
  }
  // A state from a node may have been forged so that nobody can run it.
  if (rerun.first > 0) return step::RerunFromVerifiedState{};
  if (rerun.purpose == RerunPurpose::audit) return accept(task, {.vouchers = open_claims(task)});
  if (verdict.is_state_lost) return step::ReplaceLostState{};
  return step::FailUnchecked{verdict};
}

bool has_stopped_early(const Task& task, const CoordinatorRun& truth) {
  const std::span<const Checkpoint> passed = checkpoints_of(truth);
  return truth.outcome == RunStatus::paused &&
         (passed.empty() || passed.back().gas < rerun_of(task).until_gas);
}

NextStep after_early_stop(const Task& task, const CoordinatorRun& truth) {
  if (has_state(truth) && checkpoints_of(truth).size() > rerun_of(task).skipped.size()) {
    return step::RerunFrom{truth.result};
  }
  Verdict verdict;
  verdict.undecided = "the coordinator's run ended before it had checked the result";
  return after_verdict(task, verdict);
}

NextStep after_rerun(const Task& task, const CoordinatorRun& truth, VerifiedRange range,
                     std::vector<Attempt> refuted) {
  if (refuted.empty()) return accept(task, std::move(range));
  const bool has_others = has_open_claims(task);
  const bool began_at_verified_state = range.rerun_begin == 0;
  if (began_at_verified_state) range.vouchers = open_claims(task);
  if (has_others && truth.outcome != RunStatus::paused) return accept(task, std::move(range));
  // Work for which only the convicted nodes have vouched is given up.
  const bool rolls_back = !has_others && task.stretches->rollback_point;
  if (!rolls_back && has_state(truth) && (has_others || began_at_verified_state)) {
    return step::Advance{
        .paused = truth.result, .range = std::move(range), .refuted = std::move(refuted)};
  }
  return step::RepeatStretch{std::move(refuted), rolls_back};
}

bool has_work_of_sound_nodes(const Task& task) {
  CheckRecord refuted;
  for (const NodeId& node : second_chances(task)) refuted.note_node(node, "");
  return !refuted.nodes.empty() &&
         !std::ranges::includes(refuted.nodes, task.stretches->verified.checks.nodes);
}

NextStep after_convictions(const Task& task, bool retries_exhausted) {
  VCP_CHECK(!task.failures.empty());
  const Replication policy = replication_of(task);
  const auto refutations = std::ranges::count(task.failures, RunStatus::refuted, &Attempt::outcome);
  const bool gives_up =
      policy.votes() ? std::cmp_greater_equal(refutations, policy.max_replicas) : retries_exhausted;
  if (has_open_claims(task) || !gives_up) return step::CountVotes{};
  return step::Fail{.reason = policy.votes() ? RunStatus::no_agreement : RunStatus::refuted,
                    .detail = task.failures.back().detail};
}

NextStep accept(const Task& task, VerifiedRange range) {
  const NodeResult& best = best_result(task);
  VCP_CHECK(all_confirm(task, best));
  if (best.outcome == RunStatus::paused) {
    return step::Advance{best.result, std::move(range), best.detail};
  }
  return step::AcceptEnding{std::move(range)};
}

NextStep after_advance(const Task& task, const std::string& timeout_hint) {
  if (!is_out_of_time(task) || has_open_claims(task)) return step::CountVotes{};
  return step::Fail{.reason = RunStatus::timeout,
                    .detail = "the program had not ended within its time limit of " +
                              std::to_string(task.spec->requirements.max_execution_time_sec) +
                              (timeout_hint.empty() ? " s" : " s; ") + timeout_hint};
}

}  // namespace vcp::scheduler::checkpointed
