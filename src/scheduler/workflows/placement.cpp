// SPDX-License-Identifier: Apache-2.0
#include "placement.hpp"

#include <algorithm>
#include <functional>
#include <queue>
#include <unordered_set>

#include "vcp/base/check.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// A task class and the first of its queues that is eligible for placement.
struct ClassHead {
  QueueOrder at;
  TaskClass* task_class = nullptr;

  friend bool operator>(const ClassHead& a, const ClassHead& b) { return a.at > b.at; }
};

}  // namespace

void Placement::place() {
  parts_.candidates.refresh();
  while (TaskEntry* const entry = parts_.draws.take_undrawn()) parts_.backlog.enqueue(*entry);
  parts_.candidates.index_new_classes();
  parts_.accounts.assign();
  serve_reservations();
  parts_.candidates.refresh();
  serve_lines();
  serve_queues();
  parts_.accounts.note_backlogs();
}

void Placement::serve_reservations() {
  std::size_t at = 0;
  while (const Reservation* const reservation = parts_.gangs.serve(at)) {
    start(*reservation->gang, reservation->nodes);  // This ends the reservation.
    parts_.candidates.refresh();
  }
}

void Placement::serve_lines() {
  while (const std::optional<Handle> node = parts_.draws.take_due_node()) {
    TaskEntry* const entry = parts_.draws.first_in_line(*node);
    if (entry == nullptr || !entry->ticket.task_class.ready.contains(*node)) continue;
    start(*entry, {*node});
    parts_.candidates.refresh();  // The node is due again if it is still ready.
  }
}

void Placement::serve_queues() {
  std::priority_queue<ClassHead, std::vector<ClassHead>, std::greater<>> turns;
  std::unordered_set<const Queue*> passed_over;  // Queues whose first task could not be placed.
  const auto take_turn = [&](TaskClass& task_class) {
    if (task_class.ready.size() == 0) return;
    const auto next = std::ranges::find_if(task_class.heads, [&](const QueueOrder& head) {
      return !passed_over.contains(head.queue);
    });
    if (next != task_class.heads.end()) turns.push({*next, &task_class});
  };
  for (TaskClass* const each : parts_.queues.indexed()) take_turn(*each);
  while (!turns.empty()) {
    const ClassHead turn = turns.top();
    turns.pop();
    TaskClass& task_class = *turn.task_class;
    // Earlier placements may have reordered the queue or used up the nodes.
    if (task_class.ready.size() > 0 && task_class.heads.contains(turn.at) &&
        !place_first(*turn.at.queue)) {
      passed_over.insert(turn.at.queue);
    }
    parts_.candidates.index_new_classes();
    take_turn(task_class);
  }
}

/// Places the first task of a queue. Returns false if too few ready nodes can run it.
bool Placement::place_first(const Queue& queue) {
  TaskEntry& entry = parts_.tasks.at(queue.tasks.front());
  if (parts_.gangs.find(entry) != nullptr || !parts_.candidates.may_have_nodes_for(queue))
    return false;
  if (queue.only) return return_to_seat(entry);
  if (queue.width == 1 && entry.record->started > 0 && parts_.draws.governs(entry)) {
    return draw_next_node(entry);
  }
  std::vector<Handle> chosen = parts_.candidates.pick(entry);
  const bool has_nodes = !chosen.empty();
  if (has_nodes) start(entry, std::move(chosen));
  parts_.candidates.refresh();
  return has_nodes;
}

/// Starts a task with checkpoints on a node that it is waiting for, if one of them is ready.
bool Placement::return_to_seat(TaskEntry& entry) {
  for (const NodeId& id : entry.queue->only.value()) {
    const std::optional<Handle> node = parts_.nodes.find(id);
    if (!node || !entry.ticket.task_class.ready.contains(*node)) continue;
    start(entry, {*node});
    parts_.candidates.refresh();
    return true;
  }
  return false;
}

/// Draws a node for a queued task, and either starts the task there or moves it to the node's line.
bool Placement::draw_next_node(TaskEntry& entry) {
  const QueueKey key = parts_.backlog.key_for(entry);
  const std::optional<Handle> node = parts_.draws.draw(*entry.record, key);
  if (!node) return false;
  if (key.task_class->ready.contains(*node)) {
    start(entry, {*node});
    parts_.candidates.refresh();
  } else {
    parts_.backlog.dequeue(entry);
    parts_.draws.line_up(entry, *node, key);
  }
  return true;
}

/// Leases the task to the chosen nodes: either all of its initial nodes, or one additional node.
void Placement::start(TaskEntry& entry, std::vector<Handle> chosen) {
  Task& task = parts_.tasks.edit(entry);
  const Replication policy = replication_of(task);
  const auto width = static_cast<std::uint32_t>(chosen.size());
  const std::optional<std::uint32_t> first = width == 1 ? next_rank_to_run(task) : 0;
  // The owner is within its quota, a gang starts whole, and no replica gets a second live lease.
  VCP_CHECK(entry.queue ? entry.queue->listed && width == entry.queue->width
                        : parts_.draws.awaited_node(entry) == chosen.front());
  VCP_CHECK(first && (width == 1 || task.leases.empty()));
  const bool continuing = task.status == TaskStatus::running;
  // A task without a queue has waited for its drawn node, and a seat continues an earlier choice.
  const bool skips_draw = entry.ticket.task_class.quorums && entry.queue && !entry.queue->only &&
                          task.checks.audit() != Audit::node && !parts_.draws.governs(entry);
  parts_.draws.note_start(entry, chosen.front());
  parts_.backlog.dequeue(entry);
  parts_.dependencies.forget(task.id);
  // Neighbours get different ranks. Among several parties, this would let a node pick its partner.
  if (width > 1 && policy.votes() && entry.ticket.task_class.quorums->pool.is_one_party()) {
    const auto host = [this](Handle node) { return parts_.nodes[node].host_of_party(); };
    if (!std::ranges::is_sorted(chosen, {}, host)) std::ranges::sort(chosen, {}, host);
  }
  for (std::uint32_t i = 0; i < width; ++i) {
    const Node& node = parts_.nodes[chosen[i]];
    parts_.planner.plan(task, node);
    const LeaseKind kind =
        parts_.planner.trusts(task, node) ? LeaseKind::trusted : LeaseKind::plain;
    parts_.leases.grant(entry, chosen[i], (*first + i) % policy.ranks, kind);
  }
  if (skips_draw && replication_of(task).votes()) task.checks.skip_draw();
  parts_.tasks.set_status(entry, TaskStatus::running);
  if (!continuing) parts_.queues.charge(entry.ticket.owner, inverse_priority(*task.spec), width);
  parts_.backlog.enqueue(entry);  // The task may need another replica.
}

}  // namespace vcp::scheduler
