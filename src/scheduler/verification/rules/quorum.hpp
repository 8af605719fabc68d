// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// The state of one rank of a task, based on its results and live leases. Spare copies do not
/// count.
struct Tally {
  const NodeResult* winner = nullptr;  ///< The winning result, which may still need verification.
  std::uint32_t wanted = 0;            ///< The number of additional runs to start.
  bool cannot_agree = false;           ///< The remaining replicas cannot produce a quorum.
  bool contested = false;  ///< The results differ and the referee decides; `winner` is arbitrary.
  /// Set in place of `winner` while further runs confirm a quorum that agrees, or decide its gas.
  /// If those runs cannot take place, it wins or goes to the referee.
  const NodeResult* fallback = nullptr;
};
[[nodiscard]] Tally tally(const Task& task, std::uint32_t rank);

/// Returns the result with the most votes of a task that has one rank, and a viable result.
[[nodiscard]] const NodeResult& best_result(const Task& task);

/// Returns whether `voter` is a viable result of the same rank that counts as a vote for
/// `candidate`. They must match. They may differ in gas, unless the matching results include a
/// count that is certainly false: then the vote has to decide the gas as well. For claims on a
/// stretch, see `confirms`.
[[nodiscard]] bool votes_for(const Task& task, const NodeResult& voter,
                             const NodeResult& candidate);

/// Returns the first rank that needs another run.
[[nodiscard]] std::optional<std::uint32_t> next_rank_to_run(const Task& task);

/// Returns whether every rank has enough results to proceed to verification or completion.
[[nodiscard]] bool all_ranks_have_results(const Task& task);

/// Returns an accepted result in which the program failed, or null.
[[nodiscard]] const NodeResult* accepted_failure(const Task& task);
[[nodiscard]] bool all_ranks_accepted(const Task& task);

/// Returns how many nodes the task needs at the same time for its next placement.
[[nodiscard]] std::uint32_t nodes_needed(const Task& task);

/// Returns whether the task has no live leases and no viable results, so all ranks must be placed.
[[nodiscard]] bool starts_from_scratch(const Task& task);

/// Returns the nodes that must not get the task, sorted. Results of `forgiven` nodes are ignored.
[[nodiscard]] std::vector<NodeId> barred_nodes(const Task& task,
                                               std::span<const NodeId> forgiven = {});

/// Returns the nodes that the task's recheck has refuted. They may try again if the task has no
/// other nodes, and the coordinator then repeats all their work.
[[nodiscard]] std::vector<NodeId> second_chances(const Task& task);

/// Returns whether the result has not been judged yet.
[[nodiscard]] inline bool is_undecided(const NodeResult& node_result) {
  return node_result.judgement == Judgement::open;
}

/// Returns the ranks whose viable results disagree, in ascending order.
[[nodiscard]] std::vector<std::uint32_t> contested_ranks(const Task& task);

/// Returns whether no result was rejected and no rank is contested.
[[nodiscard]] bool is_unanimous(const Task& task);

/// Returns whether all results of a task with one rank are viable and identical, including those of
/// spare copies.
[[nodiscard]] bool all_results_equal(const Task& task);

/// Returns whether two results of one rank have different counts of gas, under whatever rules.
[[nodiscard]] bool differs_in_gas(const Task& task);

/// Returns whether every rank has its quorum, so that further runs serve only to confirm it or to
/// decide the gas.
[[nodiscard]] bool has_its_quorum(const Task& task);

/// Returns whether the task has its quorum, and needs further runs as an audit or because nodes of
/// the quorum are on probation.
[[nodiscard]] bool seeks_confirmation(const Task& task);

/// Returns whether a result that has not been judged comes from a node on probation, and no full
/// quorum of other nodes confirms it.
[[nodiscard]] bool rests_on_probation(const Task& task, std::optional<std::uint32_t> rank = {});

/// Returns whether a task with verification has used all its retries. Such a task continues only if
/// its failures were on too few different nodes.
[[nodiscard]] bool is_past_retries(const Task& task);

/// Returns whether results are unconfirmed because they differ in a way that honest engines can.
[[nodiscard]] bool is_inconclusive(const Task& task);

/// Returns whether the task needs a node that has not tried it, and will end if none appears soon.
[[nodiscard]] inline bool is_stalled(const Task& task) {
  return is_inconclusive(task) || is_past_retries(task) || has_its_quorum(task);
}

/// Returns the probability that a node's result is checked. For a trusted node, it decreases with
/// each consecutive confirmed result (BOINC's adaptive replication) but never reaches zero.
[[nodiscard]] double spot_check_probability(std::uint32_t valid_in_a_row,
                                            std::uint32_t trusted_after);

template <class T>
void sort_unique(std::vector<T>& values) {
  if (values.size() < 2) return;
  std::ranges::sort(values);
  const auto duplicates = std::ranges::unique(values);
  values.erase(duplicates.begin(), duplicates.end());
}

}  // namespace vcp::scheduler
