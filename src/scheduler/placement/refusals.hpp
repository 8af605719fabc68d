// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "backlog.hpp"
#include "clock.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "timers.hpp"
#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Tracks the tasks that nodes hand back. A node that can never run a task is not offered it again
/// until the node registers again. If no node can run a task, it eventually fails with the last
/// node's reason. A stalled task also fails when there are no nodes left to try.
/// A transient node is given up once it could not finish the task several times, and all of them
/// are once several could not.
class Refusals {
 public:
  /// A task that no node can run, and the failure that it must end with.
  struct Unschedulable {
    TaskEntry& task;
    RunStatus reason;
    std::string detail;
  };

  Refusals(const Settings& settings, const StepClock& clock, const Nodes& nodes, Tasks& tasks,
           Backlog& backlog)
      : settings_(settings), clock_(clock), nodes_(nodes), tasks_(tasks), backlog_(backlog) {}

  /// Records that a node handed the task back. Returns how many times this had happened before.
  [[nodiscard]] std::uint32_t note_hand_back(TaskEntry& entry, const Report& report);

  /// Records that a node let go of the task without using up a retry. `is_loss` means that it is a
  /// transient node that could not finish the run. The caller must requeue the task.
  void note_drop(TaskEntry& entry, const NodeId& node, bool is_loss);

  /// Treats an error that uses up no retry as a hand-back, after `note_drop`. A node that keeps
  /// failing refuses the task for a while. Returns the same as `note_hand_back`.
  [[nodiscard]] std::uint32_t note_error(TaskEntry& entry, const Attempt& error);

  /// Begins the task's wait for a fit node, unless it is under way. Returns false if the task may
  /// not wait, or no longer.
  bool wait_for_fit_node(TaskEntry& entry);

  /// Moves the stored start of that wait if the wall clock was set, so that its length is kept.
  void follow_clock(TaskEntry& entry);

  /// Returns whether the task is one that `watch` is for.
  [[nodiscard]] static bool needs_watching(const Task& task);

  /// Starts or restarts the time that a refused or stalled task waits for a suitable node.
  void watch(const TaskId& id);

  /// Forgets the hand-backs and the wait of a task that has reached a verified state.
  void note_progress(const TaskId& id);

  /// Forgets a task that has ended.
  void forget(const TaskId& id);

  /// Clears the refusals of a node that is being removed or is registering again, because it may be
  /// able to run those tasks now.
  void forget_node(const NodeId& node);

  /// Returns the next task that has timed out waiting for a node. The caller must fail it.
  [[nodiscard]] std::optional<Unschedulable> take_unschedulable();
  [[nodiscard]] std::optional<Time> next_event() const { return timeouts_.next(); }

 private:
  void retry_failed_nodes(TaskEntry& entry);
  [[nodiscard]] bool has_hope(const TaskEntry& entry) const;
  [[nodiscard]] bool has_willing_nodes(const Task& task) const;

  const Settings& settings_;
  const StepClock& clock_;
  const Nodes& nodes_;
  Tasks& tasks_;
  Backlog& backlog_;
  std::set<TaskId> watched_;
  KeyedTimers<TaskId> timeouts_;
  std::unordered_map<TaskId, std::uint32_t> hand_backs_;
  std::unordered_map<TaskId, Time> unfit_since_;  // On the monotonic clock.
};

}  // namespace vcp::scheduler
