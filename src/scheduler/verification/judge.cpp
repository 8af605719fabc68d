// SPDX-License-Identifier: Apache-2.0
#include "judge.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "records/tasks.hpp"
#include "rules/claims.hpp"
#include "rules/quorum.hpp"
#include "stretches/progress.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

/// A node that wastes a run of the coordinator gets a cooldown of this multiple of the run's time.
constexpr std::int64_t kCooldownPerWastedRun = 4;

/// The most runs tracked at a time. Late results of any further runs are ignored.
constexpr std::size_t kMaxLateRuns = 100'000;

/// The most wrong results that a task keeps. The nodes of earlier ones are still on probation.
constexpr std::ptrdiff_t kMaxKeptConvictions = 32;

bool needs_proof(const Task& task) {
  return replication_of(task).check == Replication::Check::proof;
}

/// Returns the fault of a result that differs from the coordinator's run.
Fault fault_against(const Task& task, const NodeResult& node_result, const CoordinatorRun& own) {
  // The task's gas limit also applies to a witness generator, whose count is not reported.
  const bool generator_may_differ =
      needs_proof(task) && task.spec->limits.gas != kNoGasLimit &&
      !same_rules(node_result.rules, own.rules) &&
      (node_result.outcome == RunStatus::out_of_gas || own.outcome == RunStatus::out_of_gas);
  if (generator_may_differ) return Fault::none;
  return fault_between(node_result, own, task.spec->limits.gas);
}

/// Returns the fault of an outvoted result. The mildest comparison decides, because any one voter
/// may have lied about its gas or its rules in order to get an honest node blamed.
Fault fault_against(std::span<const NodeResult> voters, const NodeResult& outvoted,
                    std::uint64_t gas_limit) {
  Fault mildest = Fault::wrong;
  for (const NodeResult& voter : voters) {
    mildest = std::min(mildest, fault_between(outvoted, voter, gas_limit));
  }
  return mildest;
}

/// Returns the voter whose result becomes the task's: the one with the most common gas count,
/// preferably under the current rules, and otherwise the first.
const NodeResult& representative(std::span<const NodeResult> voters) {
  VCP_CHECK(!voters.empty());
  const auto gas = [](const NodeResult& voter) { return voter.result->gas_used; };
  return *std::ranges::max_element(voters, {}, [&](const NodeResult& voter) {
    return std::pair(std::ranges::count(voters, gas(voter), gas), voter.rules == kCurrentRules);
  });
}

/// Returns whether `gas` is the count that the task takes, and at least `least` voters have it.
bool is_chosen_gas(std::span<const NodeResult> voters, std::uint64_t gas, std::ptrdiff_t least) {
  const auto has_it = [gas](const NodeResult& voter) { return voter.result->gas_used == gas; };
  return has_it(representative(voters)) && std::ranges::count_if(voters, has_it) >= least;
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

// --- Comparing results with each other

void Judge::decide_rank(Task& task, const NodeResult& winner) {
  const Replication policy = replication_of(task);
  const auto is_open = [rank = winner.lease.rank](const NodeResult& node_result) {
    return node_result.lease.rank == rank && !node_result.lease.spare && is_undecided(node_result);
  };
  if (!policy.votes()) {
    for (NodeResult& node_result : task.node_results) {
      if (is_open(node_result)) accept(node_result, false);
    }
    return;
  }
  std::vector<NodeResult> voters;
  for (const NodeResult& each : task.node_results) {
    if (votes_for(task, each, winner)) voters.push_back(each);
  }
  const Epoch chosen = representative(voters).lease.epoch;
  const bool confirmed = voters.size() > 1;
  for (NodeResult& node_result : task.node_results) {
    if (!is_open(node_result)) continue;
    if (std::ranges::find(voters, node_result.lease, &NodeResult::lease) == voters.end()) {
      reject(task.id, node_result, fault_against(voters, node_result, task.spec->limits.gas));
      continue;
    }
    if (!confirmed) ++counts_.accepted_adaptively;
    node_result.only_confirms = node_result.lease.epoch != chosen;
    accept(node_result, is_chosen_gas(voters, node_result.result->gas_used, 2));
  }
  // With a referee, votes never decide that a node was wrong.
  if (confirmed && !policy.has_referee()) expect_late(task, voters);
}

void Judge::decide_spare_copies(Task& task) {
  std::vector<NodeResult> voters;
  for (const NodeResult& each : task.node_results) {
    if (each.judgement == Judgement::accepted) voters.push_back(each);
  }
  for (NodeResult& copy : task.node_results) {
    if (!is_undecided(copy) || !identical(copy, *task.accepted(0))) continue;
    copy.only_confirms = true;
    accept(copy, replication_of(task).votes());
    voters.push_back(copy);
  }
  for (NodeResult& copy : task.node_results) {
    if (!is_undecided(copy)) continue;
    // One word against another shows nobody to be wrong.
    const bool is_outvoted = voters.size() > 1;
    reject(task.id, copy,
           is_outvoted ? fault_against(voters, copy, task.spec->limits.gas) : Fault::none);
  }
}

void Judge::accept_open_results(Task& task) {
  const Replication policy = replication_of(task);
  if (!policy.has_referee()) {
    for (NodeResult& node_result : task.node_results) {
      if (is_undecided(node_result)) accept(node_result, false);
    }
    return;
  }
  for (std::uint32_t rank = 0; rank < policy.ranks; ++rank) {
    if (const NodeResult* const winner = tally(task, rank).winner) decide_rank(task, *winner);
  }
}

void Judge::accept_ending(Task& task, bool confirmed) {
  bool is_first = true;
  for (NodeResult& node_result : task.node_results) {
    if (!is_undecided(node_result)) continue;
    node_result.only_confirms = !std::exchange(is_first, false);
    accept(node_result, confirmed);
  }
}

void Judge::credit_stretch(const Task& task, RunView truth) {
  // A node could turn a sample into a whole rerun by withholding the state that it was asked for.
  if (const StretchRerun& rerun = rerun_of(task); rerun.first > 0 || !rerun.asked.empty()) return;
  for (const NodeResult& claim : open_claims(task)) {
    // It could also multiply its claims by pausing early.
    const bool ends_stretch = claim.outcome == RunStatus::paused &&
                              checkpoints_of(claim).back().gas >= task.stretches->until_gas;
    if (ends_stretch && confirms(truth, claim)) nodes_.note_confirmed_stretch(claim.lease);
  }
}

/// Accepts a result. Engine-dependent outcomes earn no trust, because faking them is not penalized.
void Judge::accept(NodeResult& node_result, bool confirmed) {
  node_result.judgement = Judgement::accepted;
  const bool earns_trust = confirmed && !depends_on_engine(node_result.outcome, node_result.rules);
  if (earns_trust) ++counts_.confirmed;
  nodes_.note_accepted(node_result.lease, earns_trust);
}

void Judge::reject(const TaskId& task, NodeResult& node_result, Fault fault) {
  node_result.judgement = fault == Fault::wrong ? Judgement::disputed : Judgement::inconclusive;
  if (fault == Fault::none) return;
  if (fault == Fault::wrong) ++counts_.disputed;
  nodes_.note_offence(
      node_result.lease,
      {.node = node_result.lease.node, .task = task, .is_doubt = fault == Fault::doubt});
}

std::vector<Attempt> Judge::convict(Task& task, RunView truth, bool by_votes) {
  std::vector<Attempt> refuted;
  for (NodeResult& claim : task.node_results) {
    if (!claim.is_viable() || !contradicts(claim, truth)) continue;
    claim.detail = where_it_differs(task, claim, truth);
    claim.result = summary_of(*claim.result);
    reject(task.id, claim, Fault::wrong);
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

// --- Checks by the coordinator

std::vector<Attempt> Judge::compare_with_coordinator_runs(Task& task, const Verdict& verdict) {
  std::vector<CoordinatorRun> runs = *task.coordinator_runs;
  runs.insert(runs.end(), verdict.runs.begin(), verdict.runs.end());
  task.coordinator_runs = std::move(runs);
  if (!verdict.runs.empty()) ++counts_.rechecked;
  std::vector<Attempt> rejected;
  for (NodeResult& node_result : task.node_results) {
    if (!is_undecided(node_result)) continue;
    const CoordinatorRun* const own = task.coordinator_run(node_result.lease.rank);
    VCP_CHECK(own != nullptr);
    auto why = compare(task, node_result, *own);
    if (!why) continue;
    rejected.push_back(std::move(*why));
    charge_for_run(task, node_result.lease.node, verdict);
  }
  return rejected;
}

/// Judges a result against the coordinator's run of its rank. Returns a failure on rejection.
std::optional<Attempt> Judge::compare(Task& task, NodeResult& node_result,
                                      const CoordinatorRun& own) {
  std::optional<std::string> differs = difference(node_result, own);
  const std::uint64_t gas = own.result->gas_used;
  // The coordinator's run may stop short of the proof, and a private call reports no gas.
  const bool other_gas = node_result.result->gas_used != gas && !needs_proof(task);
  if (!differs && other_gas && gas_conflicts(node_result, own)) {
    differs = "it used " + std::to_string(gas) + " gas, not " +
              std::to_string(node_result.result->gas_used);
  }
  if (!differs) {
    // A count that cannot be checked is replaced, so declaring other rules gains nothing.
    if (other_gas) {
      auto result = std::make_shared<TaskResult>(*node_result.result);
      result->gas_used = gas;
      node_result.result = std::move(result);
      task.checks.take_gas_from_rerun();
    }
    accept(node_result, !other_gas);
    return std::nullopt;
  }
  const Fault fault = fault_against(task, node_result, own);
  reject(task.id, node_result, fault);
  const Lease& lease = node_result.lease;
  if (fault == Fault::wrong) return Attempt{lease.node, lease.epoch, RunStatus::refuted, *differs};
  return Attempt{lease.node, lease.epoch, RunStatus::no_agreement,
                 "on the coordinator, " + *differs +
                     "; the node's sandbox follows other rules, so run the same release on both"};
}

std::vector<Attempt> Judge::apply_proof_check(Task& task, const Verdict& verdict) {
  if (!verdict.undecided.empty()) charge_for_undecided(task, verdict);
  std::vector<Attempt> rejected;
  for (NodeResult& node_result : task.node_results) {
    if (!is_undecided(node_result)) continue;
    const Lease& lease = node_result.lease;
    const auto refusal = std::ranges::find(verdict.refused, lease.epoch, &Verdict::Refusal::epoch);
    if (refusal != verdict.refused.end()) {
      reject(task.id, node_result, Fault::wrong);
      rejected.push_back({lease.node, lease.epoch, refusal->reason, refusal->detail});
    } else if (!verdict.undecided.empty()) {
      reject(task.id, node_result, Fault::none);
      rejected.push_back({lease.node, lease.epoch, RunStatus::no_agreement,
                          "the node reported " + std::string(to_string(node_result.outcome)) +
                              " (" + node_result.detail + "), and " + verdict.undecided});
    } else {
      accept(node_result, true);
    }
  }
  return rejected;
}

void Judge::charge_for_undecided(const Task& task, const Verdict& verdict) {
  for (const NodeResult& node_result : task.node_results) {
    if (is_undecided(node_result) && node_result.outcome != RunStatus::ok &&
        node_result.outcome != RunStatus::paused) {
      charge_for_run(task, node_result.lease.node, verdict);
    }
  }
}

void Judge::charge_for_run(const Task& task, const NodeId& node, const Verdict& verdict) {
  if (replication_of(task).recheck_probability >= 1) return;  // The run was due in any case.
  Duration wasted = verdict.wasted_time;
  for (const CoordinatorRun& run : verdict.runs) {
    wasted += Duration(static_cast<Duration::rep>(run.result->execution_time_ms));
  }
  nodes_.extend_cooldown(node, wasted * kCooldownPerWastedRun);
}

// --- Late results

/// Remembers the agreed result, so that late results from lost leases can be compared with it.
void Judge::expect_late(const Task& task, const std::vector<NodeResult>& voters) {
  if (replication_of(task).is_gang()) return;  // Attempts do not record their rank.
  const Time until = clock_.now() + time_limit(task) + settings_.lease_ttl;
  for (const Attempt& lost : task.failures) {
    const bool has_result = std::ranges::any_of(
        task.node_results,
        [&](const NodeResult& node_result) { return node_result.lease.node == lost.node; });
    if (lost.outcome != RunStatus::node_lost || has_result) continue;
    if (late_runs_.size() >= kMaxLateRuns) return;
    LateRunKey key{task.id, lost.node};
    late_runs_.insert_or_assign(key, LateRun{.epoch = lost.epoch,
                                             .voters = voters,
                                             .gas_limit = task.spec->limits.gas,
                                             .until = until});
    late_run_ends_.set(until, std::move(key));
  }
}

void Judge::judge_late(const Report& report) {
  const auto run = late_runs_.find({report.task, report.node});
  if (run == late_runs_.end() || run->second.epoch != report.epoch ||
      !is_deterministic(report.outcome)) {
    return;
  }
  const Node* const node = nodes_.find_record(report.node);
  NodeResult late{.lease = {.node = report.node, .epoch = report.epoch, .granted_at = {}},
                  .outcome = report.outcome,
                  .detail = {},
                  .result = std::make_shared<const TaskResult>(report.result),
                  .rules = node != nullptr ? rules_of(node->registration.engine) : Rules{}};
  const std::vector<NodeResult>& voters = run->second.voters;
  const Fault fault = fault_against(voters, late, run->second.gas_limit);
  if (fault == Fault::none && same(late, voters.front())) {
    accept(late, is_chosen_gas(voters, late.result->gas_used, 1));
  } else {
    reject(report.task, late, fault);
  }
  late_run_ends_.drop(run->second.until, run->first);
  late_runs_.erase(run);
}

void Judge::advance() {
  while (const auto key = late_run_ends_.take_due(clock_.now())) late_runs_.erase(*key);
}

}  // namespace vcp::scheduler
