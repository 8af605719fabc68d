// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "clock.hpp"
#include "pace.hpp"
#include "records/nodes.hpp"
#include "records/sets.hpp"
#include "records/tasks.hpp"
#include "timers.hpp"

namespace vcp::scheduler {

/// The tasks of one owner that have the same `copy_group`.
struct CopyGroup {
  std::pair<std::string, std::string> key;  ///< The owner, and the group's name.
  Pace pace;
  std::uint64_t tasks = 0;              ///< How many have started.
  std::uint64_t copies = 0;             ///< How many copies were started or are reserved.
  std::set<TaskId> active = {};         ///< The tasks that have started and not ended.
  std::optional<Duration> timers = {};  ///< The typical time that their timers were set for.
  bool may_be_dropped = false;          ///< It is in the list of idle groups.
};

/// A task of a CopyGroup that has started.
struct Sibling {
  struct Run {
    NodeId node;
    Epoch epoch{};
    Time since;                         ///< On the monotonic clock.
    std::optional<Duration> took = {};  ///< Set when its result arrives.
  };

  TaskEntry& entry;
  CopyGroup& group;
  std::vector<Run> runs = {};        ///< All that were live since the scheduler started.
  std::uint32_t reserved = 0;        ///< Copies that its group has set aside for it.
  std::optional<NodeId> drawn = {};  ///< The node for its next copy, which is still busy.
  Time drawn_at = {};

  /// Returns the run of a lease, or null if it ended before the scheduler started.
  [[nodiscard]] const Run* run_of(const Lease& lease) const;
};

/// Times the runs of the tasks that may be copied, and finds those that take much longer than their
/// siblings. Times are measured here, and never taken from a node's report.
class Stragglers {
 public:
  Stragglers(const StepClock& clock, const Nodes& nodes, const Sets& sets, Tasks& tasks)
      : clock_(clock), nodes_(nodes), sets_(sets), tasks_(tasks) {}

  /// Catches up with the record of a task that has a `copy_group`. Repeating it has no effect.
  void observe(TaskEntry& entry);

  /// Drops the times of a node that is being removed.
  void forget_node(const NodeId& node);

  /// Returns null if the task has not started, has ended, or may not be copied.
  [[nodiscard]] Sibling* find(const TaskId& id);

  /// Returns whether a live lease has taken too long. The typical time must be known.
  [[nodiscard]] bool is_overdue(const Sibling& sibling, const Lease& lease) const;

  /// Returns the tasks that have an overdue run, and marks those runs' nodes as slow. A task is
  /// returned again when it changes, when another run becomes overdue, or after `remind`.
  [[nodiscard]] std::vector<Sibling*> take_due();
  void remind(const Sibling& sibling, Duration delay);
  [[nodiscard]] std::optional<Time> next_event() const { return timers_.next(); }

 private:
  [[nodiscard]] Sibling& add(TaskEntry& entry);
  [[nodiscard]] CopyGroup& group_of(const Task& task);
  void note_runs(Sibling& sibling);
  void note_accepted_times(const Sibling& sibling);
  void remove(Sibling& sibling);
  void set_timer(const Sibling& sibling);
  void store_typical_time(const Sibling& sibling, bool durable);
  void follow_pace(CopyGroup& group);

  const StepClock& clock_;
  const Nodes& nodes_;
  const Sets& sets_;
  Tasks& tasks_;
  std::map<std::pair<std::string, std::string>, CopyGroup> groups_;
  std::deque<CopyGroup*> idle_groups_;  // In the order in which they first had no active task.
  std::unordered_map<TaskId, Sibling> siblings_;
  KeyedTimers<TaskId> timers_;
};

}  // namespace vcp::scheduler
