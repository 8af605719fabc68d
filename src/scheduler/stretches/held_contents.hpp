// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "records/tasks.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// Reports which content the tasks with checkpoints begin and cease to refer to. It compares each
/// record with its predecessor, so the code that moves states around has nothing to count.
class HeldContents {
 public:
  explicit HeldContents(Tasks& tasks) : tasks_(tasks) {}

  void restore(const Task& task);

  /// Must be called before the tasks are published.
  void publish(Changes& changes);

 private:
  /// The digests and sizes, sorted, once for each reference.
  using References = std::vector<std::pair<Digest, std::uint64_t>>;

  [[nodiscard]] static References references_of(const Task& task);
  void compare(const Task& task, Changes& changes);

  Tasks& tasks_;
  std::unordered_map<TaskId, References> held_;
};

}  // namespace vcp::scheduler
