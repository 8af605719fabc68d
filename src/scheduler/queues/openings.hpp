// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "ready.hpp"

namespace vcp::scheduler {

/// A new lease gets either a thread at once, or a place in the node's own queue.
enum class Start : std::uint8_t { at_once, prefetched };

/// The room that a node has left for further leases.
struct Room {
  Start start = Start::at_once;
  std::uint64_t memory_mb = 0;
};

/// The nodes that ask for work and suit the tasks of one class, by the room that they have.
///
/// A class numbers its own nodes, so that it costs little if only a few suit it. The strategy
/// chooses without regard to memory. A node that then proves too full moves to a list that is
/// ordered by room, and returns for a task that fits, so no choice has to search.
class Openings {
 public:
  /// A node's number within the class.
  using Slot = std::uint32_t;

  explicit Openings(Strategy strategy)
      : shelves_{Shelf{ReadyNodes(strategy)}, Shelf{ReadyNodes(strategy)}} {}

  [[nodiscard]] Slot add_slot(Handle node);
  void remove_slot(Slot slot);
  [[nodiscard]] Handle node_in(Slot slot) const { return places_[slot].node; }

  /// Calls `visit(node)` with the node of each slot, whether it asks for work or not, until that
  /// returns false.
  void for_each_slot(auto visit) const {
    for (const Place& place : places_) {
      if (place.node != kNoNode && !visit(place.node)) return;
    }
  }

  /// Lists a node or updates its entry. See ReadyNodes::put for the last three arguments.
  void put(Slot slot, Room room, const Node& node, RegionId region, std::uint64_t version);
  void erase(Slot slot);

  /// Returns the listed nodes, in no particular order.
  [[nodiscard]] const std::vector<Handle>& all() const { return all_; }

  [[nodiscard]] bool is_empty(Start start) const {
    const Shelf& shelf = shelves_[std::to_underlying(start)];
    return shelf.ready.size() == 0 && shelf.full.empty();
  }

  /// Returns a bound on the memory that a task could get. It is exact after `choose` has failed.
  [[nodiscard]] std::uint64_t largest_room(Start start) const;

  /// Returns a node with enough room. `select(ready)` must return one of the slots in `ready`.
  [[nodiscard]] std::optional<Slot> choose(Room needed, auto select) {
    Shelf& shelf = shelves_[std::to_underlying(needed.start)];
    while (true) {
      bring_back_one(shelf, needed.memory_mb);
      if (shelf.ready.size() == 0) return std::nullopt;
      const Slot slot = select(shelf.ready);
      if (places_[slot].room.memory_mb >= needed.memory_mb) return slot;
      mark_full(shelf, slot);
    }
  }

 private:
  static constexpr Handle kNoNode = UINT32_MAX;

  enum class State : std::uint8_t { unlisted, ready, full };

  struct Place {
    Handle node = kNoNode;
    State state = State::unlisted;
    std::uint32_t in_all = 0;
    Room room = {};
  };

  struct Shelf {
    ReadyNodes ready;
    std::set<std::pair<std::uint64_t, Slot>> full = {};
  };

  void bring_back_one(Shelf& shelf, std::uint64_t memory_mb);
  void mark_full(Shelf& shelf, Slot slot);
  void leave_shelf(Slot slot);

  std::array<Shelf, 2> shelves_;  // Indexed by Start.
  std::vector<Place> places_;
  std::vector<Slot> free_slots_;
  std::vector<Handle> all_;
  std::vector<Slot> slots_of_all_;
};

}  // namespace vcp::scheduler
