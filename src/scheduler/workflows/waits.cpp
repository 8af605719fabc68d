// SPDX-License-Identifier: Apache-2.0
#include "waits.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "setbacks.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// One call of `pending_reasons` stops after looking at this many nodes and predecessors.
constexpr std::size_t kMaxLooksPerCall = 10'000;

/// Returns why a node is among those that the key excludes.
Obstacle cause_of_exclusion(const Node& node, const Task& task, const QueueKey& key) {
  const NodeId& id = node.id();
  for (const NodeResult& result : task.node_results) {
    if (result.lease.node == id)
      return result.is_viable() ? Obstacle::took_part : Obstacle::refuted;
  }
  if (std::ranges::count(task.leases, id, &Lease::node) > 0) return Obstacle::took_part;
  if (std::ranges::binary_search(key.excluded, id)) {
    if (std::ranges::count(task.failures, id, &Attempt::node) > 0) return Obstacle::failed;
    const bool has_let_go = std::ranges::count(*task.drops, id, &Drop::node) > 0 ||
                            (task.handed_back_by && *task.handed_back_by == id) ||
                            is_unfit(node, task);
    return has_let_go ? Obstacle::handed_back : Obstacle::excluded;
  }
  if (std::ranges::binary_search(key.excluded_owners, node.registration.owner)) {
    return Obstacle::same_owner;
  }
  if (key.only) return Obstacle::excluded;
  if (!key.time_need.is_met_by(node)) return Obstacle::ends_soon;
  if (key.relatives.include(node)) return Obstacle::related;
  return key.excludes_transient && node.is_transient() ? Obstacle::transient : Obstacle::probation;
}

}  // namespace

WaitStatus Waits::status_of(Time now, const TaskEntry& entry) const {
  WaitStatus status = assess(now, entry);
  if (entry.record->status == TaskStatus::pending &&
      status.waiting_for != WaitReason::other_tasks) {
    status.position =
        status.drawn ? 0 : parts_.queues.position(entry.record->id, entry.ticket.share);
  }
  if (const std::uint8_t priority = entry.ticket.share.priority();
      priority != entry.record->spec->priority) {
    status.capped_priority = priority;
  }
  return status;
}

std::vector<WaitReason> Waits::pending_reasons(Time now, std::span<const TaskId> ids) const {
  std::unordered_map<const Queue*, WaitReason> by_queue;
  std::size_t looks = 0;
  const auto reason_of = [&](const TaskEntry* entry) {
    if (entry == nullptr || entry->record->status != TaskStatus::pending)
      return WaitReason::nothing;
    looks += entry->record->spec->after->work.size();
    if (parts_.dependencies.has_open(*entry->record)) return WaitReason::other_tasks;
    const bool is_typical = waits_like_its_queue(*entry);
    if (const auto known = by_queue.find(entry->queue); is_typical && known != by_queue.end()) {
      return known->second;
    }
    looks += parts_.nodes.handle_limit();
    const WaitReason reason = assess(now, *entry).waiting_for;
    if (is_typical) by_queue.emplace(entry->queue, reason);
    return reason;
  };
  std::vector<WaitReason> reasons;
  for (const TaskId& id : ids) {
    reasons.push_back(reason_of(parts_.tasks.find_active(id)));
    if (++looks >= kMaxLooksPerCall) break;
  }
  return reasons;
}

/// Returns whether nothing but the task's queue decides why it waits: it has no history with any
/// node, is no gang, and has no reservation.
bool Waits::waits_like_its_queue(const TaskEntry& entry) const {
  return entry.queue != nullptr && entry.queue->width == 1 && entry.record->started == 0 &&
         !entry.record->stretches && parts_.reservations.find(entry) == nullptr;
}

/// Decides why a task waits. It leaves out the position, which takes a look at every queue.
WaitStatus Waits::assess(Time now, const TaskEntry& entry) const {
  const Task& task = *entry.record;
  WaitStatus status;
  count_nodes(entry, parts_.backlog.key_for(entry), status);
  std::optional<Time> back_off_end = parts_.backlog.back_off_end(task.id);
  if (status.eligible() < status.nodes_needed) {
    // A node that the task avoids only for a moment is not missing.
    count_nodes(entry, parts_.backlog.strict_key_for(entry), status);
    if (!back_off_end && status.eligible() >= status.nodes_needed) {
      back_off_end = parts_.backlog.avoidance_end(task.id);
    }
  }
  if (status.eligible() < status.nodes_needed) {
    back_off_end = std::max(back_off_end, count_resting_nodes(entry, status));
  }
  if (task.status != TaskStatus::pending) {
    status.waiting_for =
        task.status == TaskStatus::verifying ? WaitReason::verification : WaitReason::result;
    for (const Lease& lease : task.leases) {
      const LiveLease& live = parts_.leases.at(lease.epoch);
      if (live.stage == LeaseStage::preparing) status.preparing.push_back(lease.epoch);
      if (parts_.leases.awaits_thread(lease.epoch)) status.queued.push_back(lease.epoch);
      if (live.awaits_storage) status.unstored.push_back(lease.node);
    }
    return status;
  }
  if (parts_.dependencies.has_open(task)) {
    parts_.dependencies.list_open(task, status);
    status.waiting_for = WaitReason::other_tasks;
    return status;
  }
  status.fit_node_until = setbacks::end_of_wait_for_fit_node(task, parts_.settings);
  if (back_off_end > parts_.clock.to_monotonic(now)) {
    status.waiting_for = WaitReason::back_off;
    status.until = parts_.clock.to_wall(*back_off_end);
  } else if (status.eligible() < status.nodes_needed) {
    status.waiting_for = WaitReason::eligible_nodes;
  } else if (entry.queue && !entry.queue->is_within_quota()) {
    status.waiting_for = WaitReason::quota;
  } else if (const Reservation* const reservation = parts_.reservations.find(entry)) {
    status.waiting_for = WaitReason::reservation;
    for (const Handle node : reservation->nodes) status.reserved.push_back(parts_.nodes[node].id());
  } else if (entry.queue && entry.queue->width > 1 &&
             parts_.reservations.is_out_of_patience(entry) &&
             parts_.reservations.has_enough_nodes(entry)) {
    status.waiting_for = WaitReason::reservation;  // It has not had to defend a node yet.
  } else if (status.drawn || status.eligible() == status.nodes_with(Obstacle::busy)) {
    status.waiting_for = WaitReason::free_slots;
  } else {
    status.waiting_for =
        status.nodes_with(Obstacle::reserved) > 0 ? WaitReason::reservation : WaitReason::turn;
  }
  return status;
}

void Waits::count_nodes(const TaskEntry& entry, const QueueKey& key, WaitStatus& status) const {
  const Task& task = *entry.record;
  status.nodes = {};
  if (task.status != TaskStatus::verifying && next_rank_to_run(task)) {
    status.nodes_needed = key.width;
    status.only_to_confirm = key.excludes_probation;
  }
  if (const auto drawn = parts_.draws.awaited_node(entry)) status.drawn = parts_.nodes[*drawn].id();
  if (key.only && !key.only->empty() && status.nodes_needed > 0) status.drawn = key.only->front();
  for (Handle node = 0; node < parts_.nodes.handle_limit(); ++node) {
    if (parts_.nodes.is_in_use(node))
      ++status.nodes.at(std::to_underlying(obstacle_of(node, entry, key)));
  }
}

/// Counts the nodes in a cooldown as busy if the task then has enough, and returns when the first
/// of them gets work again. A node earns a cooldown just by compiling a large program.
std::optional<Time> Waits::count_resting_nodes(const TaskEntry& entry, WaitStatus& status) const {
  const QueueKey key = parts_.backlog.strict_key_for(entry);
  const TaskSpec& spec = *entry.record->spec;
  std::optional<Time> first;
  std::uint64_t resting = 0;
  for (Handle node = 0; node < parts_.nodes.handle_limit(); ++node) {
    if (!parts_.nodes.is_in_use(node) || !parts_.nodes.cooldown_end(node)) continue;
    const Node& record = parts_.nodes[node];
    if (record.status() != NodeStatus::online || key.excludes(record) ||
        !has_memory(record, spec) || !meets(record, spec.requirements.constraints)) {
      continue;
    }
    first = earlier(first, parts_.nodes.cooldown_end(node));
    ++resting;
  }
  if (status.eligible() + resting < status.nodes_needed) return std::nullopt;
  status.nodes.at(std::to_underlying(Obstacle::unsuitable)) -= resting;
  status.nodes.at(std::to_underlying(Obstacle::busy)) += resting;
  return first;
}

Obstacle Waits::obstacle_of(Handle node, const TaskEntry& entry, const QueueKey& key) const {
  const Task& task = *entry.record;
  const Node& record = parts_.nodes[node];
  if (!has_memory(record, *task.spec) || !meets(record, task.spec->requirements.constraints)) {
    return Obstacle::unsuitable;
  }
  if (key.excludes(record)) return cause_of_exclusion(record, task, key);
  if (!accepts_work(record)) return Obstacle::unsuitable;
  if (is_paused(record) || !has_room(record, *task.spec)) return Obstacle::busy;
  const Precedence first{.inverse_priority = 0, .reservation = 0};
  if (parts_.rooms.start_of(node, entry, first) &&
      !parts_.rooms.start_of(node, entry, usual_precedence(entry))) {
    return Obstacle::reserved;
  }
  const bool will_ask = parts_.polls.is_polling(node) || parts_.presence.is_present(node);
  return will_ask ? Obstacle::none : Obstacle::not_asking;
}

}  // namespace vcp::scheduler
