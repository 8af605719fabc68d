// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "records/tasks.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/settings.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Picks the refereed quorums that are repeated although they agree. The choice is made after all
/// results have arrived, so no node can know about it when it answers.
///
/// A quarter of the budget goes to all quorums alike, and nothing can use that part up. The rest
/// goes to nodes with short records and to tasks that were drawn repeatedly.
///
/// The coordinator does the audit if it has a thread to spare. Otherwise a further node does, which
/// can only confirm the result or call the referee.
class Audits {
 public:
  struct Parts {
    const Settings& settings;
    Random& random;
    const Nodes& nodes;
    Tasks& tasks;
    const Draws& draws;
    const Backlog& backlog;
  };
  explicit Audits(const Parts& parts);

  /// Assigns or waives the task's audit, which must be undecided.
  void assign(TaskEntry& entry);

  /// Gives the audit to a node, or waives it, after the coordinator has failed to run the task.
  void reassign(TaskEntry& entry);

  /// Decides whether the coordinator audits the stretch of a task with checkpoints. That takes it
  /// one interval, so no node is asked in its place.
  [[nodiscard]] bool picks_stretch(const Task& task);

  void add_counts(TrustCounts& counts) const {
    counts.audits_by_coordinator = by_coordinator_;
    counts.audits_by_nodes = by_nodes_;
  }

 private:
  [[nodiscard]] bool give_to_node(TaskEntry& entry);
  [[nodiscard]] bool picks(const Task& task);
  [[nodiscard]] double suspicion(const Task& task) const;

  const Parts parts_;
  double savings_;  // The audits that the rest of the budget still allows.
  std::uint64_t by_coordinator_ = 0;
  std::uint64_t by_nodes_ = 0;
};

}  // namespace vcp::scheduler
