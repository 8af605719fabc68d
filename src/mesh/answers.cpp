// SPDX-License-Identifier: Apache-2.0
// Judges the results that nodes report. No result is accepted, and no node gains trust, without the
// verification that the task requires. docs/trust.md states the rules.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "comparison.hpp"
#include "quorum.hpp"
#include "state.hpp"
#include "vcp/base/check.hpp"

namespace vcp::mesh {
namespace {

/// A node that wastes a run of the coordinator gets a cooldown of this multiple of the run's time.
constexpr std::int64_t kRestPerWastedRun = 4;

bool is_undecided(const Answer& answer) { return answer.judgement == Judgement::open; }

bool failed_for_good(const Answer& answer) {
  return answer.judgement == Judgement::accepted && answer.outcome != Outcome::ok;
}

bool has_failed_for_good(const Task& task) {
  return std::ranges::any_of(task.answers, failed_for_good);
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
bool generator_may_differ(const TaskSpec& spec, const Answer& answer, const OwnRun& own) {
  return spec.verification.mode == VerificationMode::proof && spec.limits.gas != kNoGasLimit &&
         (answer.outcome == Outcome::out_of_gas || own.outcome == Outcome::out_of_gas);
}

bool all_ranks_accepted(const Task& task) {
  std::vector<bool> accepted(task.spec->requirements.min_nodes);
  for (const Answer& answer : task.answers) {
    if (answer.judgement == Judgement::accepted) accepted[answer.lease.rank] = true;
  }
  return std::ranges::find(accepted, false) == accepted.end();
}

/// Returns whether a rank of a refereed quorum has used all its replicas without success.
bool replicas_spent(const Task& task) {
  std::vector<std::uint32_t> fallen(task.spec->requirements.min_nodes);
  for (const Answer& answer : task.answers) {
    if (!answer.stands()) ++fallen[answer.lease.rank];
  }
  return std::ranges::max(fallen) >= task.verification().max_replicas;
}

}  // namespace

std::vector<std::uint32_t> ranks_to_run(const Task& task) {
  std::vector<std::uint32_t> ranks;
  for (const Answer& answer : task.answers) {
    const std::uint32_t rank = answer.lease.rank;
    if (!task.recheck || !is_undecided(answer) || task.own_run(rank) != nullptr) continue;
    if (std::ranges::find(ranks, rank) == ranks.end()) ranks.push_back(rank);
  }
  return ranks;
}

// --- Comparing results with each other

void Core::State::take_answer(HeldTask& held, const Lease& lease, const Report& report) {
  // The lease is no longer trusted if its node has returned a wrong result since it was granted.
  Lease held_now = lease;
  held_now.trusted =
      lease.trusted && find(lease.node)->record->valid_in_a_row >= settings.trusted_after;
  edit(held).answers.push_back({.lease = held_now,
                                .outcome = report.outcome,
                                .detail = report.detail,
                                .result = std::make_shared<const TaskResult>(report.result)});
  settle(held, lease.rank);
}

/// Re-evaluates a rank after it has received another result.
void Core::State::settle(HeldTask& held, std::uint32_t rank) {
  Task& task = edit(held);
  const Tally now_known = tally(task, rank);
  if (now_known.hopeless) {
    for (const Answer& answer : task.answers) {
      task.failures.push_back({answer.lease.node, answer.lease.epoch, answer.outcome,
                               "answered " + answer.result->output_sha256.to_string()});
    }
    return fail_task(held, Outcome::no_agreement,
                     std::to_string(task.answers.size()) + " nodes answered, but no " +
                         std::to_string(task.verification().agree) + " of them agreed");
  }
  if (!now_known.winner) {
    leave_line(held);
    set_status(held, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
    if (is_stalled(task)) wait_for_others(task.id);
    return wait_in_line(held);
  }
  const bool fails = now_known.winner->outcome != Outcome::ok && !now_known.contested;
  if (decided_by_rank(task.verification())) judge(held, *now_known.winner);
  end_leases(held, rank);
  if (fails || all_ranks_answered(task)) return conclude(held);
  if (task.leases.empty()) set_status(held, TaskStatus::pending);
}

/// Accepts `winner` and all results that match it, and rejects the rank's other results.
void Core::State::judge(HeldTask& held, const Answer& winner) {
  Task& task = edit(held);
  const bool compared = task.verification().mode == VerificationMode::quorum;
  const std::uint32_t rank = winner.lease.rank;
  // Gas counts are self-reported. Using the highest count blames the fewest other nodes.
  Answer model = winner;
  std::uint32_t votes = 0;
  for (const Answer& each : task.answers) {
    if (each.lease.rank != rank || !same(each, model)) continue;
    ++votes;
    if (each.result->gas_used > model.result->gas_used) model = each;
  }
  for (Answer& answer : task.answers) {
    if (answer.lease.rank != rank || !is_undecided(answer)) continue;
    if (!compared || same(answer, model)) {
      if (compared && votes == 1) ++counts.trust.accepted_adaptively;
      accept(answer, compared && votes > 1);
    } else {
      reject(answer, !engines_may_differ(answer, model, task.spec->limits.gas));
    }
  }
  // With a referee, votes never decide that a node was wrong.
  if (compared && votes > 1 && !task.verification().referee) expect_late(task, model);
}

/// Accepts a result. Engine-dependent outcomes earn no trust, because faking them is not penalized.
void Core::State::accept(Answer& answer, bool confirmed) {
  answer.judgement = Judgement::accepted;
  note_counted(answer.lease.node, confirmed && !depends_on_engine(answer.outcome));
}

void Core::State::reject(Answer& answer, bool is_wrong) {
  answer.judgement = is_wrong ? Judgement::disputed : Judgement::inconclusive;
  if (is_wrong) note_dispute(answer.lease.node);
}

// --- Checks by the coordinator

/// Returns whether any result comes from a node that was disputed and has not been confirmed since.
/// The task's `automatic` plan may predate the dispute.
bool Core::State::has_fresh_liar(const Task& task) {
  return std::ranges::any_of(task.answers, [this](const Answer& answer) {
    const HeldNode* const node = find(answer.lease.node);
    return node != nullptr && node->record->disputed > 0 && node->record->valid_in_a_row == 0;
  });
}

/// Accepts the open results of a task that the coordinator is not going to check.
void Core::State::accept_open_answers(HeldTask& held) {
  Task& task = edit(held);
  if (!task.verification().referee) {
    for (Answer& answer : task.answers) {
      if (is_undecided(answer)) accept(answer, false);
    }
    return;
  }
  for (std::uint32_t rank = 0; rank < task.spec->requirements.min_nodes; ++rank) {
    if (const Answer* const winner = tally(task, rank).winner) judge(held, *winner);
  }
}

/// Returns whether the coordinator must run the task itself to check the open results.
bool Core::State::needs_own_run(const Task& task) {
  const Verification& asked = task.verification();
  const auto any_open = [&task](auto has) {
    return std::ranges::any_of(task.answers, [&](const Answer& answer) {
      return is_undecided(answer) && has(answer.outcome);
    });
  };
  const bool all_stand = std::ranges::all_of(task.answers, &Answer::stands);
  switch (asked.mode) {
    case VerificationMode::quorum:
      return asked.referee && (!all_stand || !contested_ranks(task).empty());
    case VerificationMode::proof:  // A failure cannot be proved.
      return any_open([](Outcome outcome) { return outcome != Outcome::ok; });
    case VerificationMode::recheck:
      // Always recheck after a rejection: another node could return the same wrong result. Also
      // recheck engine-dependent outcomes, which spot checks cannot deter as they carry no penalty.
      return !all_stand || (task.plan && has_fresh_liar(task)) ||
             (asked.probability > 0 && any_open(depends_on_engine)) ||
             random.uniform() < asked.probability;
    default:
      return false;
  }
}

/// Starts verification or ends the task, once every rank has a result or one rank has failed.
void Core::State::conclude(HeldTask& held) {
  Task& task = edit(held);
  if (has_failed_for_good(task)) return finish(held);
  task.recheck = needs_own_run(task);
  if (!task.recheck && task.verification().mode != VerificationMode::proof) {
    accept_open_answers(held);
    if (has_failed_for_good(task) || task.spec->requirements.min_nodes == 1) return finish(held);
  }
  leave_line(held);
  end_leases(held);
  // The task is pending if it was waiting for another replica when the deciding result arrived.
  if (task.status == TaskStatus::pending) set_status(held, TaskStatus::running);
  set_status(held, TaskStatus::verifying);
  to_verify.push_back(task.id);
}

/// Judges a result against the coordinator's run of its rank. Returns a failure on rejection.
std::optional<Attempt> Core::State::compare(Task& task, Answer& answer, const OwnRun& own,
                                            bool same_engine) {
  std::optional<std::string> differs = difference(answer, own);
  const std::uint64_t gas = own.result->gas_used;
  // Gas is not comparable after an engine-dependent outcome, or between a proof and a plain run.
  const bool other_gas = answer.result->gas_used != gas && !depends_on_engine(own.outcome) &&
                         task.verification().mode != VerificationMode::proof;
  if (!differs && other_gas && same_engine) {
    differs =
        "it used " + std::to_string(gas) + " gas, not " + std::to_string(answer.result->gas_used);
  }
  if (!differs) {
    // A count that cannot be checked is replaced, so declaring another engine gains nothing.
    if (other_gas) {
      auto result = std::make_shared<TaskResult>(*answer.result);
      result->gas_used = gas;
      answer.result = std::move(result);
      task.recounted = true;
    }
    accept(answer, !other_gas);
    return std::nullopt;
  }
  const bool is_wrong = !engines_may_differ(answer, own, task.spec->limits.gas) &&
                        !generator_may_differ(*task.spec, answer, own);
  reject(answer, is_wrong);
  if (is_wrong) return Attempt{answer.lease.node, answer.lease.epoch, Outcome::refuted, *differs};
  return Attempt{
      answer.lease.node, answer.lease.epoch, Outcome::no_agreement,
      "on the coordinator, " + *differs + "; engines reach this limit at different points"};
}

/// Gives a node a cooldown in proportion to the time that its result just cost the coordinator.
void Core::State::charge_for_run(const Task& task, const Answer& answer, const Verdict& verdict) {
  if (is_always_rechecked(task.verification())) return;
  Duration wasted = verdict.spent_in_vain;
  for (const OwnRun& run : verdict.runs) {
    wasted += Duration(static_cast<Duration::rep>(run.result->execution_time_ms));
  }
  rest_longer(answer.lease.node, wasted * kRestPerWastedRun);
}

/// Judges all open results against the coordinator's runs. Returns a failure for each rejection.
std::vector<Attempt> Core::State::compare_with_own_runs(Task& task, const Verdict& verdict) {
  std::vector<OwnRun> runs = *task.own_runs;
  runs.insert(runs.end(), verdict.runs.begin(), verdict.runs.end());
  task.own_runs = std::move(runs);
  if (!verdict.runs.empty()) ++counts.trust.rechecked;
  std::vector<Attempt> fallen;
  for (Answer& answer : task.answers) {
    if (!is_undecided(answer)) continue;
    const OwnRun* const own = task.own_run(answer.lease.rank);
    VCP_CHECK(own != nullptr);
    const bool same_engine =
        std::ranges::find(verdict.same_engine, answer.lease.epoch) != verdict.same_engine.end();
    auto why = compare(task, answer, *own, same_engine);
    if (!why) continue;
    fallen.push_back(std::move(*why));
    if (!depends_on_engine(own->outcome)) charge_for_run(task, answer, verdict);
  }
  return fallen;
}

/// Judges the open result of a task that requires a proof. Returns a failure if it is rejected.
std::vector<Attempt> Core::State::apply_proof_check(Task& task, const Verdict& verdict) {
  std::vector<Attempt> fallen;
  for (Answer& answer : task.answers) {
    if (!is_undecided(answer)) continue;
    const Lease& lease = answer.lease;
    const auto refusal = std::ranges::find(verdict.refused, lease.epoch, &Verdict::Refusal::epoch);
    if (refusal != verdict.refused.end()) {
      reject(answer, true);
      fallen.push_back({lease.node, lease.epoch, refusal->reason, refusal->detail});
    } else if (!verdict.undecided.empty()) {
      reject(answer, false);
      fallen.push_back({lease.node, lease.epoch, Outcome::no_agreement,
                        "the node reported " + std::string(to_string(answer.outcome)) + " (" +
                            answer.detail + "), and " + verdict.undecided});
    } else {
      accept(answer, true);
    }
  }
  return fallen;
}

/// Retries the task on other nodes after all results of a rank were rejected. Fails the task if it
/// has no retries or replicas left.
void Core::State::try_elsewhere(HeldTask& held, const std::vector<Attempt>& fallen) {
  Task& task = edit(held);
  VCP_CHECK(!fallen.empty());
  task.failures.insert(task.failures.end(), fallen.begin(), fallen.end());
  const Attempt& last = fallen.back();
  if (task.verification().referee ? replicas_spent(task) : retries_spent(task)) {
    return fail_task(held, task.verification().referee ? Outcome::no_agreement : last.outcome,
                     last.detail);
  }
  place_again(held, back_off(task));
}

void Core::verified(Time now, const TaskId& id, const Verdict& verdict) {
  State& state = *state_;
  state.go_to(now);
  HeldTask* held = state.find(id);
  if (!held || held->record->status != TaskStatus::verifying) return;
  const bool proved = held->record->verification().mode == VerificationMode::proof;
  if (!verdict.undecided.empty()) {
    for (const Answer& answer : held->record->answers) {
      if (!is_undecided(answer) || answer.outcome == Outcome::ok) continue;
      state.charge_for_run(*held->record, answer, verdict);
    }
  }
  // Another node can still supply a proof, but all other checks depend on the coordinator's run.
  if (!verdict.undecided.empty() && !proved) {
    return state.fail_task(*held, Outcome::no_agreement, verdict.undecided);
  }
  Task& task = state.edit(*held);
  const bool ran = std::exchange(task.recheck, false) && verdict.undecided.empty();
  std::vector<Attempt> fallen;
  if (ran) {
    fallen = state.compare_with_own_runs(task, verdict);
  } else if (proved) {
    fallen = state.apply_proof_check(task, verdict);
  }
  const bool failed = has_failed_for_good(task);
  if (!failed && !all_ranks_accepted(task)) return state.try_elsewhere(*held, fallen);
  if (ran) task.rechecked = true;
  task.assembled = verdict.assembled;
  // A gang's outputs are combined in a second step, now that the accepted results are known.
  if (!failed && ran && task.spec->requirements.min_nodes > 1) {
    return state.to_verify.push_back(task.id);
  }
  state.finish(*held);
}

/// Ends the task according to its accepted results. If it completed, earlier timeouts count against
/// their nodes, because the time limit has turned out to be sufficient.
void Core::State::finish(HeldTask& held) {
  Task& task = edit(held);
  const auto failed = std::ranges::find_if(task.answers, failed_for_good);
  if (failed == task.answers.end()) {
    for (const Attempt& attempt : task.failures) {
      if (attempt.outcome == Outcome::timeout) note_failure(attempt.node);
    }
    if (task.wants_next()) unfinished.push_back(task.id);
    if (task.rechecked) task.own_runs = {};  // They duplicate the accepted results.
    return end_task(held, TaskStatus::completed);
  }
  const Answer cause = *failed;
  if (task.spec->requirements.min_nodes > 1) keep_log(task, *cause.result);
  task.failures.push_back({cause.lease.node, cause.lease.epoch, cause.outcome, cause.detail});
  fail_task(held, cause.outcome, cause.detail);
}

}  // namespace vcp::mesh
