// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "clock.hpp"
#include "draws/draws.hpp"
#include "draws/presence.hpp"
#include "queues/queues.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "reservations.hpp"
#include "timers.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Decides when a task that needs a run enters a queue, and which nodes that queue excludes.
class Backlog {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    Queues& queues;
    const Nodes& nodes;
    Tasks& tasks;
    const Presence& presence;
    Draws& draws;
    Reservations& reservations;
  };
  explicit Backlog(const Parts& parts) : parts_(parts) {}

  /// Queues the task if it needs more runs and is neither queued nor waiting in a line.
  void enqueue(TaskEntry& entry);

  /// Removes the task from its queue or line, and cancels its back-off and its reservation.
  void dequeue(TaskEntry& entry);

  /// Moves a queued task to the right queue after its excluded nodes have changed.
  void update_queue(TaskEntry& entry);

  /// Queues the task afresh after one of its runs has ended. A node that was drawn for it stays
  /// drawn, so that no node can force a new draw by answering.
  void requeue(TaskEntry& entry);

  /// Returns the key of the queue that the task belongs in now.
  [[nodiscard]] QueueKey key_for(const TaskEntry& entry) const;

  /// Returns the key that excludes only the nodes that must not get the task in any case.
  [[nodiscard]] QueueKey strict_key_for(const TaskEntry& entry) const;

  /// Returns until when the task avoids further nodes, on the monotonic clock, or nullopt.
  [[nodiscard]] std::optional<Time> avoidance_end(const TaskId& id) const {
    return avoidances_.of(id);
  }

  /// Dequeues the task, and queues it again at `until` on the monotonic clock.
  void back_off(TaskEntry& entry, Time until);

  /// Queues a restored task now, or when the rest of its back-off has passed.
  void restore(TaskEntry& entry);

  /// Returns when the task's back-off ends on the monotonic clock, or nullopt if it has none.
  [[nodiscard]] std::optional<Time> back_off_end(const TaskId& id) const {
    return back_offs_.of(id);
  }

  /// Returns whether enough eligible nodes that are not barred from the task are online. A task
  /// that only needs its quorum confirmed can do without them, so it counts only those that are
  /// present.
  [[nodiscard]] bool has_other_nodes(const TaskEntry& entry) const;

  /// Returns whether a task with checkpoints is waiting for a node that has a seat.
  [[nodiscard]] bool awaits_seat(const TaskEntry& entry) const;

  /// Returns the owners whose nodes must not get the task, sorted. With `distinct_owners`, these
  /// are all owners that are already involved.
  [[nodiscard]] std::vector<std::string> barred_owners(const Task& task) const;

  /// Returns the nodes that the task's further replicas should avoid.
  [[nodiscard]] Relatives relatives_of(const Task& task) const;

  void advance();

  /// Returns the next event. The end of an avoidance matters only if some node `is_polling`.
  [[nodiscard]] std::optional<Time> next_event(bool is_polling) const;

 private:
  [[nodiscard]] std::optional<Time> avoid_tried_nodes(const TaskEntry& entry, QueueKey& key) const;
  [[nodiscard]] std::optional<Time> offer_second_chances(const TaskEntry& entry,
                                                         QueueKey& key) const;
  [[nodiscard]] bool avoid_slow_nodes(const Task& task, QueueKey& key) const;
  [[nodiscard]] bool keep_seats(const TaskEntry& entry, QueueKey& key) const;
  [[nodiscard]] bool is_worth_waiting_for(const TaskEntry& entry, const Seat& seat) const;
  [[nodiscard]] bool avoid_relatives(const Task& task, QueueKey& key) const;
  [[nodiscard]] bool has_nodes_for(const Task& task, const QueueKey& key, bool only_present) const;

  const Parts parts_;
  KeyedTimers<TaskId> back_offs_;
  KeyedTimers<TaskId> avoidances_;  // When a task stops avoiding the nodes that it has tried.
};

}  // namespace vcp::scheduler
