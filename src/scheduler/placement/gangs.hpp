// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "candidates.hpp"
#include "clock.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "records/tasks.hpp"
#include "timers.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// The nodes reserved for a queued gang that has waited too long.
struct Reservation {
  TaskEntry* gang = nullptr;
  Time review_at;
  std::vector<Handle> nodes = {};
  std::optional<Time> complete_since = {};
};

/// Reserves nodes for gangs. A gang that has waited too long reserves nodes as they become free
/// until it has enough, so that small tasks cannot starve it. Gangs cannot deadlock: they are
/// served in a fixed order, a gang takes over the slots of later ones that cannot start either, and
/// a gang that cannot get enough nodes reserves none. A node's unreserved slots remain available to
/// other tasks (backfilling).
class Gangs {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    const Nodes& nodes;
    const Polls& polls;
    Tasks& tasks;
    Candidates& candidates;
  };
  explicit Gangs(const Parts& parts) : parts_(parts) {}

  /// Starts the time that a queued gang waits before it reserves nodes.
  void wait(const TaskId& gang);

  /// Drops the timer and the reservation of a task that is leaving its queue, if it has any.
  void forget(const TaskEntry& entry);

  /// Releases all reservations of a node that is being removed or is registering again.
  void release_node(Handle node);

  /// Opens a reservation for each gang that has waited long enough.
  void advance();
  [[nodiscard]] std::optional<Time> next_event() const;

  /// Serves the reservations in order, from position `at`. Stops at the first one whose gang can
  /// start now and returns it, or returns null. The caller must start that gang before continuing.
  [[nodiscard]] const Reservation* serve(std::size_t& at);

  /// Returns the task's reservation, or null.
  [[nodiscard]] const Reservation* find(const TaskEntry& entry) const;
  [[nodiscard]] bool has_reservations() const { return !reservations_.empty(); }

 private:
  [[nodiscard]] bool may_reserve(const TaskEntry& gang) const;
  [[nodiscard]] bool can_start(const Reservation& reservation) const;
  void fill(Reservation& reservation);
  void release_unusable(Reservation& reservation);
  void release_incomplete_after(std::size_t at);
  void release(Reservation& reservation, Handle node);

  const Parts parts_;
  KeyedTimers<TaskId> waits_;              // When a gang starts to reserve nodes.
  std::vector<Reservation> reservations_;  // In the order in which they are served.
};

}  // namespace vcp::scheduler
