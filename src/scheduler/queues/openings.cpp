// SPDX-License-Identifier: Apache-2.0
#include "openings.hpp"

namespace vcp::scheduler {

Openings::Slot Openings::add_slot(Handle node) {
  if (free_slots_.empty()) {
    places_.push_back({.node = node});
    return static_cast<Slot>(places_.size() - 1);
  }
  const Slot slot = free_slots_.back();
  free_slots_.pop_back();
  places_[slot].node = node;
  return slot;
}

void Openings::remove_slot(Slot slot) {
  erase(slot);
  places_[slot] = {};
  free_slots_.push_back(slot);
}

void Openings::put(Slot slot, Room room, const Node& node, RegionId region, std::uint64_t version) {
  Place& place = places_[slot];
  if (place.state == State::unlisted) {
    place.in_all = static_cast<std::uint32_t>(all_.size());
    all_.push_back(place.node);
    slots_of_all_.push_back(slot);
  } else if (place.state == State::full || place.room.start != room.start) {
    leave_shelf(slot);
  }
  place.state = State::ready;
  place.room = room;
  Shelf& shelf = shelves_[std::to_underlying(room.start)];
  shelf.ready.put(slot, node, region, version);
  if (room.memory_mb == 0) mark_full(shelf, slot);
}

void Openings::erase(Slot slot) {
  Place& place = places_[slot];
  if (place.state == State::unlisted) return;
  leave_shelf(slot);
  place.state = State::unlisted;
  // Fill the gap with the last element.
  places_[slots_of_all_.back()].in_all = place.in_all;
  all_[place.in_all] = all_.back();
  slots_of_all_[place.in_all] = slots_of_all_.back();
  all_.pop_back();
  slots_of_all_.pop_back();
}

std::uint64_t Openings::largest_room(Start start) const {
  const Shelf& shelf = shelves_[std::to_underlying(start)];
  if (shelf.ready.size() > 0) return UINT64_MAX;
  return shelf.full.empty() ? 0 : shelf.full.rbegin()->first;
}

/// Takes the node with the least room that suffices, which leaves larger gaps to larger tasks.
void Openings::bring_back_one(Shelf& shelf, std::uint64_t memory_mb) {
  const auto fitting = shelf.full.lower_bound({memory_mb, 0});
  if (fitting == shelf.full.end()) return;
  shelf.ready.put_back(fitting->second);
  places_[fitting->second].state = State::ready;
  shelf.full.erase(fitting);
}

void Openings::mark_full(Shelf& shelf, Slot slot) {
  shelf.ready.erase(slot);
  shelf.full.emplace(places_[slot].room.memory_mb, slot);
  places_[slot].state = State::full;
}

void Openings::leave_shelf(Slot slot) {
  const Place& place = places_[slot];
  Shelf& shelf = shelves_[std::to_underlying(place.room.start)];
  if (place.state == State::full) {
    shelf.full.erase({place.room.memory_mb, slot});
  } else {
    shelf.ready.erase(slot);
  }
}

}  // namespace vcp::scheduler
