// SPDX-License-Identifier: Apache-2.0
// Reservations for gangs. A gang that has waited too long reserves nodes as they become free until
// it has enough, so that small tasks cannot starve it. Gangs cannot deadlock: they are served in a
// fixed order, each slot is reserved for at most one gang, and a gang that cannot get enough nodes
// reserves none. A node's unreserved slots remain available to other tasks (backfilling).
#include <algorithm>

#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// The most gangs that can hold reservations at the same time.
constexpr std::size_t kMaxReservations = 16;

/// The number of review periods that a complete reservation waits for a node to poll.
constexpr int kPollWaitPeriods = 5;

}  // namespace

std::uint64_t Scheduler::State::eligible_nodes(const TaskClass& task_class) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(by_handle, [&](const NodeEntry* node) {
    return node && accepts_work(*node->record) &&
           node->record->registration.capabilities.memory_gb * 1024 >=
               static_cast<double>(task_class.memory_mb) &&
           meets(*node->record, task_class.ready.constraints());
  }));
}

/// Returns whether a reservation could succeed: the gang's owner may run another task, and there
/// are enough eligible nodes.
bool Scheduler::State::may_reserve(const TaskEntry& gang) const {
  return gang.queue->listed && eligible_nodes(*gang.task_class) >= gang.queue->width;
}

void Scheduler::State::reserve_for_aged() {
  while (const auto id = gang_ages.take_due(now)) {
    TaskEntry& entry = *find(*id);
    if (!entry.queue) continue;
    if (reservations.size() == kMaxReservations || !may_reserve(entry)) {
      gang_ages.set(now + settings.gang_patience, *id);
      continue;
    }
    const auto sort_key = [this](const Reservation& each) {
      return std::pair(inverse_priority(*tasks.at(each.task).record->spec), each.task);
    };
    Reservation fresh{.task = *id,
                      .width = entry.queue->width,
                      .nodes = {},
                      .review_at = now + settings.gang_patience,
                      .complete_since = {}};
    reservations.insert(std::ranges::upper_bound(reservations, sort_key(fresh), {}, sort_key),
                        std::move(fresh));
  }
}

void Scheduler::State::serve_reservations() {
  for (std::size_t i = 0; i < reservations.size();) {
    const TaskId id = reservations[i].task;
    if (reservations[i].review_at <= now) review(reservations[i]);
    if (i >= reservations.size() || reservations[i].task != id) continue;  // It was dropped.
    fill(reservations[i]);
    refresh_stale();
    const bool complete = reservations[i].complete_since.has_value();
    if (complete && tasks.at(id).queue->listed &&
        std::ranges::all_of(reservations[i].nodes,
                            [this](const NodeEntry* node) { return can_be_granted(*node); })) {
      const std::vector<NodeEntry*> chosen = reservations[i].nodes;
      start(tasks.at(id), chosen);  // This ends the reservation.
      refresh_stale();
      continue;
    }
    ++i;
  }
}

bool Scheduler::State::can_be_granted(const NodeEntry& node) const {
  return is_polling(node) && accepts_work(*node.record) && node.record->slots_free() > 0;
}

/// Adds ready nodes to the reservation, up to the number that it still needs.
void Scheduler::State::fill(Reservation& reservation) {
  TaskEntry& entry = tasks.at(reservation.task);
  ReadyNodes& ready = entry.task_class->ready;
  if (reservation.nodes.size() == reservation.width || ready.size() + recent_pollers.size() == 0)
    return;
  for (NodeEntry* node : reservation.nodes) {
    if (!ready.contains(node->handle)) continue;
    ready.erase(node->handle);
    mark_stale(*node);
  }
  set_aside(*entry.queue);
  const auto keep = [&](NodeEntry& node) {
    ++node.gang_slots;
    node.gang_mb += entry.task_class->memory_mb;
    mark_stale(node);
    reservation.nodes.push_back(&node);
  };
  while (reservation.nodes.size() < reservation.width && ready.size() > 0) {
    NodeEntry& node = choose(*entry.record, *entry.task_class);
    ready.erase(node.handle);
    keep(node);
  }
  if (reservation.nodes.size() < reservation.width) {
    for (NodeEntry* node : recent_pollers_for(*entry.queue)) {
      const bool known = std::ranges::find(reservation.nodes, node) != reservation.nodes.end();
      if (!known && reservation.nodes.size() < reservation.width) keep(*node);
    }
  }
  if (reservation.nodes.size() < reservation.width) return;
  reservation.complete_since = now;
  for (NodeEntry* node : reservation.nodes) {
    ++node->awaited_by;
    mark_stale(*node);
  }
}

/// Releases the nodes that have become unusable, or drops the reservation if it cannot succeed.
void Scheduler::State::review(Reservation& reservation) {
  TaskEntry& entry = tasks.at(reservation.task);
  reservation.review_at = now + settings.gang_patience;
  if (!may_reserve(entry)) {
    gang_ages.set(now + settings.gang_patience, reservation.task);
    return drop_reservation(reservation.task);
  }
  const bool timed_out =
      reservation.complete_since &&
      now - *reservation.complete_since >= settings.gang_patience * kPollWaitPeriods;
  const std::vector<NodeEntry*> kept = reservation.nodes;
  for (NodeEntry* node : kept) {
    const bool unusable = !accepts_work(*node->record) ||
                          !meets(*node->record, entry.task_class->ready.constraints());
    if (unusable || (timed_out && !is_polling(*node))) release(reservation, *node);
  }
}

void Scheduler::State::release(Reservation& reservation, NodeEntry& node) {
  if (reservation.complete_since) {
    for (NodeEntry* each : reservation.nodes) {
      --each->awaited_by;
      mark_stale(*each);
    }
    reservation.complete_since.reset();
  }
  std::erase(reservation.nodes, &node);
  --node.gang_slots;
  node.gang_mb -= tasks.at(reservation.task).record->spec->memory_mb();
  mark_stale(node);
}

void Scheduler::State::release_all(Reservation& reservation) {
  while (!reservation.nodes.empty()) release(reservation, *reservation.nodes.back());
}

/// Releases all reservations of a node that is being removed or is registering again.
void Scheduler::State::release_holds_on(NodeEntry& node) {
  for (Reservation& reservation : reservations) {
    const bool is_reserved = std::ranges::find(reservation.nodes, &node) != reservation.nodes.end();
    if (is_reserved) release(reservation, node);
  }
}

void Scheduler::State::drop_reservation(const TaskId& task) {
  const auto reservation = std::ranges::find(reservations, task, &Reservation::task);
  if (reservation == reservations.end()) return;
  release_all(*reservation);
  reservations.erase(reservation);
}

}  // namespace vcp::scheduler
