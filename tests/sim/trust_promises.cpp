// SPDX-License-Identifier: Apache-2.0
#include "trust_promises.hpp"

#include <algorithm>
#include <vector>

#include "program.hpp"

namespace vcp::sim {
namespace {

using Broken = std::optional<std::string>;

bool says(const model::NodeResult& node_result, RunStatus outcome,
          const model::TaskResult& result) {
  return node_result.outcome == outcome &&
         node_result.result->output_sha256 == result.output_sha256 &&
         node_result.result->exit_code == result.exit_code;
}

/// Returns whether some honest engine produces this result.
bool is_true(const model::Task& task, const model::NodeResult& node_result) {
  const scheduler::Report usual = run_program(task, node_result.lease.rank);
  const scheduler::Report small = run_with_small_stack(task, node_result.lease.rank);
  return says(node_result, usual.outcome, usual.result) ||
         says(node_result, small.outcome, small.result);
}

/// The results for the rank of `accepted`, split into accepted results and others.
struct Sides {
  std::set<NodeId> for_it;
  std::vector<const model::NodeResult*> against;
};

Sides sides_of(const model::Task& task, const model::NodeResult& accepted) {
  Sides sides;
  for (const model::NodeResult& node_result : task.node_results) {
    if (node_result.lease.rank != accepted.lease.rank) continue;
    if (node_result.judgement == model::Judgement::accepted) {
      sides.for_it.insert(node_result.lease.node);
    } else {
      sides.against.push_back(&node_result);
    }
  }
  return sides;
}

Broken check_quorum(const model::Task& task, const model::NodeResult& accepted) {
  const model::Verification& asked = task.verification();
  const Sides sides = sides_of(task, accepted);
  const bool enough = sides.for_it.size() >= asked.agree;
  if (task.rechecked && !is_true(task, accepted)) return "a lie passed the referee";
  if (asked.referee || task.rechecked) {
    if (is_true(task, accepted) || (enough && sides.against.empty())) return std::nullopt;
    return "a refereed result is wrong, though not all of its replicas gave it";
  }
  const bool trusted = asked.adaptive && accepted.lease.trusted && sides.against.empty() &&
                       accepted.outcome != RunStatus::stack_overflow;
  if (enough || trusted) return std::nullopt;
  return "an answer was accepted with fewer equal ones than asked for";
}

Broken check_acceptance(const model::Task& task, const model::NodeResult& accepted) {
  const model::Verification& asked = task.verification();
  if (!says(*task.accepted(accepted.lease.rank), accepted.outcome, *accepted.result)) {
    return "different answers were accepted";
  }
  if (asked.mode == model::VerificationMode::quorum) return check_quorum(task, accepted);
  if (asked.mode != model::VerificationMode::recheck) return std::nullopt;
  const bool always = asked.probability == 1 || task.rechecked;
  if (always && accepted.result->gas_used != 0 && !model::depends_on_engine(accepted.outcome)) {
    return "a false count of gas passed the recheck";
  }
  if ((always || accepted.outcome == RunStatus::stack_overflow) && !is_true(task, accepted)) {
    return "a lie passed the recheck";
  }
  return std::nullopt;
}

/// Liars can outvote an honest node, but the coordinator never blames one, whatever its engine.
Broken check_blame(const model::Task& task, const model::NodeResult& disputed,
                   const std::set<NodeId>& liars) {
  const model::Verification& asked = task.verification();
  const bool by_votes = asked.mode == model::VerificationMode::quorum && !asked.referee;
  if (by_votes || liars.contains(disputed.lease.node)) return std::nullopt;
  return "the honest node " + disputed.lease.node.value + " was blamed";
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
    if (!task.rechecked && (!node || node->disputed > 0)) {
      return "an unchecked result of a node that was caught or removed was reused";
    }
    if (node && !scheduler::meets(*node, task.spec->requirements.constraints)) {
      return "a result of a node that the task rules out was reused";
    }
  }
  return std::nullopt;
}

}  // namespace vcp::sim
