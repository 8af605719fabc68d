// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "vcp/scheduler/model.hpp"

/// The mathematics of the `auto` mode: how likely a result is to be wrong, and what it costs to
/// lower that probability. docs/internals/verification.md describes the model and the simulation
/// results.
namespace vcp::scheduler {

/// A node's history of results that were compared or checked.
struct TrackRecord {
  std::uint32_t confirmed = 0;  ///< Confirmed results since the last wrong one.
  std::uint64_t wrong = 0;      ///< Total number of wrong results.
};

[[nodiscard]] TrackRecord track_record(const Node& node);

/// The prior, Beta(1, 19). An unknown node is assumed to return one wrong result in 20, and twenty
/// confirmed results halve that rate.
inline constexpr double kPriorWrong = 1;
inline constexpr double kPriorRight = 19;

/// Returns the probability that the node's next result is wrong: the mean of the posterior
/// Beta(kPriorWrong + wrong, kPriorRight + confirmed).
[[nodiscard]] double error_rate(const TrackRecord& record);

/// The probabilities of a quorum's outcomes, and its cost.
struct QuorumOdds {
  double wrong = 0;      ///< The probability of agreeing on a wrong result.
  double undecided = 0;  ///< The probability of reaching no agreement.
  double runs = 0;       ///< The expected number of runs.
};

/// Returns the odds of a quorum that needs `agree` matching results from at most `max_replicas`
/// nodes. Errors are independent, with rate `first` for the first node and `other` for the rest.
/// All wrong results are assumed to match, as if the faulty nodes colluded.
[[nodiscard]] QuorumOdds quorum_odds(std::uint32_t agree, std::uint32_t max_replicas, double first,
                                     double other);

/// A summary of the nodes that a task could be placed on.
struct NodePool {
  std::size_t nodes = 0;
  double error_rate = 0;  ///< The mean error rate of the nodes.

  [[nodiscard]] static NodePool of(std::span<const TrackRecord> records);
};

/// The assumptions under which a plan is chosen.
struct PlanTerms {
  std::optional<double> recheck_cost;  ///< The cost of a recheck, in runs. Unset if unavailable.
  double coalition = 0.01;             ///< Fraction of nodes that cheat only as a majority.
  std::uint32_t trusted_after = 10;    ///< Consecutive confirmations for adaptive quorums.
  double sampling_cost = 0;            ///< The cost to nodes of rechecking up to half of a run.
  double team = 1;  ///< For a task with checkpoints: which of its teams is planned, from 1.
};

/// Returns the cheapest plan that accepts a wrong result with probability at most `max_wrong`, or
/// nullopt if there is none. The task runs first on the node with track record `first`, and then,
/// if necessary, on random nodes from `others`. Every plan includes at least occasional checks,
/// because track records depend on them.
[[nodiscard]] std::optional<Plan> choose_plan(const TrackRecord& first, const NodePool& others,
                                              const PlanTerms& terms, double max_wrong);

}  // namespace vcp::scheduler
