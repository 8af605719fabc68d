// SPDX-License-Identifier: Apache-2.0
// Judges the results that nodes report. No result is accepted, and no node gains trust, without the
// verification that the task requires. docs/trust.md states the rules.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "replication/comparison.hpp"
#include "replication/quorum.hpp"
#include "state.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

/// A node that wastes a run of the coordinator gets a cooldown of this multiple of the run's time.
constexpr std::int64_t kCooldownPerWastedRun = 4;

bool is_undecided(const NodeResult& node_result) {
  return node_result.judgement == Judgement::open;
}

bool is_accepted_failure(const NodeResult& node_result) {
  return node_result.judgement == Judgement::accepted && node_result.outcome != RunStatus::ok;
}

bool has_accepted_failure(const Task& task) {
  return std::ranges::any_of(task.node_results, is_accepted_failure);
}

/// Returns whether a rank is decided as soon as it has a winner, without waiting for other ranks.
bool decided_by_rank(const Verification& asked) {
  return asked.mode == VerificationMode::none ||
         (asked.mode == VerificationMode::quorum && !asked.referee);
}

/// Returns whether the coordinator always reruns the task, so that no node is to blame for the run.
bool is_always_rechecked(const Verification& asked) {
  return asked.mode == VerificationMode::recheck && asked.probability >= 1;
}

/// Returns whether the witness generator's gas could explain a mismatch. The task's gas limit also
/// applies to the generator, but the generator's gas count is not reported.
bool generator_may_differ(const TaskSpec& spec, const NodeResult& node_result,
                          const CoordinatorRun& own) {
  return spec.verification.mode == VerificationMode::proof && spec.limits.gas != kNoGasLimit &&
         (node_result.outcome == RunStatus::out_of_gas || own.outcome == RunStatus::out_of_gas);
}

bool all_ranks_accepted(const Task& task) {
  std::vector<bool> accepted(task.spec->requirements.min_nodes);
  for (const NodeResult& node_result : task.node_results) {
    if (node_result.judgement == Judgement::accepted) accepted[node_result.lease.rank] = true;
  }
  return std::ranges::find(accepted, false) == accepted.end();
}

/// Returns whether a rank of a refereed quorum has used all its replicas without success.
bool replicas_exhausted(const Task& task) {
  std::vector<std::uint32_t> rejected(task.spec->requirements.min_nodes);
  for (const NodeResult& node_result : task.node_results) {
    if (!node_result.is_viable()) ++rejected[node_result.lease.rank];
  }
  return std::ranges::max(rejected) >= task.verification().max_replicas;
}

}  // namespace

std::vector<std::uint32_t> ranks_to_run(const Task& task) {
  std::vector<std::uint32_t> ranks;
  for (const NodeResult& node_result : task.node_results) {
    const std::uint32_t rank = node_result.lease.rank;
    if (!task.recheck || !is_undecided(node_result) || task.coordinator_run(rank) != nullptr)
      continue;
    if (std::ranges::find(ranks, rank) == ranks.end()) ranks.push_back(rank);
  }
  return ranks;
}

// --- Comparing results with each other

void Scheduler::State::add_result(TaskEntry& entry, const Lease& lease, const Report& report) {
  // The lease is no longer trusted if its node has returned a wrong result since it was granted.
  Lease updated = lease;
  updated.trusted =
      lease.trusted && find(lease.node)->record->valid_in_a_row >= settings.trusted_after;
  edit(entry).node_results.push_back({.lease = updated,
                                      .outcome = report.outcome,
                                      .detail = report.detail,
                                      .result = std::make_shared<const TaskResult>(report.result)});
  settle(entry, lease.rank);
}

/// Re-evaluates a rank after it has received another result.
void Scheduler::State::settle(TaskEntry& entry, std::uint32_t rank) {
  Task& task = edit(entry);
  const Tally current = tally(task, rank);
  if (current.cannot_agree) {
    for (const NodeResult& node_result : task.node_results) {
      task.failures.push_back({node_result.lease.node, node_result.lease.epoch, node_result.outcome,
                               "answered " + node_result.result->output_sha256.to_string()});
    }
    return fail_task(entry, RunStatus::no_agreement,
                     std::to_string(task.node_results.size()) + " nodes answered, but no " +
                         std::to_string(task.verification().agree) + " of them agreed");
  }
  if (!current.winner) {
    dequeue(entry);
    set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
    if (is_stalled(task)) wait_for_others(task.id);
    return enqueue(entry);
  }
  const bool fails = current.winner->outcome != RunStatus::ok && !current.contested;
  if (decided_by_rank(task.verification())) judge(entry, *current.winner);
  end_leases(entry, rank);
  if (fails || all_ranks_have_results(task)) return conclude(entry);
  if (task.leases.empty()) set_status(entry, TaskStatus::pending);
}

/// Accepts `winner` and all results that match it, and rejects the rank's other results.
void Scheduler::State::judge(TaskEntry& entry, const NodeResult& winner) {
  Task& task = edit(entry);
  const bool compared = task.verification().mode == VerificationMode::quorum;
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
      if (compared && votes == 1) ++counts.trust.accepted_adaptively;
      accept(node_result, compared && votes > 1);
    } else {
      reject(node_result, !engines_may_differ(node_result, model, task.spec->limits.gas));
    }
  }
  // With a referee, votes never decide that a node was wrong.
  if (compared && votes > 1 && !task.verification().referee) expect_late(task, model);
}

/// Accepts a result. Engine-dependent outcomes earn no trust, because faking them is not penalized.
void Scheduler::State::accept(NodeResult& node_result, bool confirmed) {
  node_result.judgement = Judgement::accepted;
  note_counted(node_result.lease.node, confirmed && !depends_on_engine(node_result.outcome));
}

void Scheduler::State::reject(NodeResult& node_result, bool is_wrong) {
  node_result.judgement = is_wrong ? Judgement::disputed : Judgement::inconclusive;
  if (is_wrong) note_dispute(node_result.lease.node);
}

// --- Checks by the coordinator

/// Returns whether any result comes from a node that was disputed and has not been confirmed since.
/// The task's `automatic` plan may predate the dispute.
bool Scheduler::State::has_suspect_node(const Task& task) {
  return std::ranges::any_of(task.node_results, [this](const NodeResult& node_result) {
    const NodeEntry* const node = find(node_result.lease.node);
    return node != nullptr && node->record->disputed > 0 && node->record->valid_in_a_row == 0;
  });
}

/// Accepts the open results of a task that the coordinator is not going to check.
void Scheduler::State::accept_open_results(TaskEntry& entry) {
  Task& task = edit(entry);
  if (!task.verification().referee) {
    for (NodeResult& node_result : task.node_results) {
      if (is_undecided(node_result)) accept(node_result, false);
    }
    return;
  }
  for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
    if (const NodeResult* const winner = tally(task, rank).winner) judge(entry, *winner);
  }
}

/// Returns whether the coordinator must run the task itself to check the open results.
bool Scheduler::State::needs_coordinator_run(const Task& task) {
  const Verification& asked = task.verification();
  const auto any_open = [&task](auto has) {
    return std::ranges::any_of(task.node_results, [&](const NodeResult& node_result) {
      return is_undecided(node_result) && has(node_result.outcome);
    });
  };
  const bool all_viable = std::ranges::all_of(task.node_results, &NodeResult::is_viable);
  switch (asked.mode) {
    case VerificationMode::quorum:
      return asked.referee && (!all_viable || !contested_ranks(task).empty());
    case VerificationMode::proof:  // A failure cannot be proved.
      return any_open([](RunStatus outcome) { return outcome != RunStatus::ok; });
    case VerificationMode::recheck:
      // Always recheck after a rejection: another node could return the same wrong result. Also
      // recheck engine-dependent outcomes, which spot checks cannot deter as they carry no penalty.
      return !all_viable || (task.plan && has_suspect_node(task)) ||
             (asked.probability > 0 && any_open(depends_on_engine)) ||
             random.uniform() < asked.probability;
    default:
      return false;
  }
}

/// Starts verification or ends the task, once every rank has a result or one rank has failed.
void Scheduler::State::conclude(TaskEntry& entry) {
  Task& task = edit(entry);
  if (has_accepted_failure(task)) return finish(entry);
  task.recheck = needs_coordinator_run(task);
  if (!task.recheck && task.verification().mode != VerificationMode::proof) {
    accept_open_results(entry);
    if (has_accepted_failure(task) || task.spec->requirements.min_nodes == 1) return finish(entry);
  }
  dequeue(entry);
  end_leases(entry);
  // The task is pending if it was waiting for another replica when the deciding result arrived.
  if (task.status == TaskStatus::pending) set_status(entry, TaskStatus::running);
  set_status(entry, TaskStatus::verifying);
  to_verify.push_back(task.id);
}

/// Judges a result against the coordinator's run of its rank. Returns a failure on rejection.
std::optional<Attempt> Scheduler::State::compare(Task& task, NodeResult& node_result,
                                                 const CoordinatorRun& own, bool same_engine) {
  std::optional<std::string> differs = difference(node_result, own);
  const std::uint64_t gas = own.result->gas_used;
  // Gas is not comparable after an engine-dependent outcome, or between a proof and a plain run.
  const bool other_gas = node_result.result->gas_used != gas && !depends_on_engine(own.outcome) &&
                         task.verification().mode != VerificationMode::proof;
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
                        !generator_may_differ(*task.spec, node_result, own);
  reject(node_result, is_wrong);
  if (is_wrong)
    return Attempt{node_result.lease.node, node_result.lease.epoch, RunStatus::refuted, *differs};
  return Attempt{
      node_result.lease.node, node_result.lease.epoch, RunStatus::no_agreement,
      "on the coordinator, " + *differs + "; engines reach this limit at different points"};
}

/// Gives a node a cooldown in proportion to the time that its result just cost the coordinator.
void Scheduler::State::charge_for_run(const Task& task, const NodeResult& node_result,
                                      const Verdict& verdict) {
  if (is_always_rechecked(task.verification())) return;
  Duration wasted = verdict.wasted_time;
  for (const CoordinatorRun& run : verdict.runs) {
    wasted += Duration(static_cast<Duration::rep>(run.result->execution_time_ms));
  }
  extend_cooldown(node_result.lease.node, wasted * kCooldownPerWastedRun);
}

/// Judges all open results against the coordinator's runs. Returns a failure for each rejection.
std::vector<Attempt> Scheduler::State::compare_with_coordinator_runs(Task& task,
                                                                     const Verdict& verdict) {
  std::vector<CoordinatorRun> runs = *task.coordinator_runs;
  runs.insert(runs.end(), verdict.runs.begin(), verdict.runs.end());
  task.coordinator_runs = std::move(runs);
  if (!verdict.runs.empty()) ++counts.trust.rechecked;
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

/// Judges the open result of a task that requires a proof. Returns a failure if it is rejected.
std::vector<Attempt> Scheduler::State::apply_proof_check(Task& task, const Verdict& verdict) {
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

/// Retries the task on other nodes after all results of a rank were rejected. Fails the task if it
/// has no retries or replicas left.
void Scheduler::State::retry_elsewhere(TaskEntry& entry, const std::vector<Attempt>& rejected) {
  Task& task = edit(entry);
  VCP_CHECK(!rejected.empty());
  task.failures.insert(task.failures.end(), rejected.begin(), rejected.end());
  const Attempt& last = rejected.back();
  if (task.verification().referee ? replicas_exhausted(task) : retries_exhausted(task)) {
    return fail_task(entry, task.verification().referee ? RunStatus::no_agreement : last.outcome,
                     last.detail);
  }
  requeue(entry, back_off(task));
}

void Scheduler::verified(Time now, const TaskId& id, const Verdict& verdict) {
  State& state = *state_;
  state.set_time(now);
  TaskEntry* entry = state.find(id);
  if (!entry || entry->record->status != TaskStatus::verifying) return;
  const bool proved = entry->record->verification().mode == VerificationMode::proof;
  if (!verdict.undecided.empty()) {
    for (const NodeResult& node_result : entry->record->node_results) {
      if (!is_undecided(node_result) || node_result.outcome == RunStatus::ok) continue;
      state.charge_for_run(*entry->record, node_result, verdict);
    }
  }
  // Another node can still supply a proof, but all other checks depend on the coordinator's run.
  if (!verdict.undecided.empty() && !proved) {
    return state.fail_task(*entry, RunStatus::no_agreement, verdict.undecided);
  }
  Task& task = state.edit(*entry);
  const bool ran = std::exchange(task.recheck, false) && verdict.undecided.empty();
  std::vector<Attempt> rejected;
  if (ran) {
    rejected = state.compare_with_coordinator_runs(task, verdict);
  } else if (proved) {
    rejected = state.apply_proof_check(task, verdict);
  }
  const bool failed = has_accepted_failure(task);
  if (!failed && !all_ranks_accepted(task)) return state.retry_elsewhere(*entry, rejected);
  if (ran) task.rechecked = true;
  task.assembled = verdict.assembled;
  // A gang's outputs are combined in a second step, now that the accepted results are known.
  if (!failed && ran && task.spec->requirements.min_nodes > 1) {
    return state.to_verify.push_back(task.id);
  }
  state.finish(*entry);
}

/// Ends the task according to its accepted results. If it completed, earlier timeouts count against
/// their nodes, because the time limit has turned out to be sufficient.
void Scheduler::State::finish(TaskEntry& entry) {
  Task& task = edit(entry);
  const auto failed = std::ranges::find_if(task.node_results, is_accepted_failure);
  if (failed == task.node_results.end()) {
    for (const Attempt& attempt : task.failures) {
      if (attempt.outcome == RunStatus::timeout) note_failure(attempt.node);
    }
    if (task.wants_next()) unfinished.push_back(task.id);
    if (task.rechecked) task.coordinator_runs = {};  // They duplicate the accepted results.
    return end_task(entry, TaskStatus::completed);
  }
  const NodeResult cause = *failed;
  if (task.spec->requirements.min_nodes > 1) keep_log(task, *cause.result);
  task.failures.push_back({cause.lease.node, cause.lease.epoch, cause.outcome, cause.detail});
  fail_task(entry, cause.outcome, cause.detail);
}

}  // namespace vcp::scheduler
