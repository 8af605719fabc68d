// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "clock.hpp"
#include "records/nodes.hpp"
#include "rules/claims.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// Records the work that has passed the verification of a task with checkpoints.
class VerifiedWork {
 public:
  VerifiedWork(const StepClock& clock, const Nodes& nodes) : clock_(clock), nodes_(nodes) {}

  /// Makes the end of a paused run the verified state. The open claims must confirm it. What they
  /// say beyond it stays open, and their nodes get the next stretch.
  void advance(Task& task, const TaskResult& paused, const VerifiedRange& range);

  /// Adds the last intervals. The open claims must agree on how the program ended.
  void add_ending(Task& task, const VerifiedRange& range);

  /// Returns to the task's rollback point. It must have no open claims.
  void roll_back(Task& task);

  /// Returns to the rollback point, or else to the beginning, and discards the open claims. The
  /// task's nodes keep their seats, so that nobody gains a draw. The caller must end the leases.
  void give_up_state(Task& task);

  void publish(Changes& changes);

 private:
  [[nodiscard]] Stretches with_range(const Task& task, std::span<const Checkpoint> checkpoints,
                                     std::size_t intervals, const VerifiedRange& range);

  const StepClock& clock_;
  const Nodes& nodes_;
  std::vector<VerifiedCheckpoints> verified_;  // Since the last `publish`.
};

}  // namespace vcp::scheduler
