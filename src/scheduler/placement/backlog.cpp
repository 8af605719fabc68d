// SPDX-License-Identifier: Apache-2.0
#include "backlog.hpp"

#include <algorithm>
#include <utility>

#include "replication/quorum.hpp"

namespace vcp::scheduler {

void Backlog::enqueue(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (entry.queue || task.status == TaskStatus::verifying || !next_rank_to_run(task)) return;
  QueueKey key{.owner = &entry.ticket.owner,
               .task_class = &entry.ticket.task_class,
               .inverse_priority = inverse_priority(*task.spec),
               .width = nodes_needed(task),
               .continuing = task.status == TaskStatus::running,
               .excluded = barred_nodes(task),
               .excluded_owners = barred_owners(task),
               .excludes_transient = avoids_transient_nodes(task)};
  avoid_tried_nodes(entry, key.excluded);
  if (key.width > 1) gangs_.wait(task.id);
  entry.queue = queues_.add(task.id, key);
}

std::vector<std::string> Backlog::barred_owners(const Task& task) const {
  std::vector<std::string> owners;
  if (!replication_of(task).distinct_owners) return owners;
  const auto bar = [&](const NodeId& id) {
    if (const Node* const node = nodes_.find_record(id)) owners.push_back(node->registration.owner);
  };
  for (const NodeResult& node_result : task.node_results) bar(node_result.lease.node);
  for (const Lease& lease : task.leases) bar(lease.node);
  sort_unique(owners);
  return owners;
}

/// Excludes, for a short while, the nodes that failed the task or handed it back.
void Backlog::avoid_tried_nodes(const TaskEntry& entry, std::vector<NodeId>& excluded) {
  const Task& task = *entry.record;
  const Time until = entry.not_before + settings_.prefer_other_node;
  if (until <= clock_.now() || (task.failures.empty() && !task.handed_back_by)) return;
  for (const Attempt& attempt : task.failures) excluded.push_back(attempt.node);
  if (task.handed_back_by) excluded.push_back(*task.handed_back_by);
  sort_unique(excluded);
  avoidances_.set(until, task.id);
}

void Backlog::dequeue(TaskEntry& entry) {
  const TaskId& id = entry.record->id;
  if (entry.queue) queues_.remove(id, std::exchange(entry.queue, nullptr));
  back_offs_.drop(id);
  avoidances_.drop(id);
  gangs_.forget(entry);
}

void Backlog::update_queue(TaskEntry& entry) {
  if (entry.queue == nullptr) return;
  dequeue(entry);
  enqueue(entry);
}

void Backlog::back_off(TaskEntry& entry, Time until) {
  dequeue(entry);
  entry.not_before = until;
  tasks_.edit(entry).not_before = clock_.to_wall(until);
  back_offs_.set(until, entry.record->id);
}

void Backlog::restore(TaskEntry& entry) {
  const Task& task = *entry.record;
  // Wait no longer than the original back-off, in case the clock was fast when the task was stored.
  const Duration length =
      std::clamp(task.not_before - task.updated_at, Duration(0), settings_.max_retry_backoff);
  entry.not_before = std::min(clock_.to_monotonic(task.not_before), clock_.now() + length);
  if (entry.not_before > clock_.now()) return back_offs_.set(entry.not_before, task.id);
  enqueue(entry);
}

bool Backlog::has_other_nodes(const Task& task) const {
  const std::vector<NodeId> barred = barred_nodes(task);
  const std::vector<std::string> owners = barred_owners(task);
  const auto is_other = [&](const Node& node) {
    return !node.offline && !node.draining && !is_unfit(node, task) &&
           !std::ranges::binary_search(barred, node.id()) &&
           !std::ranges::binary_search(owners, node.registration.owner);
  };
  return nodes_.count_eligible(*task.spec, is_other) >= nodes_needed(task);
}

void Backlog::advance() {
  while (const auto id = back_offs_.take_due(clock_.now())) enqueue(tasks_.at(*id));
  while (const auto id = avoidances_.take_due(clock_.now())) update_queue(tasks_.at(*id));
}

std::optional<Time> Backlog::next_event(bool is_polling) const {
  return earlier(back_offs_.next(), is_polling ? avoidances_.next() : std::nullopt);
}

}  // namespace vcp::scheduler
