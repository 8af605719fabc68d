// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <vector>

#include "draws/draws.hpp"
#include "prefetch.hpp"
#include "queues/openings.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"

namespace vcp::scheduler {

/// The precedence of a task among the claims on a node. It must leave room for those that sort
/// before it, so no claim holds back a higher priority.
struct Precedence {
  static constexpr std::uint64_t kInLine = UINT64_MAX - 1;
  static constexpr std::uint64_t kUnreserved = UINT64_MAX;

  std::uint8_t inverse_priority = kPriorities;
  std::uint64_t reservation = kUnreserved;  ///< They are numbered in the order of their creation.

  friend auto operator<=>(const Precedence&, const Precedence&) = default;
};

/// A thread and some memory that a node keeps for a task.
struct Claim {
  Precedence precedence;
  std::uint64_t memory_mb = 0;
  bool is_exclusive = false;  ///< Nothing may start beside it.
};

/// Says what a node can take, given its leases, its window and the claims on it. Claims come from
/// reservations, and from the first task in the node's line.
class Rooms {
 public:
  struct Parts {
    Nodes& nodes;
    const Leases& leases;
    const Draws& draws;
    const Prefetch& prefetch;
  };
  explicit Rooms(const Parts& parts) : parts_(parts) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);

  /// Adds a claim, or replaces the one with the same precedence.
  void put_claim(Handle node, const Claim& claim);
  void drop_claim(Handle node, Precedence precedence);

  [[nodiscard]] bool is_reserved(Handle node) const { return !claims_[node].empty(); }

  /// Returns the precedence of the claim that sorts first, or last, if the node has any.
  [[nodiscard]] std::optional<Precedence> first_claim(Handle node) const;
  [[nodiscard]] std::optional<Precedence> last_claim(Handle node) const;

  /// Returns the node's room as if it had no claims, or nullopt if it can take no lease at all.
  [[nodiscard]] std::optional<Room> unclaimed(Handle node) const;

  /// Returns the part of `room` that the claims leave to a task with this precedence.
  [[nodiscard]] Room beside_claims(Handle node, Room room, Precedence precedence) const;

  /// Returns how the task would start on the node, or nullopt if there is no room for it.
  [[nodiscard]] std::optional<Start> start_of(Handle node, const TaskEntry& entry,
                                              Precedence precedence) const;

 private:
  void for_each_claim(Handle node, auto visit) const;

  const Parts parts_;
  std::vector<std::vector<Claim>> claims_;  // Indexed by handle.
};

}  // namespace vcp::scheduler
