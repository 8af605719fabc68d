// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "clock.hpp"
#include "queues/queues.hpp"
#include "sets.hpp"
#include "successors.hpp"
#include "tracked.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// A task that is active, or has ended since the last `publish`. There can be millions of these.
struct TaskEntry {
  Tracked<Task> record;
  Ticket ticket;           ///< Valid until the task ends.
  Time not_before;         ///< Task::not_before on the monotonic clock. Set by Backlog.
  Queue* queue = nullptr;  ///< The queue that the task is waiting in, or null. Set by Backlog.
};
static_assert(sizeof(TaskEntry) <= 64);

/// Returns the time limit of one of the task's leases.
[[nodiscard]] inline Duration time_limit(const Task& task) {
  return std::chrono::seconds(task.stretches ? leased_stretch(task).time_limit_sec
                                             : task.spec->requirements.max_execution_time_sec);
}

/// Returns how many leases the task has had, since its verified state if it has checkpoints.
[[nodiscard]] inline std::uint32_t recent_leases(const Task& task) {
  return task.started - (task.stretches ? task.stretches->started_before : 0);
}

/// Holds the records of tasks. Every status change passes through this class, which counts it for
/// the task's owner and set.
class Tasks {
 public:
  Tasks(const StepClock& clock, UuidSource& ids, Queues& queues, Sets& sets, Successors& successors)
      : clock_(clock), ids_(ids), queues_(queues), sets_(sets), successors_(successors) {}

  /// Adds a pending task. It must have claimed its position in its set.
  [[nodiscard]] TaskEntry& create(TaskSpec&& spec);
  [[nodiscard]] TaskEntry& restore(std::shared_ptr<Task> task);

  /// Returns the entry of a task that is known to exist.
  [[nodiscard]] TaskEntry& at(const TaskId& id) { return entries_.at(id); }

  /// Returns the task's entry, or null if the task is unknown or has ended.
  [[nodiscard]] TaskEntry* find_active(const TaskId& id);

  /// Returns the task's record, even if it has just ended, or null if the task is unknown.
  [[nodiscard]] TaskPtr find(const TaskId& id) const;

  /// Returns the record for editing. Use the methods below to change its status or its spec.
  Task& edit(TaskEntry& entry, bool durable = true) {
    return entry.record.edit(durable, changed_, &entry);
  }

  /// Changes the status of a task. A final status also releases its content and its successors.
  void set_status(TaskEntry& entry, TaskStatus status);

  /// Replaces the spec of an active task with one of the same owner and class.
  void replace_spec(TaskEntry& entry, std::shared_ptr<const TaskSpec> spec);

  /// Reports that the task's record no longer refers to the content.
  void drop_content(const Task& task, const Digest& content) {
    dropped_contents_.emplace_back(task.spec->owner, content);
  }

  /// Returns the number of tasks with a status that is not final.
  [[nodiscard]] std::uint64_t count(TaskStatus status) const {
    return counts_.at(std::to_underlying(status));
  }

  /// Returns the tasks that were created or edited since the last `publish`. An edit can append to
  /// the list.
  [[nodiscard]] const std::vector<TaskEntry*>& changed() const { return changed_; }

  /// Adds the changes to `changes`, and removes the tasks that have ended.
  void publish(Changes& changes, std::uint64_t commit);

 private:
  [[nodiscard]] TaskEntry& insert(std::shared_ptr<Task> task);
  void count_status(const TaskEntry& entry, int step);
  void release(const TaskEntry& entry);

  const StepClock& clock_;
  UuidSource& ids_;
  Queues& queues_;
  Sets& sets_;
  Successors& successors_;
  std::unordered_map<TaskId, TaskEntry> entries_;
  std::array<std::uint64_t, 3> counts_{};  // Indexed by status.
  std::vector<TaskEntry*> changed_;
  std::vector<Transition> transitions_;
  std::vector<std::pair<std::string, Digest>> dropped_contents_;
};

}  // namespace vcp::scheduler
