// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backlog.hpp"
#include "queues/borrowers.hpp"
#include "records/sets.hpp"
#include "records/successors.hpp"
#include "records/tasks.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Keeps a task out of the queues until all of its predecessors have ended.
///
/// Cycles are impossible: a task can only wait for older tasks and sets. A task in a set can only
/// wait for tasks and sets that are older than its set, or for other tasks in the same set. A
/// retry that takes the place of an earlier task counts as being as old as that task.
class Dependencies {
 public:
  /// A task whose predecessor did not complete, and the detail that it must be cancelled with.
  struct Stopped {
    TaskEntry& task;
    std::string why;
  };

  Dependencies(Successors& successors, const Sets& sets, Tasks& tasks, Backlog& backlog)
      : successors_(successors), sets_(sets), tasks_(tasks), backlog_(backlog) {}

  /// Records that a predecessor of a restored task ended without completing.
  void restore_failure(const TaskId& id) { restored_failures_.insert(id); }

  /// Finishes recovery, after the restored tasks have been passed to `wait`.
  void start();

  /// Fails if a new task names a predecessor that it may not wait for.
  [[nodiscard]] Result<> check(const TaskSpec& spec, bool is_retry) const;

  /// Makes a task that has never run wait for its predecessors, or begins it if all have ended.
  void wait(TaskEntry& entry);

  /// Processes the next task that Successors has released. Returns it if it must be cancelled.
  [[nodiscard]] std::optional<Stopped> process_released();

  /// Asks the coordinator to resolve the borrowed files of the tasks that will be placed soon.
  void admit_borrowers();

  /// Queues a task from `Changes::to_begin`. If it borrows files, `files` replaces its file list.
  void resolve(TaskEntry& entry, TaskFiles files, Lineage lineage);

  /// Forgets a task that has started or ended.
  void forget(const TaskId& id);

  /// Returns whether any of the task's predecessors has not ended.
  [[nodiscard]] bool has_open(const Task& task) const;

  /// Adds the task's predecessors that have not ended to `status`.
  void list_open(const Task& task, WaitStatus& status) const;

  [[nodiscard]] const Borrowers& borrowers() const { return borrowers_; }

  void publish(Changes& changes);

 private:
  [[nodiscard]] bool is_open(const WorkId& id) const;
  [[nodiscard]] bool has_failed(const WorkId& id) const;
  [[nodiscard]] bool still_waits(const Task& task);
  void begin(TaskEntry& entry);

  Successors& successors_;
  const Sets& sets_;
  Tasks& tasks_;
  Backlog& backlog_;
  Borrowers borrowers_;
  std::set<TaskId> restored_failures_;  // Used only until `start`.
  std::vector<TaskId> to_begin_;
};

}  // namespace vcp::scheduler
