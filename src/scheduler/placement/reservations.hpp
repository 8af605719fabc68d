// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "clock.hpp"
#include "draws/draws.hpp"
#include "matches.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "records/tasks.hpp"
#include "rooms.hpp"
#include "turns.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// The nodes that keep room for a queued task.
struct Reservation {
  TaskEntry* task = nullptr;
  Precedence precedence;
  std::vector<Handle> nodes = {};
  bool is_exclusive = false;  ///< See Claim.
};

/// Keeps smaller tasks from starving one that needs much memory, several nodes or a free thread.
///
/// A task that has waited for long enough reserves a node at the moment when a task behind it would
/// start there. It still starts wherever room appears first. Reservations cannot deadlock, because
/// each ignores the claims of later ones.
class Reservations {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    Queues& queues;
    Tasks& tasks;
    const Nodes& nodes;
    const Polls& polls;
    const Leases& leases;
    Draws& draws;
    const Matches& matches;
    Rooms& rooms;
    const Turns& turns;
  };
  explicit Reservations(const Parts& parts) : parts_(parts) {}

  /// Lets the tasks that `starting` would overtake on the node reserve it. Returns whether one did,
  /// in which case the caller must refresh the candidates, and pick again.
  [[nodiscard]] bool protect(const TaskEntry& starting, Handle node);

  /// Returns whether a queued task has waited for long enough to reserve nodes.
  [[nodiscard]] bool is_out_of_patience(const TaskEntry& entry) const {
    return parts_.clock.now() - entry.not_before >= parts_.settings.gang_patience;
  }

  /// Returns whether enough of a queued task's nodes work or ask for work.
  [[nodiscard]] bool has_enough_nodes(const TaskEntry& entry) const;

  /// Returns the first reservation that sorts after `precedence`, or the very first, or null.
  [[nodiscard]] const Reservation* first_after(std::optional<Precedence> precedence) const;

  /// Adapts a reservation after its task has failed to start.
  void note_waiting(Precedence precedence);

  /// Returns the task's reservation, or null.
  [[nodiscard]] const Reservation* find(const TaskEntry& entry) const;

  /// Ends the reservation of a task that is leaving its queue, if it has one.
  void forget(const TaskEntry& entry);

  /// Releases a node that is being removed or is registering again.
  void release_node(Handle node);

  /// Releases the nodes that are no longer worth waiting for.
  void advance();
  [[nodiscard]] std::optional<Time> next_event() const;

 private:
  [[nodiscard]] bool is_overtaken(const Lane& lane, const TaskEntry& starting) const;
  [[nodiscard]] bool is_busy_elsewhere(const Lane& lane) const;
  [[nodiscard]] bool reserve_for(const Lane& lane, const TaskEntry& starting, Handle node);
  [[nodiscard]] bool reserve(TaskEntry& entry, Handle node);
  [[nodiscard]] bool may_open(const TaskEntry& entry) const;
  [[nodiscard]] bool is_worth_waiting_for(Handle node, const TaskEntry& entry) const;
  [[nodiscard]] bool give_up_one_for(Reservation& reservation, Handle node);
  void put_claim(const Reservation& reservation, Handle node);
  void release_if(auto is_unwanted);

  const Parts parts_;
  std::map<Precedence, Reservation> all_;
  std::map<TaskId, Precedence> by_task_;
  std::uint64_t last_number_ = 0;
  Time review_at_;
};

}  // namespace vcp::scheduler
