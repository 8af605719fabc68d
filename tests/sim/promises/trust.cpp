// SPDX-License-Identifier: Apache-2.0
#include "trust.hpp"

#include <algorithm>
#include <vector>

#include "sim/program.hpp"

namespace vcp::sim {
namespace {

using Broken = std::optional<std::string>;

bool says(const model::NodeResult& node_result, RunStatus outcome,
          const model::TaskResult& result) {
  return node_result.outcome == outcome &&
         node_result.result->output_sha256 == result.output_sha256 &&
         node_result.result->exit_code == result.exit_code;
}

/// Returns whether the program gives this result under the current rules.
bool is_true(const model::Task& task, const model::NodeResult& node_result) {
  const scheduler::Report run = run_program(task, node_result.lease.rank);
  return says(node_result, run.outcome, run.result);
}

bool has_current_rules(const model::NodeResult& node_result) {
  return node_result.rules.version == 1;
}

/// Returns whether the result is an overflow that would go unpunished if it were false.
bool is_excusable_overflow(const model::NodeResult& node_result) {
  return node_result.outcome == RunStatus::stack_overflow && !has_current_rules(node_result);
}

/// The results for the rank of `accepted`, split into accepted results and others.
struct Sides {
  std::set<NodeId> for_it;
  std::size_t on_probation = 0;  ///< How many of `for_it` were.
  std::vector<const model::NodeResult*> against;
};

Sides sides_of(const model::Task& task, const model::NodeResult& accepted) {
  Sides sides;
  for (const model::NodeResult& node_result : task.node_results) {
    if (node_result.lease.rank != accepted.lease.rank) continue;
    if (node_result.judgement == model::Judgement::accepted) {
      sides.for_it.insert(node_result.lease.node);
      if (node_result.on_probation) ++sides.on_probation;
    } else {
      sides.against.push_back(&node_result);
    }
  }
  return sides;
}

Broken check_quorum(const model::Task& task, const model::NodeResult& accepted) {
  const model::Verification& asked = task.verification();
  const Sides sides = sides_of(task, accepted);
  const bool enough = sides.for_it.size() - sides.on_probation >= asked.agree;
  // A gang can fail for one rank after the referee has decided another, and is then not
  // `rechecked`.
  const bool is_refereed =
      task.checks.is_confirmed_by_rerun() || (task.status != model::TaskStatus::completed &&
                                              task.coordinator_run(accepted.lease.rank) != nullptr);
  if (is_refereed && !is_true(task, accepted)) return "a lie passed the referee";
  if (asked.referee || is_refereed) {
    if (is_refereed || (enough && sides.against.empty())) return std::nullopt;
    return "a result was accepted without the referee, though not all replicas gave it";
  }
  const bool trusted = asked.adaptive && accepted.lease.trusted && sides.against.empty() &&
                       !is_excusable_overflow(accepted);
  if (enough || trusted) return std::nullopt;
  return "an answer was accepted with fewer equal ones than asked for";
}

/// Checks that no node fixed a gas count against the word of another under the same rules.
Broken check_gas(const model::Task& task, const model::NodeResult& accepted) {
  const model::NodeResult& chosen = *task.accepted(accepted.lease.rank);
  if (task.checks.is_confirmed_by_rerun() && chosen.result->gas_used != 0) {
    return "a false count of gas passed the coordinator's run";
  }
  const bool is_comparable =
      accepted.rules.version != 0 && accepted.rules.version == chosen.rules.version;
  if (is_comparable && accepted.result->gas_used != chosen.result->gas_used) {
    return "different counts of gas were accepted under the same rules";
  }
  return std::nullopt;
}

/// Copies win only with one result more than the task needs, and with the coordinator's run if the
/// task allows for one.
Broken check_victory(const model::Task& task, const model::NodeResult& accepted) {
  const model::Replication policy = model::replication_of(task);
  const Sides sides = sides_of(task, accepted);
  if (sides.for_it.size() <= policy.replicas || !sides.against.empty()) {
    return "copies won without being confirmed";
  }
  if (policy.check != model::Replication::Check::none && !task.checks.is_confirmed_by_rerun()) {
    return "copies won without the coordinator's run";
  }
  return std::nullopt;
}

Broken check_acceptance(const model::Task& task, const model::NodeResult& accepted) {
  const model::Verification& asked = task.verification();
  if (!says(*task.accepted(accepted.lease.rank), accepted.outcome, *accepted.result)) {
    return "different answers were accepted";
  }
  if (Broken broken = check_gas(task, accepted)) return broken;
  if (Broken broken = task.copies->won ? check_victory(task, accepted) : std::nullopt)
    return broken;
  if (asked.mode == model::VerificationMode::quorum) return check_quorum(task, accepted);
  if (asked.mode != model::VerificationMode::recheck) return std::nullopt;
  const bool always = asked.probability == 1 || task.checks.is_confirmed_by_rerun() ||
                      (asked.probability > 0 && accepted.on_probation);
  if ((always || is_excusable_overflow(accepted)) && !is_true(task, accepted)) {
    return "a lie passed the recheck";
  }
  return std::nullopt;
}

bool is_decided_by_votes(const model::Task& task) {
  const model::Verification& asked = task.verification();
  return asked.mode == model::VerificationMode::quorum && !asked.referee &&
         !task.checks.is_referee_called() && task.spec->repair() == nullptr;
}

bool is_unverified_copy(const model::Task& task, const model::NodeResult& node_result) {
  return node_result.lease.copy && task.verification().mode == model::VerificationMode::none;
}

/// Only a quorum of nothing but liars can get an honest node blamed, whatever its engine.
Broken check_blame(const model::Task& task, const model::NodeResult& disputed,
                   const std::set<NodeId>& liars) {
  if (liars.contains(disputed.lease.node)) return std::nullopt;
  const std::set<NodeId> voters = sides_of(task, disputed).for_it;
  const bool by_votes =
      is_decided_by_votes(task) || (is_unverified_copy(task, disputed) && voters.size() > 1);
  if (by_votes && std::ranges::includes(liars, voters)) return std::nullopt;
  return "the honest node " + disputed.lease.node.value + " was blamed";
}

/// The coordinator's run leaves no doubt about a node that follows the same rules.
Broken check_excuse(const model::Task& task, const model::NodeResult& excused) {
  if (is_decided_by_votes(task) || !has_current_rules(excused)) return std::nullopt;
  if (is_unverified_copy(task, excused)) return std::nullopt;
  // A refereed gang that starts again sets its disagreeing results aside without judging them.
  const bool has_referee = task.verification().referee || task.spec->repair() != nullptr;
  if (has_referee && task.spec->requirements.min_nodes > 1) return std::nullopt;
  return "a node under the coordinator's rules was excused";
}

}  // namespace

std::optional<std::string> broken_trust(const model::Task& task, const std::set<NodeId>& liars) {
  if (task.coordinator_runs->size() > task.spec->requirements.min_nodes) {
    return "the coordinator ran a rank twice";
  }
  for (const model::NodeResult& node_result : task.node_results) {
    Broken broken;
    if (node_result.judgement == model::Judgement::accepted)
      broken = check_acceptance(task, node_result);
    if (node_result.judgement == model::Judgement::disputed)
      broken = check_blame(task, node_result, liars);
    if (node_result.judgement == model::Judgement::inconclusive)
      broken = check_excuse(task, node_result);
    if (broken) return broken;
  }
  return std::nullopt;
}

std::optional<std::string> broken_reuse(const model::Task& task, const model::TaskPtr& original,
                                        const scheduler::Scheduler& scheduler) {
  if (original && task.spec->verification.referee && !original->spec->verification.referee) {
    return "a refereed quorum was given a result that votes decided";
  }
  for (const model::NodeResult& node_result : task.node_results) {
    const model::NodePtr node = scheduler.find_node(node_result.lease.node);
    const auto& holder = node_result.lease.holder;
    const bool has_left = holder && (!node || node->registered_at != holder->registered_at);
    const bool is_suspect =
        has_left ? scheduler.had_offender(holder->joined_with) : !node || node->contradicted() > 0;
    if (!task.checks.is_confirmed_by_rerun() && is_suspect) {
      return "an unchecked result of a node that was caught or removed was reused";
    }
    if (node && !scheduler::meets(*node, task.spec->requirements.constraints)) {
      return "a result of a node that the task rules out was reused";
    }
  }
  return std::nullopt;
}

}  // namespace vcp::sim
