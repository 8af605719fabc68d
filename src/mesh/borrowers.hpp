// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

#include "pending.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/ids.hpp"

namespace vcp::mesh {

/// Decides when tasks get the lists of the files that they borrow from other tasks.
///
/// A small request can borrow 10,000 files, so the lists of all waiting tasks may not fit into
/// memory. Only the tasks at the front of each line get theirs. That holds up no task, because the
/// tasks of a line start in order anyway.
class Borrowers {
 public:
  /// Adds a task that is ready for its list. Does nothing if the task is here already.
  void add(const TaskId& task, const LineKind& line);

  /// Returns the tasks whose lists are to be made now, in the order of submission.
  [[nodiscard]] std::vector<TaskId> admit();

  /// Records the size of the list that an admitted task has got.
  void set_bytes(const TaskId& task, std::uint64_t bytes);

  /// Removes a task that has started or ended, if it is here.
  void remove(const TaskId& task);

 private:
  static constexpr std::uint64_t kMaxBytesPerLine = 64 << 20;
  /// Until the first list of a line is made, assume the longest paths.
  static constexpr std::uint64_t kFirstEstimateBytes = 12 << 20;
  /// Bounds how many lists are made at a time when large ones follow small ones.
  static constexpr std::uint64_t kMinEstimateBytes = 256 << 10;

  struct Window {
    IdSequence<TaskId> waiting;
    std::uint64_t tasks = 0;  // waiting or admitted
    std::uint64_t bytes = 0;  // of the admitted tasks
    std::uint64_t estimate_bytes = kFirstEstimateBytes;
  };
  using Windows = std::map<LineKind, Window>;

  struct Borrower {
    Windows::iterator window;
    std::uint64_t bytes = 0;
  };

  Windows windows_;
  std::unordered_map<TaskId, Borrower> borrowers_;
};

}  // namespace vcp::mesh
