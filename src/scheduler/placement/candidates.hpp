// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "draws/draws.hpp"
#include "draws/presence.hpp"
#include "matches.hpp"
#include "prefetch.hpp"
#include "queues/queues.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "rooms.hpp"
#include "vcp/base/random.hpp"

namespace vcp::scheduler {

/// Returns the precedence of a task that has no reservation and is in no line.
[[nodiscard]] inline Precedence usual_precedence(const TaskEntry& entry) {
  return {.inverse_priority = entry.ticket.share.inverse_priority};
}

/// Keeps the openings of each class up to date, and picks nodes from them. A free thread anywhere
/// goes before a place in a node's queue.
class Candidates {
 public:
  struct Parts {
    Random& random;
    Classes& classes;
    Queues& queues;
    Nodes& nodes;
    Polls& polls;
    Presence& presence;
    Draws& draws;
    Matches& matches;
    Prefetch& prefetch;
    const Rooms& rooms;
  };
  explicit Candidates(const Parts& parts) : parts_(parts) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);
  void remove_node(Handle node);

  /// Updates the entries of all nodes that have changed, and indexes the classes that need it.
  void refresh();

  /// Returns whether a task of the class with this priority may fit. This is a quick estimate.
  [[nodiscard]] bool may_have_room(const TaskClass& task_class,
                                   std::uint8_t inverse_priority) const;

  /// Returns a bound on the memory that a task of the queue could get without claims of its own.
  [[nodiscard]] static std::uint64_t largest_room(const Queue& queue);

  /// Picks as many nodes as a queued task needs, or none. `reserved` are those that it has claims
  /// on. Call `refresh` afterwards.
  [[nodiscard]] std::vector<Handle> pick(const TaskEntry& entry, Precedence precedence,
                                         const std::vector<Handle>& reserved);

  /// Returns how the task would start on the node, if that suits it and asks for work. A gang also
  /// takes a node that is between two polls, so that not all have to ask at the same time.
  [[nodiscard]] std::optional<Start> start_on(Handle node, const TaskEntry& entry,
                                              Precedence precedence) const;

  /// Returns whether the node asks for work, and could start the task without delay.
  [[nodiscard]] bool is_idle_for(Handle node, const TaskEntry& entry) const;

 private:
  /// A node with claims that asks for work, and the last of these claims.
  using Claimed = std::pair<Precedence, Handle>;

  struct State {
    std::optional<Precedence> last_claim;  ///< Set if it is in `claimed_`.
    std::uint64_t picked_in = 0;           ///< The number of the last pick that took it.
  };

  /// A search for the nodes of one task.
  struct Pick {
    const TaskEntry& entry;
    Precedence precedence;
    std::vector<Handle> nodes = {};

    [[nodiscard]] bool is_complete() const { return nodes.size() == entry.queue->width; }
  };

  void refresh(Handle node, std::span<const Match> matches);
  void set_claimed(Handle node, std::optional<Precedence> last_claim);
  void pick_drawn(Pick& pick, const std::vector<Handle>& reserved);
  void pick_open(Pick& pick, Start start);
  void pick_claimed(Pick& pick, Start start);
  void pick_if_able(Pick& pick, Handle node, Start start);
  [[nodiscard]] Openings::Slot select(const TaskEntry& entry, ReadyNodes& ready);

  const Parts parts_;
  std::vector<State> by_node_;  // Indexed by handle.
  std::set<Claimed, std::greater<>> claimed_;
  std::uint64_t picks_ = 0;
};

}  // namespace vcp::scheduler
