// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "placement/backlog.hpp"
#include "records/sets.hpp"
#include "records/tasks.hpp"

namespace vcp::scheduler {

/// Continues runs that exceed the time limit of a single task. Such a run is a set of tasks called
/// segments, each of which continues from the state that the previous one wrote. Only the newest
/// segment keeps the state, unless the submitter asks to keep all of it.
///
/// A task of an ordinary set can run in segments too. They then take turns at its index.
class Segments {
 public:
  Segments(Sets& sets, Tasks& tasks, Backlog& backlog)
      : sets_(sets), tasks_(tasks), backlog_(backlog) {}

  /// Creates the set for a run, and makes `spec` its first segment.
  void begin_run(TaskSpec& spec);

  /// Makes `spec`, which has its index in an ordinary set, the first segment at that index.
  static void begin_run_in_set(TaskSpec& spec);

  /// Remembers a task that is completing if it is a segment that asked to be continued.
  void note_completion(const Task& task);

  /// Submits and returns the next segments. Must be called before the tasks are published.
  [[nodiscard]] std::vector<TaskPtr> continue_runs();

 private:
  void drop_state(Task& ended);

  Sets& sets_;
  Tasks& tasks_;
  Backlog& backlog_;
  std::vector<TaskId> unfinished_;
};

}  // namespace vcp::scheduler
