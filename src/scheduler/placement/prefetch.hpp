// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "clock.hpp"
#include "draws/draws.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "timers.hpp"

namespace vcp::scheduler {

/// Returns whether the task's next lease must get a thread at once.
[[nodiscard]] bool needs_free_thread(const Task& task);

/// Decides how many leases a node may hold beyond its threads, and which of them it must give up
/// again. The number that it may hold is its *window*. docs/internals/placement.md has the reasons.
class Prefetch {
 public:
  struct Parts {
    const StepClock& clock;
    const Queues& queues;
    Nodes& nodes;
    const Leases& leases;
    const Draws& draws;
  };
  explicit Prefetch(const Parts& parts) : parts_(parts) {}

  /// Gives a new node's handle a closed window.
  void add_node(Handle node);

  /// Returns whether a node whose threads are all taken may get another lease.
  [[nodiscard]] bool has_window(Handle node) const;

  /// Has `advance` mark the node as stale once its window may have closed.
  void watch(Handle node);
  void advance();

  /// Records that the node is about to get a lease.
  void note_start(Handle node);
  void note_result(Handle node);

  /// Narrows the window of a node that has not run a prefetched lease, for whatever reason.
  void note_return(Handle node);

  /// Returns the leases that the node's last heartbeat shows waiting for too long, and that
  /// somebody has a reason to take from it.
  [[nodiscard]] std::vector<Epoch> to_recall(Handle node) const;

 private:
  /// A node's results in two consecutive horizons.
  struct Pace {
    Time since;
    Time last_result_at;
    std::uint32_t current = 0;
    std::uint32_t previous = 0;
    std::uint32_t debt = 0;  ///< In results that it has to return.
    bool is_watched = false;
  };

  [[nodiscard]] bool is_paced(Handle node) const;
  [[nodiscard]] Duration horizon_of(Handle node) const;
  [[nodiscard]] bool is_worth_recalling(const LiveLease& lease) const;

  const Parts parts_;
  std::vector<Pace> by_node_;  // Indexed by handle.
  TimerQueue<Handle> lapses_;
};

}  // namespace vcp::scheduler
