// SPDX-License-Identifier: Apache-2.0
#include "placement.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {

void Placement::place() {
  parts_.shares.set_capacity(parts_.nodes.counts().threads, parts_.nodes.counts().memory_mb);
  parts_.candidates.refresh();
  while (TaskEntry* const entry = parts_.draws.take_undrawn()) parts_.backlog.enqueue(*entry);
  parts_.candidates.refresh();
  parts_.accounts.assign();

  parts_.turns.begin_round();
  std::optional<Precedence> served;
  while (true) {
    serve_lines();
    Lane* const lane = parts_.turns.next();
    const Reservation* const reservation = parts_.reservations.first_after(served);
    if (reservation != nullptr && (lane == nullptr || reservation->precedence.inverse_priority <=
                                                          lane->share().inverse_priority)) {
      served = reservation->precedence;
      serve(*reservation);
    } else if (lane != nullptr) {
      serve(*lane);
    } else {
      break;
    }
    parts_.candidates.refresh();
  }
  parts_.turns.end_round();
  parts_.accounts.note_backlogs();
  parts_.matches.drop_idle_classes();
}

void Placement::serve_lines() {
  while (const std::optional<Handle> node = parts_.draws.take_due_node()) {
    TaskEntry* const entry = parts_.draws.first_in_line(*node);
    if (entry == nullptr) continue;
    const Precedence precedence{entry->ticket.share.inverse_priority, Precedence::kInLine};
    if (!parts_.candidates.start_on(*node, *entry, precedence)) continue;
    start(*entry, {*node});
    parts_.candidates.refresh();  // The node is due again if it is still ready.
  }
}

void Placement::serve(const Reservation& reservation) {
  TaskEntry& entry = *reservation.task;
  if (awaits_draw(entry)) return parts_.reservations.forget(entry);  // The mesh has grown.
  std::vector<Handle> chosen;
  if (entry.queue->is_within_quota()) {
    chosen = pick(entry, reservation.precedence, reservation.nodes);
  }
  if (chosen.empty()) return parts_.reservations.note_waiting(reservation.precedence);
  start(entry, std::move(chosen));
}

/// Tries the lane's oldest task, and then smaller ones. The room that is left is only a bound, so
/// the smallest has to be tried before the lane is passed over.
void Placement::serve(Lane& lane) {
  const Queue& oldest = lane.oldest();
  if (try_first_of(oldest)) return;
  const Queue& smallest = lane.smallest();
  if (smallest.needs->memory_mb < oldest.needs->memory_mb) {
    const Queue* const fitting =
        lane.fitting(std::min(oldest.needs->memory_mb - 1, Candidates::largest_room(oldest)));
    if (fitting != nullptr && fitting != &smallest && try_first_of(*fitting)) return;
    if (try_first_of(smallest)) return;
  }
  parts_.turns.pass_over(lane);
}

/// Returns whether anything has changed: the queue's first task has left it, or a task that it
/// would have overtaken has reserved one of its nodes.
bool Placement::try_first_of(const Queue& queue) {
  TaskEntry& entry = parts_.tasks.at(queue.tasks.front());
  if (parts_.reservations.find(entry) != nullptr) return false;  // It has been tried already.
  if (awaits_draw(entry)) return draw_next_node(entry);
  std::vector<Handle> chosen = pick(entry, usual_precedence(entry), {});
  if (chosen.empty()) {
    parts_.candidates.refresh();
    return false;
  }
  const auto is_taken = [&](Handle node) { return parts_.reservations.protect(entry, node); };
  if (std::ranges::none_of(chosen, is_taken)) start(entry, std::move(chosen));
  return true;
}

/// A task with checkpoints that is waiting for certain nodes takes the first that has room.
std::vector<Handle> Placement::pick(const TaskEntry& entry, Precedence precedence,
                                    const std::vector<Handle>& reserved) {
  if (!entry.queue->only) return parts_.candidates.pick(entry, precedence, reserved);
  for (const NodeId& id : *entry.queue->only) {
    const std::optional<Handle> node = parts_.nodes.find(id);
    if (node && parts_.candidates.start_on(*node, entry, precedence)) return {*node};
  }
  return {};
}

bool Placement::awaits_draw(const TaskEntry& entry) const {
  return entry.record->started > 0 && entry.queue->width == 1 && !entry.queue->only &&
         parts_.draws.governs(entry);
}

/// Draws a node for a queued task, and either starts the task there or moves it to the node's line.
bool Placement::draw_next_node(TaskEntry& entry) {
  const QueueKey key = parts_.backlog.key_for(entry);
  const std::optional<Handle> node = parts_.draws.draw(*entry.record, key);
  if (!node) return false;
  if (parts_.candidates.start_on(*node, entry, usual_precedence(entry))) {
    start(entry, {*node});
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
  VCP_CHECK(entry.queue ? entry.queue->is_within_quota() && width == entry.queue->width
                        : parts_.draws.awaited_node(entry) == chosen.front());
  VCP_CHECK(first && (width == 1 || task.leases.empty()));
  // A task without a queue has waited for its drawn node, and a seat continues an earlier choice.
  const bool skips_draw = entry.ticket.task_class().quorums && entry.queue && !entry.queue->only &&
                          task.checks.audit() != Audit::node && !parts_.draws.governs(entry);
  parts_.draws.note_start(entry, chosen.front());
  parts_.shares.note_start(entry.ticket.share,
                           parts_.shares.size_of(entry.ticket.needs.memory_mb, width));
  parts_.backlog.dequeue(entry);
  parts_.dependencies.forget(task.id);
  // Neighbours get different ranks. Among several parties, this would let a node pick its partner.
  if (width > 1 && policy.votes() && entry.ticket.task_class().quorums->pool.is_one_party()) {
    const auto host = [this](Handle node) { return parts_.nodes[node].host_of_party(); };
    if (!std::ranges::is_sorted(chosen, {}, host)) std::ranges::sort(chosen, {}, host);
  }
  for (std::uint32_t i = 0; i < width; ++i) {
    const Node& node = parts_.nodes[chosen[i]];
    VCP_CHECK(has_room(node, *task.spec) && meets(node, task.spec->requirements.constraints));
    parts_.prefetch.note_start(chosen[i]);
    parts_.planner.plan(task, node);
    const LeaseKind kind =
        parts_.planner.trusts(task, node) ? LeaseKind::trusted : LeaseKind::plain;
    parts_.leases.grant(entry, chosen[i], (*first + i) % policy.ranks, kind);
  }
  if (skips_draw && replication_of(task).votes()) task.checks.skip_draw();
  parts_.tasks.set_status(entry, TaskStatus::running);
  parts_.backlog.enqueue(entry);  // The task may need another replica.
}

}  // namespace vcp::scheduler
