// SPDX-License-Identifier: Apache-2.0
#include "candidates.hpp"

#include <algorithm>

#include "counter.hpp"
#include "vcp/base/check.hpp"
#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// How many nodes are examined in the search for one that suits a task better.
constexpr std::size_t kMaxSamples = 32;

}  // namespace

// --- Indexes

void Candidates::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
}

void Candidates::remove_node(Handle node) {
  refresh(node);
  VCP_CHECK(!by_node_[node].ready && by_node_[node].reserved_slots == 0);
}

bool Candidates::has_free_slot(Handle node) const {
  const Availability& own = by_node_[node];
  const Node& record = parts_.nodes[node];
  return own.withheld == 0 && accepts_work(record) && record.slots_free() > own.reserved_slots;
}

bool Candidates::has_memory_for(Handle node, const TaskClass& task_class) const {
  const Node& record = parts_.nodes[node];
  return has_memory(record, record.memory_with(task_class.memory_mb) + by_node_[node].reserved_mb);
}

void Candidates::refresh() {
  while (const auto node = parts_.nodes.take_stale()) refresh(*node);
}

void Candidates::refresh(Handle node) {
  const bool ready = parts_.polls.wants_lease(node) && has_free_slot(node);
  for (TaskClass* const each : parts_.queues.with_quorums()) refresh_pool(node, *each, ready);
  if (!ready && !by_node_[node].ready) return;
  for (TaskClass* const each : parts_.queues.indexed()) {
    if (ready && has_memory_for(node, *each)) {
      parts_.nodes.put_into(each->ready, node);
    } else {
      each->ready.erase(node);
    }
  }
  by_node_[node].ready = ready;
}

void Candidates::refresh_pool(Handle node, TaskClass& task_class, bool ready) {
  parts_.presence.update(node, ready);
  parts_.draws.update(node, task_class, ready && has_memory_for(node, task_class));
}

void Candidates::index_new_classes() {
  while (TaskClass* const fresh = parts_.queues.take_unindexed()) {
    for (Handle node = 0; node < by_node_.size(); ++node) {
      if (by_node_[node].ready && has_memory_for(node, *fresh))
        parts_.nodes.put_into(fresh->ready, node);
      if (fresh->quorums && parts_.nodes.is_in_use(node))
        refresh_pool(node, *fresh, by_node_[node].ready);
    }
  }
}

/// Removes a node from one index until the next `refresh`.
void Candidates::set_aside(ReadyNodes& ready, Handle node) {
  if (!ready.contains(node)) return;
  ready.erase(node);
  parts_.nodes.mark_stale(node);
}

void Candidates::set_aside_excluded(const Queue& queue) {
  ReadyNodes& ready = queue.task_class->ready;
  for (const NodeId& id : queue.excluded) {
    if (const auto node = parts_.nodes.find(id)) set_aside(ready, *node);
  }
  if (queue.excluded_owners.empty() && !queue.excludes_transient && !queue.excludes_probation &&
      queue.relatives.empty() && queue.time_need.seconds == 0) {
    return;
  }
  const std::vector<Handle> all = ready.all();
  for (const Handle node : all) {
    if (queue.excludes(parts_.nodes[node])) set_aside(ready, node);
  }
}

// --- Picking nodes

bool Candidates::may_have_nodes_for(const Queue& queue) const {
  const std::size_t between_polls = queue.width > 1 ? parts_.polls.recent_pollers().size() : 0;
  return queue.task_class->ready.size() + between_polls >= queue.width;
}

std::vector<Handle> Candidates::pick(const TaskEntry& entry) {
  const Task& task = *entry.record;
  const Queue& queue = *entry.queue;
  ReadyNodes& ready = queue.task_class->ready;
  set_aside_excluded(queue);
  if (parts_.draws.governs(entry)) {
    std::vector<Handle> drawn;
    if (queue.width > 1) {
      drawn = available_of_drawn(entry, {});
    } else if (const std::optional<Handle> first = parts_.draws.choose_first(*queue.task_class)) {
      drawn.push_back(*first);
    }
    if (drawn.size() < queue.width) drawn.clear();
    return drawn;
  }
  std::vector<Handle> more;
  if (queue.width > 1 && ready.size() < queue.width) more = recent_pollers_for(queue);
  std::vector<Handle> chosen;
  if (ready.size() + more.size() < queue.width) return chosen;
  while (chosen.size() < queue.width && ready.size() > 0) {
    chosen.push_back(choose(task, *queue.task_class));
    if (chosen.size() < queue.width) ready.erase(chosen.back());
  }
  const std::size_t missing = queue.width - chosen.size();
  chosen.insert(chosen.end(), more.begin(), more.begin() + static_cast<std::ptrdiff_t>(missing));
  for (const Handle node : chosen) {
    VCP_CHECK(has_memory_for(node, *queue.task_class));
    parts_.nodes.mark_stale(node);
  }
  return chosen;
}

bool Candidates::is_idle_for(Handle node, const TaskClass& task_class) const {
  return parts_.polls.wants_lease(node) &&
         parts_.nodes[node].leases < parts_.nodes[node].registration.threads &&
         has_room_for(node, task_class);
}

/// Returns the nodes that could run a queue's tasks and are between two polls. Using them means
/// that a gang does not have to wait until all its nodes poll at the same time.
std::vector<Handle> Candidates::recent_pollers_for(const Queue& queue) {
  parts_.polls.prune_recent_pollers();
  std::vector<Handle> suitable;
  for (const Handle node : parts_.polls.recent_pollers()) {
    if (has_room_for(node, *queue.task_class) && !queue.excludes(parts_.nodes[node]) &&
        meets(parts_.nodes[node], queue.task_class->ready.constraints())) {
      suitable.push_back(node);
    }
  }
  return suitable;
}

/// Returns the nodes that were drawn for a gang, are not `reserved` yet, and could start it now.
std::vector<Handle> Candidates::available_of_drawn(const TaskEntry& gang,
                                                   const std::vector<Handle>& reserved) {
  std::vector<Handle> nodes = parts_.draws.draw_gang(gang, reserved);
  std::erase_if(nodes, [&](Handle node) {
    return std::ranges::find(reserved, node) != reserved.end() || !parts_.polls.is_polling(node) ||
           !has_room_for(node, gang.ticket.task_class) || gang.queue->excludes(parts_.nodes[node]);
  });
  return nodes;
}

Handle Candidates::choose(const Task& task, TaskClass& task_class) {
  ReadyNodes& ready = task_class.ready;
  const Handle chosen = replication_of(task).votes()
                            ? choose_unrelated(task, ready.all())
                            : ready.choose(parts_.random, parts_.nodes.regions());
  // Declaring much time must not get one party into the quorums of others.
  if (task_class.quorums && !task_class.quorums->pool.is_one_party()) return chosen;
  return prefer_more_time(chosen, time_limit(task), ready.all());
}

/// Replaces a node that may end before the task does by one that has a free thread and more time.
Handle Candidates::prefer_more_time(Handle chosen, Duration limit, const std::vector<Handle>& all) {
  if (parts_.nodes[chosen].has_time(limit)) return chosen;
  const auto time_of = [&](Handle node) { return parts_.nodes[node].time_left.value_or(limit); };
  const std::size_t start = parts_.random.below(all.size());
  for (std::size_t i = 0; i < std::min(all.size(), kMaxSamples) && time_of(chosen) < limit; ++i) {
    const Handle node = all[(start + i) % all.size()];
    const bool has_free_thread =
        parts_.nodes[node].leases < parts_.nodes[node].registration.threads;
    if (has_free_thread && time_of(node) > time_of(chosen)) chosen = node;
  }
  return chosen;
}

/// Picks a random node, if possible of an owner that is not yet involved in the task.
Handle Candidates::choose_unrelated(const Task& task, const std::vector<Handle>& all) {
  const std::vector<std::string> involved = parts_.nodes.owners_involved(task);
  const std::size_t start = parts_.random.below(all.size());
  for (std::size_t i = 0; i < std::min(all.size(), kMaxSamples); ++i) {
    const Handle node = all[(start + i) % all.size()];
    if (!std::ranges::binary_search(involved, parts_.nodes[node].registration.owner)) return node;
  }
  return all[start];
}

// --- Reserving nodes

void Candidates::reserve(const TaskEntry& gang, std::vector<Handle>& reserved) {
  const Queue& queue = *gang.queue;
  ReadyNodes& ready = queue.task_class->ready;
  if (ready.size() == 0 && parts_.polls.recent_pollers().empty()) return;
  const auto keep = [&](Handle node) {
    ++by_node_[node].reserved_slots;
    by_node_[node].reserved_mb += queue.task_class->memory_mb;
    parts_.nodes.mark_stale(node);
    reserved.push_back(node);
  };
  if (parts_.draws.governs(gang)) {
    for (const Handle node : available_of_drawn(gang, reserved)) {
      if (reserved.size() < queue.width) keep(node);
    }
    // The order in which the nodes became free must not decide which of them share a rank.
    for (std::size_t i = reserved.size(); reserved.size() == queue.width && i > 1; --i) {
      std::swap(reserved[i - 1], reserved[parts_.random.below(i)]);
    }
    return;
  }
  for (const Handle node : reserved) set_aside(ready, node);
  set_aside_excluded(queue);
  while (reserved.size() < queue.width && ready.size() > 0) {
    keep(choose(*gang.record, *queue.task_class));
    ready.erase(reserved.back());
  }
  if (reserved.size() == queue.width) return;
  for (const Handle node : recent_pollers_for(queue)) {
    const bool known = std::ranges::find(reserved, node) != reserved.end();
    if (!known && reserved.size() < queue.width) keep(node);
  }
}

void Candidates::release(Handle node, std::uint64_t memory_mb) {
  adjust(by_node_[node].reserved_slots, -1);
  by_node_[node].reserved_mb -= memory_mb;
  parts_.nodes.mark_stale(node);
}

void Candidates::withhold(const std::vector<Handle>& nodes, int step) {
  for (const Handle node : nodes) {
    adjust(by_node_[node].withheld, step);
    parts_.nodes.mark_stale(node);
  }
}

}  // namespace vcp::scheduler
