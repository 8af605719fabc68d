// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

#include "queues.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/ids.hpp"

namespace vcp::scheduler {

/// Decides when to build the file lists of tasks that borrow files from other tasks.
///
/// A small request can borrow 10,000 files, so the lists of all waiting tasks may not fit in
/// memory. Lists are built only for the tasks at the front of each queue. This delays no task,
/// because the tasks in a queue start in order anyway.
class Borrowers {
 public:
  /// Adds a task that is ready for its list. Does nothing if the task was already added.
  void add(const TaskId& task, const QueueKey& queue);

  /// Returns the tasks whose lists should be built now, in submission order.
  [[nodiscard]] std::vector<TaskId> admit();

  /// Records the actual size of an admitted task's list.
  void set_bytes(const TaskId& task, std::uint64_t bytes);

  /// Removes a task that has started or ended. Does nothing if the task is unknown.
  void remove(const TaskId& task);

  /// Calls `visit(key, tasks)` with the tasks of each queue that have not been admitted yet.
  void for_each_window(auto visit) const {
    for (const auto& [key, window] : windows_) {
      if (!window.waiting.empty()) visit(key, window.waiting);
    }
  }

 private:
  static constexpr std::uint64_t kMaxBytesPerQueue = 64 << 20;
  /// Assumes the longest paths, and applies until the first list of a queue has been built.
  static constexpr std::uint64_t kFirstEstimateBytes = 12 << 20;
  /// Limits how many lists are built at a time when large lists follow small ones.
  static constexpr std::uint64_t kMinEstimateBytes = 256 << 10;

  struct Window {
    IdSequence<TaskId> waiting;
    std::uint64_t tasks = 0;  // The number of waiting and admitted tasks.
    std::uint64_t bytes = 0;  // The total size of the admitted tasks' lists.
    std::uint64_t estimate_bytes = kFirstEstimateBytes;
    bool has_changed = false;
  };
  using Windows = std::map<QueueKey, Window>;

  struct Borrower {
    Windows::iterator window;
    std::uint64_t bytes = 0;
  };

  void note_change(Windows::iterator window);

  Windows windows_;
  std::vector<Windows::iterator> changed_;  // Only these can admit tasks, or have become empty.
  std::unordered_map<TaskId, Borrower> borrowers_;
};

}  // namespace vcp::scheduler
