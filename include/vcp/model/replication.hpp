// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "vcp/base/ids.hpp"
#include "vcp/model/task.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::model {

/// Describes how many nodes run a task, and what becomes of their results. Plain tasks, gangs,
/// quorums and training rounds differ only in these values. A Replication is never stored, and must
/// not outlive the spec that it was derived from.
struct Replication {
  /// The way in which the results of one rank are combined.
  enum class Combine : std::uint8_t {
    first,  ///< One result is enough.
    vote,   ///< `replicas` results must match.
    pool,   ///< Each node works on its own data, so `replicas` results count whatever they contain.
  };

  /// The check that the coordinator adds.
  enum class Check : std::uint8_t {
    none,
    referee,    ///< It runs the task itself if any two results differ.
    recheck,    ///< It runs the task itself with `recheck_probability`.
    proof,      ///< It verifies the node's proof.
    unplanned,  ///< The check will be chosen together with the first node.
  };

  std::uint32_t ranks = 1;         ///< The parts of the task, which all run at the same time.
  std::uint32_t replicas = 1;      ///< The results that each rank needs.
  std::uint32_t max_replicas = 1;  ///< For `vote`: the most results that a rank may collect.
  Combine combine = Combine::first;
  Check check = Check::none;
  bool adaptive = false;  ///< For `vote`: one result from a trusted node may be enough.
  double recheck_probability = 0;
  /// If set, `combine` and `check` are planned to accept a wrong result at most this often.
  std::optional<double> max_wrong = {};

  std::uint32_t width = 1;  ///< The nodes that must start together. A task gets all or none.
  std::uint32_t runs = 1;   ///< The runs that the limit on placements is multiplied by.
  std::optional<std::uint32_t> max_retries = {};  ///< Unset if only a deadline limits the retries.

  bool distinct_owners = false;           ///< Each result must come from another owner's node.
  std::span<const NodeId> excluded = {};  ///< Nodes that must never get the task.
  bool anonymous = false;                 ///< The nodes that ran the task must not be revealed.
  bool keeps_logs = true;                 ///< False if a log could contain a node's private data.
  bool has_checkpoints = false;           ///< All of the above applies to each stretch.

  [[nodiscard]] bool is_gang() const { return ranks > 1; }
  [[nodiscard]] bool votes() const { return combine == Combine::vote; }
  [[nodiscard]] bool pools() const { return combine == Combine::pool; }
  [[nodiscard]] bool has_referee() const { return check == Check::referee; }

  /// Returns whether a node's result may have to be confirmed before it is accepted.
  [[nodiscard]] bool is_verified() const { return votes() || check != Check::none; }

  /// Returns whether a slow run may be copied. A proof is verified only after all other runs have
  /// been stopped, so a copy with a false one could end an honest run. Copies of a stretch would be
  /// a new draw each time.
  [[nodiscard]] bool allows_copies() const {
    return !is_gang() && !pools() && check != Check::proof && !has_checkpoints;
  }

  /// Returns whether a node may contribute only one run to the task.
  [[nodiscard]] bool needs_distinct_nodes() const { return combine != Combine::first; }
};

/// With any probability above 0, the coordinator checks every result of a node on probation.
inline constexpr double kLeastRecheckProbability = 0.001;

/// Adds the checks that a task needs because it repeats a doubtful result.
[[gnu::always_inline]] inline void tighten_for_repetition(Replication& policy,
                                                          const TaskSpec& spec) {
  using Check = Replication::Check;
  if (policy.check == Check::proof || !spec.repetition->checks_probation) return;
  const bool is_repair = spec.repair() != nullptr;
  if (is_repair && (policy.has_checkpoints || spec.segments)) {
    // Only the end shows whether the result differs, which is too late to check the earlier parts.
    policy.combine = Replication::Combine::first;
    policy.replicas = policy.max_replicas = 1;
    policy.check = Check::recheck;
    policy.recheck_probability = 1;
  } else if (is_repair && policy.votes()) {
    policy.adaptive = false;
    policy.check = Check::referee;
  } else if (!policy.votes() && policy.check != Check::unplanned) {
    policy.check = Check::recheck;
    policy.recheck_probability = std::max(policy.recheck_probability, kLeastRecheckProbability);
  }
}

/// Derives the replication of a task from its spec and, in `automatic` mode, its plan. It is inline
/// so that each caller computes only the members that it reads.
[[nodiscard, gnu::always_inline]] inline Replication replication_of(const TaskSpec& spec,
                                                                    const Plan* plan = nullptr) {
  using Check = Replication::Check;
  const std::uint32_t ranks = spec.requirements.min_nodes;
  Replication policy{.ranks = ranks, .width = ranks, .runs = ranks};
  if (const auto& training = spec.training) {
    policy.combine = Replication::Combine::pool;
    policy.replicas = policy.runs = training->clients;
    policy.excluded = training->excluded;
    policy.anonymous = training->anonymous;
    policy.keeps_logs = false;
    return policy;
  }
  const Verification& asked = spec.verification;
  policy.max_retries = spec.max_retries;
  policy.distinct_owners = asked.distinct_owners;
  policy.has_checkpoints = spec.has_checkpoints();
  if (asked.mode == VerificationMode::automatic) policy.max_wrong = asked.max_wrong;

  const Verification& method = plan != nullptr ? plan->verification : asked;
  switch (method.mode) {
    case VerificationMode::none:
      break;
    case VerificationMode::quorum:
      policy.combine = Replication::Combine::vote;
      policy.replicas = method.agree;
      policy.max_replicas = method.max_replicas;
      // A node that gets one part after another would notice that nobody checks it.
      policy.adaptive = method.adaptive && ranks == 1 && !spec.segments && !policy.has_checkpoints;
      if (method.referee) policy.check = Check::referee;
      // A single rank collects its replicas one by one, but a gang starts all of them together.
      if (ranks > 1) policy.width = policy.runs = ranks * method.agree;
      break;
    case VerificationMode::recheck:
      policy.check = Check::recheck;
      policy.recheck_probability = method.probability;
      break;
    case VerificationMode::proof:
      policy.check = Check::proof;
      break;
    case VerificationMode::automatic:
      policy.check = Check::unplanned;
      break;
  }
  if (!spec.repetition.is_default()) tighten_for_repetition(policy, spec);
  return policy;
}

[[nodiscard, gnu::always_inline]] inline Replication replication_of(const Task& task) {
  Replication policy = replication_of(*task.spec, task.plan ? &*task.plan : nullptr);
  if (task.checks.is_referee_called() && policy.votes()) policy.check = Replication::Check::referee;
  return policy;
}

}  // namespace vcp::model
