// SPDX-License-Identifier: Apache-2.0
#include "gangs.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// The most gangs that can hold reservations at the same time.
constexpr std::size_t kMaxReservations = 16;

/// The number of review periods that a complete reservation waits for a node to poll.
constexpr int kPollWaitPeriods = 5;

std::pair<std::uint8_t, TaskId> serving_order(const Reservation& reservation) {
  const Task& gang = *reservation.gang->record;
  return {inverse_priority(*gang.spec), gang.id};
}

}  // namespace

void Gangs::wait(const TaskId& gang) {
  waits_.set(parts_.clock.now() + parts_.settings.gang_patience, gang);
}

void Gangs::forget(const TaskEntry& entry) {
  waits_.drop(entry.record->id);
  const auto found = std::ranges::find(reservations_, &entry, &Reservation::gang);
  if (found == reservations_.end()) return;
  while (!found->nodes.empty()) release(*found, found->nodes.back());
  reservations_.erase(found);
}

void Gangs::release_node(Handle node) {
  for (Reservation& reservation : reservations_) {
    const bool is_reserved = std::ranges::find(reservation.nodes, node) != reservation.nodes.end();
    if (is_reserved) release(reservation, node);
  }
}

void Gangs::advance() {
  while (const auto id = waits_.take_due(parts_.clock.now())) {
    TaskEntry& gang = parts_.tasks.at(*id);
    if (reservations_.size() == kMaxReservations || !may_reserve(gang)) {
      wait(*id);
      continue;
    }
    Reservation fresh{.gang = &gang,
                      .review_at = parts_.clock.now() + parts_.settings.gang_patience};
    const auto at =
        std::ranges::upper_bound(reservations_, serving_order(fresh), {}, serving_order);
    reservations_.insert(at, std::move(fresh));
  }
}

std::optional<Time> Gangs::next_event() const {
  std::optional<Time> first = waits_.next();
  for (const Reservation& each : reservations_) first = earlier(first, each.review_at);
  return first;
}

const Reservation* Gangs::serve(std::size_t& at) {
  while (at < reservations_.size()) {
    Reservation& reservation = reservations_[at];
    if (reservation.review_at <= parts_.clock.now()) {
      const TaskEntry& gang = *reservation.gang;
      if (!may_reserve(gang)) {
        forget(gang);
        wait(gang.record->id);
        continue;
      }
      reservation.review_at = parts_.clock.now() + parts_.settings.gang_patience;
      release_unusable(reservation);
      if (!reservation.complete_since) release_incomplete_after(at);
    }
    fill(reservation);
    parts_.candidates.refresh();
    if (can_start(reservation)) return &reservation;
    ++at;
  }
  return nullptr;
}

const Reservation* Gangs::find(const TaskEntry& entry) const {
  const auto found = std::ranges::find(reservations_, &entry, &Reservation::gang);
  return found == reservations_.end() ? nullptr : &*found;
}

/// Returns whether a reservation could succeed: the gang's owner may run another task, and there
/// are enough eligible nodes.
bool Gangs::may_reserve(const TaskEntry& gang) const {
  VCP_CHECK(gang.queue != nullptr);  // A task that leaves its queue is forgotten here as well.
  const auto may_run_it = [&gang](const Node& node) {
    return accepts_work(node) && gang.queue->time_need.is_met_by(node);
  };
  return gang.queue->listed &&
         parts_.nodes.has_eligible(*gang.record->spec, gang.queue->width, may_run_it);
}

bool Gangs::can_start(const Reservation& reservation) const {
  return reservation.complete_since && reservation.gang->queue->listed &&
         std::ranges::all_of(reservation.nodes, [this](Handle node) {
           const Node& record = parts_.nodes[node];
           return parts_.polls.is_polling(node) && accepts_work(record) && record.slots_free() > 0;
         });
}

/// Adds ready nodes to the reservation, up to the number that it still needs.
void Gangs::fill(Reservation& reservation) {
  if (reservation.complete_since) return;
  const TaskEntry& gang = *reservation.gang;
  parts_.candidates.reserve(gang, reservation.nodes);
  if (reservation.nodes.size() < gang.queue->width) return;
  reservation.complete_since = parts_.clock.now();
  parts_.candidates.withhold(reservation.nodes, 1);
}

/// Releases the nodes that can no longer run the gang, or have kept it waiting for too long.
void Gangs::release_unusable(Reservation& reservation) {
  const bool timed_out =
      reservation.complete_since && parts_.clock.now() - *reservation.complete_since >=
                                        parts_.settings.gang_patience * kPollWaitPeriods;
  const auto& wanted = reservation.gang->ticket.task_class.ready.constraints();
  const std::vector<Handle> reserved = reservation.nodes;
  for (const Handle node : reserved) {
    const bool unusable = !accepts_work(parts_.nodes[node]) || !meets(parts_.nodes[node], wanted);
    if (unusable || (timed_out && !parts_.polls.is_polling(node))) release(reservation, node);
  }
}

/// Empties the incomplete reservations that are served after position `at`. They may have been
/// opened earlier and hold the very slots that this one needs, while it holds the ones they need.
void Gangs::release_incomplete_after(std::size_t at) {
  for (Reservation& later : std::span(reservations_).subspan(at + 1)) {
    if (later.complete_since) continue;
    while (!later.nodes.empty()) release(later, later.nodes.back());
  }
  parts_.candidates.refresh();
}

void Gangs::release(Reservation& reservation, Handle node) {
  if (reservation.complete_since) parts_.candidates.withhold(reservation.nodes, -1);
  reservation.complete_since.reset();
  std::erase(reservation.nodes, node);
  parts_.candidates.release(node, reservation.gang->ticket.task_class.memory_mb);
}

}  // namespace vcp::scheduler
