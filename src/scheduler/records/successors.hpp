// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "vcp/base/id_sequence.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Says how an ended set has failed, or returns "" if it has completed.
[[nodiscard]] std::string failure_of(const Set& set);

/// Records which tasks are waiting for a task or set to end, or need its files. When the task or
/// set ends, its successors are released, to be taken one at a time.
class Successors {
 public:
  /// A task whose predecessor has ended.
  struct Released {
    TaskId task;
    WorkId predecessor;
    std::string failure;  ///< How the predecessor ended. Empty if it completed.
    bool is_last;         ///< The task has no other predecessor left to be released by.
  };

  void add(const WorkId& predecessor, const TaskId& task);

  /// Releases the successors of an ended task or set. `failure` is empty if it completed.
  void release(const WorkId& predecessor, std::string failure);

  [[nodiscard]] bool has_released() const { return !released_.empty(); }
  [[nodiscard]] bool has_released_failure() const { return !released_failures_.empty(); }
  [[nodiscard]] Released take_released();

  /// Counts a task as a borrower of the files that `spec` names. `return_files` undoes this.
  void borrow_files(const TaskSpec& spec);
  void return_files(const TaskSpec& spec);

  /// Returns whether the record of a task or set must be kept for its successors.
  [[nodiscard]] bool is_awaited(const WorkId& id) const;

 private:
  struct Batch {
    WorkId predecessor;
    std::vector<TaskId> tasks;  ///< The oldest is last.
    std::string failure;
  };

  std::unordered_map<WorkId, IdSequence<TaskId>> waiting_;
  std::deque<Batch> released_;
  std::unordered_map<TaskId, std::uint32_t> entries_;  // How often a task is in those two.
  std::multiset<WorkId> released_failures_;  // Predecessors in `released_` that did not complete.
  std::unordered_map<WorkId, std::uint64_t> lenders_;  // Borrower counts by task or set.
};

}  // namespace vcp::scheduler
