// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "auditor.hpp"
#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "records/tasks.hpp"
#include "vcp/scheduler/settings.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Decides who repeats a refereed quorum that agrees. The coordinator does if it has a thread to
/// spare. Otherwise a further node does, which can only confirm the result or call the referee.
class Audits {
 public:
  Audits(const Settings& settings, Tasks& tasks, const Draws& draws, const Backlog& backlog,
         Auditor& auditor)
      : settings_(settings), tasks_(tasks), draws_(draws), backlog_(backlog), auditor_(auditor) {}

  /// Sets the task's `audit`, which must be undecided.
  void assign(TaskEntry& entry);

  /// Sets it again after the coordinator has failed to run the task.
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

  const Settings& settings_;
  Tasks& tasks_;
  const Draws& draws_;
  const Backlog& backlog_;
  Auditor& auditor_;
  std::uint64_t by_coordinator_ = 0;
  std::uint64_t by_nodes_ = 0;
};

}  // namespace vcp::scheduler
