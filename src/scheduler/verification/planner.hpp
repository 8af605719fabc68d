// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "records/nodes.hpp"
#include "rules/trust.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Decides how much checking a node's result needs, from the node's track record and by chance.
class Planner {
 public:
  Planner(const Settings& settings, Random& random, const Nodes& nodes)
      : settings_(settings), random_(random), nodes_(nodes) {}

  /// Chooses the plan of a task in `automatic` mode that is about to be leased to the node.
  void plan(Task& task, const Node& node) const;

  /// Chooses the plan of such a task with checkpoints again, for the nodes of its open claims.
  /// Returns whether its method has changed.
  [[nodiscard]] bool plan_for_team(Task& task) const;

  /// Decides whether the result of the lease that the node is about to get may be accepted without
  /// confirmation from other nodes.
  [[nodiscard]] bool trusts(const Task& task, const Node& node);

  /// Returns whether the lease was trusted, and its node has returned no wrong result since.
  [[nodiscard]] bool still_trusts(const Lease& lease, const Node& node) const {
    return lease.trusted && node.valid_in_a_row >= settings_.trusted_after &&
           !(lease.screened && node.is_on_probation());
  }

  /// Marks the open results of a verified task whose nodes are on probation now.
  void mark_probation(Task& task) const;

  /// Decides whether the coordinator must run the task itself to check the open results.
  [[nodiscard]] bool needs_coordinator_run(const Task& task);

  /// Returns the first of a claim's intervals to recheck, counted from 0, and the one after the
  /// last. Each interval is among them with the probability that the task asks for.
  [[nodiscard]] std::pair<std::size_t, std::size_t> sample_for_recheck(const Task& task,
                                                                       std::size_t intervals);
  [[nodiscard]] std::size_t sample_one(std::size_t intervals) { return random_.below(intervals); }

  [[nodiscard]] std::uint64_t spot_checks() const { return spot_checks_; }

 private:
  [[nodiscard]] double mean_error_rate() const;
  [[nodiscard]] Plan plan_for_stretches(const Task& task, const TrackRecord& record) const;
  [[nodiscard]] bool has_suspect_node(const Task& task) const;

  const Settings& settings_;
  Random& random_;
  const Nodes& nodes_;
  std::uint64_t spot_checks_ = 0;
};

}  // namespace vcp::scheduler
