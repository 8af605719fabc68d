// SPDX-License-Identifier: Apache-2.0
#include "rooms.hpp"

#include <algorithm>

#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// Returns the largest argument for which Node::memory_with stays within the node's memory.
std::uint64_t free_memory_of(const Node& node) {
  const std::uint64_t capacity = memory_mb_of(node);
  const std::uint64_t per_thread = capacity / node.registration.threads;
  return std::max(capacity - std::min(capacity, node.reserved_mb),
                  node.largest_mb <= per_thread ? per_thread : 0);
}

}  // namespace

// --- Claims

void Rooms::add_node(Handle node) {
  if (node >= claims_.size()) claims_.resize(node + 1);
}

void Rooms::put_claim(Handle node, const Claim& claim) {
  drop_claim(node, claim.precedence);
  claims_[node].push_back(claim);
}

void Rooms::drop_claim(Handle node, Precedence precedence) {
  std::erase_if(claims_[node], [&](const Claim& each) { return each.precedence == precedence; });
  parts_.nodes.mark_stale(node);
}

void Rooms::for_each_claim(Handle node, auto visit) const {
  for (const Claim& claim : claims_[node]) visit(claim);
  if (const TaskEntry* const first = parts_.draws.first_in_line(node)) {
    visit(Claim{.precedence = {first->ticket.share.inverse_priority, Precedence::kInLine},
                .memory_mb = first->ticket.needs.memory_mb});
  }
}

std::optional<Precedence> Rooms::first_claim(Handle node) const {
  std::optional<Precedence> first;
  for_each_claim(node, [&first](const Claim& each) {
    first = std::min(each.precedence, first.value_or(each.precedence));
  });
  return first;
}

std::optional<Precedence> Rooms::last_claim(Handle node) const {
  std::optional<Precedence> last;
  for_each_claim(node, [&last](const Claim& each) {
    last = std::max(each.precedence, last.value_or(each.precedence));
  });
  return last;
}

// --- Room

std::optional<Room> Rooms::unclaimed(Handle node) const {
  const Node& record = parts_.nodes[node];
  if (!accepts_work(record) || record.slots_free() == 0) return std::nullopt;
  const bool has_thread = has_free_thread(record);
  if (!has_thread && !parts_.prefetch.has_window(node)) return std::nullopt;
  return Room{has_thread ? Start::at_once : Start::prefetched, free_memory_of(record)};
}

/// The claims wait for as few of the oldest leases as they need. A new lease gets what is left once
/// those have ended, so it fills a gap without ever becoming one of them.
Room Rooms::beside_claims(Handle node, Room room, Precedence precedence) const {
  std::int64_t threads = 0;
  std::int64_t memory_mb = 0;
  bool is_closed = room.start == Start::prefetched;
  for_each_claim(node, [&](const Claim& claim) {
    if (claim.precedence >= precedence) return;
    --threads;
    memory_mb -= static_cast<std::int64_t>(claim.memory_mb);
    is_closed = is_closed || claim.is_exclusive;
  });
  if (threads == 0) return room;
  if (is_closed) return {room.start, 0};

  const Node& record = parts_.nodes[node];
  threads += std::int64_t{record.registration.threads} - record.leases;
  memory_mb += static_cast<std::int64_t>(memory_mb_of(record)) -
               static_cast<std::int64_t>(record.reserved_mb);
  for (const Epoch epoch : parts_.leases.held_by(node)) {
    if (threads >= 0 && memory_mb >= 0) break;
    ++threads;
    memory_mb += static_cast<std::int64_t>(parts_.leases.at(epoch).memory_mb);
  }
  if (threads <= 0 || memory_mb <= 0) return {room.start, 0};
  return {room.start, std::min(room.memory_mb, static_cast<std::uint64_t>(memory_mb))};
}

std::optional<Start> Rooms::start_of(Handle node, const TaskEntry& entry,
                                     Precedence precedence) const {
  const std::optional<Room> room = unclaimed(node);
  if (!room || (room->start == Start::prefetched && needs_free_thread(*entry.record))) return {};
  if (beside_claims(node, *room, precedence).memory_mb < entry.ticket.needs.memory_mb) return {};
  return room->start;
}

}  // namespace vcp::scheduler
