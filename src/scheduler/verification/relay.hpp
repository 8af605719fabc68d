// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "clock.hpp"
#include "draws/draws.hpp"
#include "judge.hpp"
#include "placement/backlog.hpp"
#include "placement/refusals.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// The way in which a part of a task with checkpoints has passed its verification.
struct VerifiedRange {
  std::vector<NodeResult> vouchers = {};  ///< The claims that agree on it.
  /// The intervals of it that the coordinator ran, counted from 0 and without `rerun_end`.
  std::size_t rerun_begin = 0;
  std::size_t rerun_end = 0;

  [[nodiscard]] bool is_all_rerun(std::size_t intervals) const {
    return rerun_begin == 0 && rerun_end >= intervals;
  }
};

/// Carries a task with checkpoints from one verified state to the next. Whether something has
/// passed is for Inquiries to say, and the caller must settle the task afterwards.
class Relay {
 public:
  struct Parts {
    const StepClock& clock;
    const Nodes& nodes;
    Tasks& tasks;
    Judge& judge;
    Draws& draws;
    Backlog& backlog;
    Refusals& refusals;
  };
  explicit Relay(const Parts& parts) : parts_(parts) {}

  /// Makes the end of a paused run the verified state. The open claims must confirm it. What they
  /// say beyond it stays open, and their nodes get the next stretch.
  void advance(TaskEntry& entry, const TaskResult& paused, const VerifiedRange& range);

  /// Accepts the open claims, which must agree on how the program ended.
  void accept_ending(TaskEntry& entry, const VerifiedRange& range);

  /// Returns to the task's rollback point. It must have no open claims.
  void roll_back(TaskEntry& entry);

  void publish(Changes& changes);

 private:
  [[nodiscard]] Stretches with_part(const Task& task, std::span<const Checkpoint> checkpoints,
                                    std::size_t intervals, const VerifiedRange& range);
  void forget_setbacks(TaskEntry& entry);

  const Parts parts_;
  std::vector<VerifiedCheckpoints> verified_;  // Since the last `publish`.
};

}  // namespace vcp::scheduler
