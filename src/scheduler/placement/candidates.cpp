// SPDX-License-Identifier: Apache-2.0
#include "candidates.hpp"

#include <algorithm>

#include "counter.hpp"
#include "vcp/base/check.hpp"
#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// How many nodes are sampled in the search for one that is unrelated to a task's other nodes.
constexpr std::size_t kMaxSamples = 32;

/// Flags for what a candidate has in common with the nodes already involved in a task.
constexpr int kSameRegion = 1;
constexpr int kSameOwner = 2;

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
  const Node& record = nodes_[node];
  return own.withheld == 0 && accepts_work(record) && record.slots_free() > own.reserved_slots;
}

bool Candidates::has_memory_for(Handle node, const TaskClass& task_class) const {
  const Node& record = nodes_[node];
  return has_memory(record, record.memory_with(task_class.memory_mb) + by_node_[node].reserved_mb);
}

void Candidates::refresh() {
  while (const auto node = nodes_.take_stale()) refresh(*node);
}

void Candidates::refresh(Handle node) {
  const bool ready = polls_.wants_lease(node) && has_free_slot(node);
  if (!ready && !by_node_[node].ready) return;
  for (TaskClass* const each : queues_.indexed()) {
    if (ready && has_memory_for(node, *each)) {
      nodes_.put_into(each->ready, node);
    } else {
      each->ready.erase(node);
    }
  }
  by_node_[node].ready = ready;
}

void Candidates::index_new_classes() {
  while (TaskClass* const fresh = queues_.take_unindexed()) {
    for (Handle node = 0; node < by_node_.size(); ++node) {
      if (by_node_[node].ready && has_memory_for(node, *fresh)) nodes_.put_into(fresh->ready, node);
    }
  }
}

/// Removes a node from one index until the next `refresh`.
void Candidates::set_aside(ReadyNodes& ready, Handle node) {
  if (!ready.contains(node)) return;
  ready.erase(node);
  nodes_.mark_stale(node);
}

void Candidates::set_aside_excluded(const Queue& queue) {
  ReadyNodes& ready = queue.task_class->ready;
  for (const NodeId& id : queue.excluded) {
    if (const auto node = nodes_.find(id)) set_aside(ready, *node);
  }
  if (queue.excluded_owners.empty() && !queue.excludes_transient) return;
  const std::vector<Handle> all = ready.all();
  for (const Handle node : all) {
    const std::string& owner = nodes_[node].registration.owner;
    if (std::ranges::binary_search(queue.excluded_owners, owner) ||
        (queue.excludes_transient && nodes_[node].is_transient())) {
      set_aside(ready, node);
    }
  }
}

// --- Picking nodes

bool Candidates::may_have_nodes_for(const Queue& queue) const {
  const std::size_t between_polls = queue.width > 1 ? polls_.recent_pollers().size() : 0;
  return queue.task_class->ready.size() + between_polls >= queue.width;
}

std::vector<Handle> Candidates::pick(const Task& task, const Queue& queue) {
  ReadyNodes& ready = queue.task_class->ready;
  set_aside_excluded(queue);
  std::vector<Handle> more;
  if (queue.width > 1 && ready.size() < queue.width) more = recent_pollers_for(queue);
  std::vector<Handle> chosen;
  if (ready.size() + more.size() < queue.width) return chosen;
  while (chosen.size() < queue.width && ready.size() > 0) {
    chosen.push_back(choose(task, ready));
    if (chosen.size() < queue.width) ready.erase(chosen.back());
  }
  const std::size_t missing = queue.width - chosen.size();
  chosen.insert(chosen.end(), more.begin(), more.begin() + static_cast<std::ptrdiff_t>(missing));
  for (const Handle node : chosen) {
    VCP_CHECK(has_memory_for(node, *queue.task_class));
    nodes_.mark_stale(node);
  }
  return chosen;
}

bool Candidates::is_idle_for(Handle node, const TaskClass& task_class) const {
  return polls_.wants_lease(node) && nodes_[node].leases < nodes_[node].registration.threads &&
         has_free_slot(node) && has_memory_for(node, task_class);
}

/// Returns the nodes that could run a queue's tasks and are between two polls. Using them means
/// that a gang does not have to wait until all its nodes poll at the same time.
std::vector<Handle> Candidates::recent_pollers_for(const Queue& queue) {
  polls_.prune_recent_pollers();
  std::vector<Handle> suitable;
  for (const Handle node : polls_.recent_pollers()) {
    if (queue.excludes_transient && nodes_[node].is_transient()) continue;
    if (has_free_slot(node) && has_memory_for(node, *queue.task_class) &&
        meets(nodes_[node], queue.task_class->ready.constraints()) &&
        !std::ranges::binary_search(queue.excluded, nodes_[node].id())) {
      suitable.push_back(node);
    }
  }
  return suitable;
}

Handle Candidates::choose(const Task& task, ReadyNodes& ready) {
  if (replication_of(task).votes()) return choose_unrelated(task, ready.all());
  return ready.choose(random_, nodes_.regions());
}

/// Picks a random node, preferring first an owner and then a region not yet involved in the task.
Handle Candidates::choose_unrelated(const Task& task, const std::vector<Handle>& all) {
  std::vector<const Registration*> involved;
  const auto involve = [&](const NodeId& id) {
    if (const Node* const node = nodes_.find_record(id)) involved.push_back(&node->registration);
  };
  for (const Lease& lease : task.leases) involve(lease.node);
  for (const NodeResult& node_result : task.node_results) involve(node_result.lease.node);
  const auto overlap = [&](Handle node) {
    const Registration& candidate = nodes_[node].registration;
    int shared = 0;
    for (const Registration* other : involved) {
      if (other->owner == candidate.owner) shared |= kSameOwner;
      if (other->region == candidate.region) shared |= kSameRegion;
    }
    return shared;
  };
  const std::size_t start = random_.below(all.size());
  Handle best = all[start];
  int least = overlap(best);
  const auto consider = [&](Handle candidate) {
    const int shared = overlap(candidate);
    if (shared >= least) return;
    best = candidate;
    least = shared;
  };
  // Sample a few nodes. Scan all if there are only a few, or if no sample had an uninvolved owner.
  for (std::size_t i = 0; least > 0 && i < kMaxSamples && all.size() > kMaxSamples; ++i) {
    consider(all[random_.below(all.size())]);
  }
  const bool look_at_all = all.size() <= kMaxSamples || least >= kSameOwner;
  for (std::size_t i = 1; look_at_all && least > 0 && i < all.size(); ++i) {
    consider(all[(start + i) % all.size()]);
  }
  return best;
}

// --- Reserving nodes

void Candidates::reserve(const Task& gang, const Queue& queue, std::vector<Handle>& reserved) {
  ReadyNodes& ready = queue.task_class->ready;
  if (ready.size() == 0 && polls_.recent_pollers().empty()) return;
  for (const Handle node : reserved) set_aside(ready, node);
  set_aside_excluded(queue);
  const auto keep = [&](Handle node) {
    ++by_node_[node].reserved_slots;
    by_node_[node].reserved_mb += queue.task_class->memory_mb;
    nodes_.mark_stale(node);
    reserved.push_back(node);
  };
  while (reserved.size() < queue.width && ready.size() > 0) {
    keep(choose(gang, ready));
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
  nodes_.mark_stale(node);
}

void Candidates::withhold(const std::vector<Handle>& nodes, int step) {
  for (const Handle node : nodes) {
    adjust(by_node_[node].withheld, step);
    nodes_.mark_stale(node);
  }
}

}  // namespace vcp::scheduler
