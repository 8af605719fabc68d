// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "candidates.hpp"
#include "matches.hpp"
#include "queues/queues.hpp"

namespace vcp::scheduler {

/// Decides in which order the lanes get to start tasks: by priority, then by their owners' shares,
/// then those that few nodes suit, and then by age.
///
/// A *round* lasts for one placement. It includes only the classes in which something has changed.
class Turns {
 public:
  struct Parts {
    const Classes& classes;
    const Shares& shares;
    Queues& queues;
    const Matches& matches;
    const Candidates& candidates;
  };
  explicit Turns(const Parts& parts) : parts_(parts) {}

  void begin_round();

  /// Returns the lane whose turn it is, or null if all have had theirs.
  [[nodiscard]] Lane* next();

  /// Leaves the lane out for the rest of the round.
  void pass_over(Lane& lane);
  void end_round();

  [[nodiscard]] bool goes_before(const Lane& a, const Lane& b) const;

 private:
  /// A class, and what its first lane had when it was filed.
  struct Entry {
    std::uint8_t inverse_priority = 0;
    Standing standing;
    std::uint64_t breadth = 0;
    TaskId first;
    TaskClass* task_class = nullptr;

    friend auto operator<=>(const Entry&, const Entry&) = default;
  };

  [[nodiscard]] Lane* first_lane(TaskClass& task_class);
  [[nodiscard]] std::uint64_t breadth_of(const Lane& lane) const;
  void file(TaskClass& task_class, const Lane* first);

  const Parts parts_;
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> filed_;
  std::vector<TaskClass*> taken_;  // They were in the running for the last turn.
  std::vector<TaskClass*> with_passed_lanes_;
};

}  // namespace vcp::scheduler
