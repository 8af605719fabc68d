// SPDX-License-Identifier: Apache-2.0
#include "presence.hpp"

#include <utility>

#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {

void Presence::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
}

void Presence::remove_node(Handle node) {
  by_node_[node] = {};
  departures_.drop(node);
}

void Presence::start() {
  for (Handle node = 0; node < by_node_.size(); ++node) {
    if (nodes_.is_in_use(node)) keep(node, settings_.heartbeat_interval);
  }
}

void Presence::update(Handle node, bool is_ready) {
  State& state = by_node_[node];
  if (is_ready) state.is_suspended = false;
  const bool was_active = std::exchange(state.was_active, is_active(node));
  if (state.was_active) return;
  if (was_active || (polls_.is_polling(node) && state.until <= clock_.now())) {
    keep(node, kNextPollGrace);
  }
}

void Presence::suspend(Handle node) {
  by_node_[node].is_suspended = true;
  nodes_.mark_stale(node);
}

bool Presence::is_present(Handle node) const {
  const Node& record = nodes_[node];
  if (!accepts_work(record)) return false;
  if (by_node_[node].is_suspended) return false;
  if (polls_.wants_lease(node)) return true;
  if (is_paused(record)) return false;
  return record.leases > 0 || by_node_[node].was_active || by_node_[node].until > clock_.now();
}

void Presence::advance() {
  while (const auto node = departures_.take_due(clock_.now())) nodes_.mark_stale(*node);
}

bool Presence::is_active(Handle node) const {
  return polls_.wants_lease(node) || nodes_[node].leases > 0;
}

void Presence::keep(Handle node, Duration time) {
  by_node_[node].until = clock_.now() + time;
  departures_.set(by_node_[node].until, node);
}

}  // namespace vcp::scheduler
