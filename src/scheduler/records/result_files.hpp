// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "tasks.hpp"

namespace vcp::scheduler {

/// Keeps the content of wrong results from using up the storage quota of a task's owner.
class ResultFiles {
 public:
  explicit ResultFiles(Tasks& tasks) : tasks_(tasks) {}

  /// Takes note of a task whose results may have content.
  void track(const TaskEntry& entry);

  /// Releases the content of the task's rejected results. Their hashes stay.
  void discard_rejected(TaskEntry& entry);

  /// See Scheduler::unjudged_bytes.
  [[nodiscard]] std::uint64_t unjudged_bytes(const std::string& owner, const NodeId& except) const;

  /// Forgets the tasks that have ended. Must be called before they are published.
  void prune();

 private:
  Tasks& tasks_;
  std::set<TaskId> tracked_;
};

}  // namespace vcp::scheduler
