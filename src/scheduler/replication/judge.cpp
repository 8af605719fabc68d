// SPDX-License-Identifier: Apache-2.0
#include "judge.hpp"

#include <algorithm>
#include <string>

#include "comparison.hpp"
#include "quorum.hpp"
#include "records/tasks.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

/// A node that wastes a run of the coordinator gets a cooldown of this multiple of the run's time.
constexpr std::int64_t kCooldownPerWastedRun = 4;

/// The most runs tracked at a time. Late results of any further runs are ignored.
constexpr std::size_t kMaxLateRuns = 100'000;

bool needs_proof(const Task& task) {
  return replication_of(task).check == Replication::Check::proof;
}

/// Returns whether the witness generator's gas could explain a mismatch. The task's gas limit also
/// applies to the generator, but the generator's gas count is not reported.
bool generator_may_differ(const Task& task, const NodeResult& node_result,
                          const CoordinatorRun& own) {
  return needs_proof(task) && task.spec->limits.gas != kNoGasLimit &&
         (node_result.outcome == RunStatus::out_of_gas || own.outcome == RunStatus::out_of_gas);
}

}  // namespace

// --- Comparing results with each other

void Judge::decide_rank(Task& task, const NodeResult& winner) {
  const Replication policy = replication_of(task);
  const bool compared = policy.votes();
  const std::uint32_t rank = winner.lease.rank;
  // Gas counts are self-reported. Using the highest count blames the fewest other nodes.
  NodeResult model = winner;
  std::uint32_t votes = 0;
  for (const NodeResult& each : task.node_results) {
    if (each.lease.rank != rank || !same(each, model)) continue;
    ++votes;
    if (each.result->gas_used > model.result->gas_used) model = each;
  }
  for (NodeResult& node_result : task.node_results) {
    if (node_result.lease.rank != rank || !is_undecided(node_result)) continue;
    if (!compared || same(node_result, model)) {
      if (compared && votes == 1) ++counts_.accepted_adaptively;
      accept(node_result, compared && votes > 1);
    } else {
      reject(node_result, !engines_may_differ(node_result, model, task.spec->limits.gas));
    }
  }
  // With a referee, votes never decide that a node was wrong.
  if (compared && votes > 1 && !policy.has_referee()) expect_late(task, model);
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

/// Accepts a result. Engine-dependent outcomes earn no trust, because faking them is not penalized.
void Judge::accept(NodeResult& node_result, bool confirmed) {
  node_result.judgement = Judgement::accepted;
  const bool earns_trust = confirmed && !depends_on_engine(node_result.outcome);
  if (earns_trust) ++counts_.confirmed;
  nodes_.note_accepted(node_result.lease.node, earns_trust);
}

void Judge::reject(NodeResult& node_result, bool is_wrong) {
  node_result.judgement = is_wrong ? Judgement::disputed : Judgement::inconclusive;
  if (!is_wrong) return;
  ++counts_.disputed;
  nodes_.note_dispute(node_result.lease.node);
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
    const bool same_engine = std::ranges::find(verdict.same_engine, node_result.lease.epoch) !=
                             verdict.same_engine.end();
    auto why = compare(task, node_result, *own, same_engine);
    if (!why) continue;
    rejected.push_back(std::move(*why));
    if (!depends_on_engine(own->outcome)) charge_for_run(task, node_result, verdict);
  }
  return rejected;
}

/// Judges a result against the coordinator's run of its rank. Returns a failure on rejection.
std::optional<Attempt> Judge::compare(Task& task, NodeResult& node_result,
                                      const CoordinatorRun& own, bool same_engine) {
  std::optional<std::string> differs = difference(node_result, own);
  const std::uint64_t gas = own.result->gas_used;
  // Gas is not comparable after an engine-dependent outcome, or between a proof and a plain run.
  const bool other_gas =
      node_result.result->gas_used != gas && !depends_on_engine(own.outcome) && !needs_proof(task);
  if (!differs && other_gas && same_engine) {
    differs = "it used " + std::to_string(gas) + " gas, not " +
              std::to_string(node_result.result->gas_used);
  }
  if (!differs) {
    // A count that cannot be checked is replaced, so declaring another engine gains nothing.
    if (other_gas) {
      auto result = std::make_shared<TaskResult>(*node_result.result);
      result->gas_used = gas;
      node_result.result = std::move(result);
      task.recounted = true;
    }
    accept(node_result, !other_gas);
    return std::nullopt;
  }
  const bool is_wrong = !engines_may_differ(node_result, own, task.spec->limits.gas) &&
                        !generator_may_differ(task, node_result, own);
  reject(node_result, is_wrong);
  if (is_wrong)
    return Attempt{node_result.lease.node, node_result.lease.epoch, RunStatus::refuted, *differs};
  return Attempt{
      node_result.lease.node, node_result.lease.epoch, RunStatus::no_agreement,
      "on the coordinator, " + *differs + "; engines reach this limit at different points"};
}

std::vector<Attempt> Judge::apply_proof_check(Task& task, const Verdict& verdict) {
  std::vector<Attempt> rejected;
  for (NodeResult& node_result : task.node_results) {
    if (!is_undecided(node_result)) continue;
    const Lease& lease = node_result.lease;
    const auto refusal = std::ranges::find(verdict.refused, lease.epoch, &Verdict::Refusal::epoch);
    if (refusal != verdict.refused.end()) {
      reject(node_result, true);
      rejected.push_back({lease.node, lease.epoch, refusal->reason, refusal->detail});
    } else if (!verdict.undecided.empty()) {
      reject(node_result, false);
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
    if (is_undecided(node_result) && node_result.outcome != RunStatus::ok) {
      charge_for_run(task, node_result, verdict);
    }
  }
}

/// Gives a node a cooldown in proportion to the time that its result just cost the coordinator.
void Judge::charge_for_run(const Task& task, const NodeResult& node_result,
                           const Verdict& verdict) {
  if (replication_of(task).recheck_probability >= 1) return;  // The run was due in any case.
  Duration wasted = verdict.wasted_time;
  for (const CoordinatorRun& run : verdict.runs) {
    wasted += Duration(static_cast<Duration::rep>(run.result->execution_time_ms));
  }
  nodes_.extend_cooldown(node_result.lease.node, wasted * kCooldownPerWastedRun);
}

// --- Late results

/// Remembers the agreed result, so that late results from lost leases can be compared with it.
void Judge::expect_late(const Task& task, const NodeResult& winner) {
  if (replication_of(task).is_gang()) return;  // Attempts do not record their rank.
  const auto model = std::make_shared<const NodeResult>(winner);
  const Time until = clock_.now() + time_limit(*task.spec) + settings_.lease_ttl;
  for (const Attempt& lost : task.failures) {
    const bool has_result = std::ranges::any_of(
        task.node_results,
        [&](const NodeResult& node_result) { return node_result.lease.node == lost.node; });
    if (lost.outcome != RunStatus::node_lost || has_result) continue;
    if (late_runs_.size() >= kMaxLateRuns) return;
    LateRunKey key{task.id, lost.node};
    late_runs_.insert_or_assign(key, LateRun{.epoch = lost.epoch,
                                             .winner = model,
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
  NodeResult late{.lease = {.node = report.node, .epoch = report.epoch, .granted_at = {}},
                  .outcome = report.outcome,
                  .detail = {},
                  .result = std::make_shared<const TaskResult>(report.result)};
  const NodeResult& winner = *run->second.winner;
  if (same(late, winner)) {
    accept(late, true);
  } else {
    reject(late, !engines_may_differ(late, winner, run->second.gas_limit));
  }
  late_run_ends_.drop(run->second.until, run->first);
  late_runs_.erase(run);
}

void Judge::advance() {
  while (const auto key = late_run_ends_.take_due(clock_.now())) late_runs_.erase(*key);
}

}  // namespace vcp::scheduler
