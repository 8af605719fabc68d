// SPDX-License-Identifier: Apache-2.0
#include "backlog.hpp"

#include <algorithm>
#include <utility>

#include "verification/rules/claims.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// A verified task avoids a node that has dropped it this often, for as long as it has other nodes.
constexpr std::uint32_t kMaxDropsPerNode = 3;

/// How often it checks that it still has them.
constexpr Duration kOtherNodesCheckInterval{10'000};

/// How long a verified task waits for a node with a seat that is away, and for one that is busy.
/// The latter may have to finish a task of an hour, and another that it has queued.
constexpr Duration kAbsentSeatWait = std::chrono::minutes(1);
constexpr Duration kBusySeatWait = std::chrono::hours(2);

/// How long a task waits for another node before one that was refuted may try again.
constexpr Duration kSecondChanceWait{5'000};

constexpr Duration kSeatCheckInterval{1'000};

}  // namespace

void Backlog::enqueue(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (entry.queue) return;
  if (task.status == TaskStatus::verifying || !next_rank_to_run(task)) {
    return parts_.draws.leave_line(entry);
  }
  QueueKey key = strict_key_for(entry);
  const std::optional<Time> avoids_until = avoid_tried_nodes(entry, key);
  if (parts_.draws.stays_in_line(entry, key)) return;
  if (avoids_until) avoidances_.set(*avoids_until, task.id);
  entry.queue = parts_.queues.add(task.id, key);
}

QueueKey Backlog::key_for(const TaskEntry& entry) const {
  if (entry.queue) return static_cast<const QueueKey&>(*entry.queue);
  QueueKey key = strict_key_for(entry);
  static_cast<void>(avoid_tried_nodes(entry, key));
  return key;
}

// Every submission comes here. Inlining lets the rules share one reading of the task's policy.
[[gnu::flatten]] QueueKey Backlog::strict_key_for(const TaskEntry& entry) const {
  const Task& task = *entry.record;
  return {.share = &entry.ticket.share,
          .needs = &entry.ticket.needs,
          .width = nodes_needed(task),
          .continuing = task.status == TaskStatus::running,
          .needs_thread = needs_free_thread(task),
          .excluded = barred_nodes(task),
          .excluded_owners = barred_owners(task),
          .excludes_transient = avoids_transient_nodes(task),
          .excludes_probation = seeks_confirmation(task),
          .time_need = *task.time_need};
}

std::vector<std::string> Backlog::barred_owners(const Task& task) const {
  if (!replication_of(task).distinct_owners) return {};
  return parts_.nodes.owners_involved(task);
}

Relatives Backlog::relatives_of(const Task& task) const {
  if (task.started == 0 || !replication_of(task).votes()) return {};
  Relatives relatives{.hosts = parts_.nodes.hosts_involved(task)};
  for (const NodeResult& result : task.node_results) {
    const BoxedOptional<Holder>& holder = result.lease.holder;
    if (holder) relatives.answers.emplace_back(holder->joined_with, result.reported_at);
  }
  return relatives;
}

/// Excludes each kind of relatives for as long as other nodes are present. Returns whether the task
/// has any relatives.
bool Backlog::avoid_relatives(const Task& task, QueueKey& key) const {
  Relatives all = relatives_of(task);
  if (all.empty()) return false;
  const auto avoid = [&](auto& excluded, auto& wanted) {
    excluded = std::move(wanted);
    if (!excluded.empty() && !has_nodes_for(task, key, /*only_present=*/true)) excluded.clear();
  };
  avoid(key.relatives.hosts, all.hosts);
  avoid(key.relatives.answers, all.answers);
  return true;
}

/// Excludes the nodes that have held up a task with checkpoints, if another is free. Returns
/// whether it did. Among several parties, a fast colluder could use that to force a new draw.
bool Backlog::avoid_slow_nodes(const Task& task, QueueKey& key) const {
  const std::vector<NodeId>& slow = task.stretches->slow_nodes;
  if (slow.empty() || is_fetching_state(task)) return false;
  // Absent nodes count too, because a colluder can choose its moment.
  std::optional<std::string> party;
  const auto is_second_party = [&party](const Node& node) {
    if (!party) party = node.party();
    return node.party() != *party;
  };
  if (parts_.nodes.has_eligible(*task.spec, 1, is_second_party)) return false;
  QueueKey without = key;
  without.excluded.insert(without.excluded.end(), slow.begin(), slow.end());
  sort_unique(without.excluded);
  const auto is_free = [&](const Node& node) {
    return !without.excludes(node) && accepts_work(node) && has_room(node, *task.spec) &&
           !node.is_on_probation() &&
           parts_.presence.is_present(parts_.nodes.find(node.id()).value());
  };
  if (!parts_.nodes.has_eligible(*task.spec, key.width, is_free)) return false;
  key = std::move(without);
  return true;
}

/// Restricts a task with checkpoints to the nodes that have a seat, if it is waiting for any. A new
/// draw for each stretch would give colluders another chance of holding the whole quorum.
bool Backlog::keep_seats(const TaskEntry& entry, QueueKey& key) const {
  const Task& task = *entry.record;
  const bool is_fetching = is_fetching_state(task);
  if (is_fetching) {  // The state's hash is known, so having taken part is no obstacle.
    key.excluded.clear();
    key.excluded_owners.clear();
  }
  std::vector<NodeId> awaited;
  for (const Seat& seat : task.stretches->seats) {
    if (is_worth_waiting_for(entry, seat) && !key.excludes(*parts_.nodes.find_record(seat.node))) {
      awaited.push_back(seat.node);
    }
  }
  if (awaited.empty() && !is_fetching) return false;
  key.only = std::move(awaited);
  return true;
}

/// Nothing that another replica does can end the wait, or it could force a new draw.
bool Backlog::is_worth_waiting_for(const TaskEntry& entry, const Seat& seat) const {
  const Task& task = *entry.record;
  const std::optional<Handle> handle = parts_.nodes.find(seat.node);
  if (!handle) return false;
  const Node& node = parts_.nodes[*handle];
  if (node.registered_at != seat.held_at || node.offline || node.draining ||
      !has_memory(node, *task.spec) || !meets(node, task.spec->requirements.constraints)) {
    return false;
  }
  const Duration waited = parts_.clock.now() - entry.not_before;
  if (!replication_of(task).is_verified()) return waited < kNextPollGrace;
  const bool is_there = node.leases > 0 || parts_.presence.is_present(*handle);
  return waited < (is_there ? kBusySeatWait : kAbsentSeatWait);
}

bool Backlog::awaits_seat(const TaskEntry& entry) const {
  QueueKey key = strict_key_for(entry);
  return keep_seats(entry, key) && !key.only->empty();
}

/// Readmits the nodes that a recheck has refuted, if the task has no others. Returns when to decide
/// that again.
std::optional<Time> Backlog::offer_second_chances(const TaskEntry& entry, QueueKey& key) const {
  const Task& task = *entry.record;
  const std::vector<NodeId> refuted = second_chances(task);
  if (refuted.empty()) return std::nullopt;
  const Time now = parts_.clock.now();
  if (!has_nodes_for(task, key, /*only_present=*/false)) {
    const Time due = entry.not_before + kSecondChanceWait;
    if (!task.failures.empty() && now < due) return due;
    key.excluded = barred_nodes(task, refuted);
    key.excluded_owners.clear();
  }
  // A gang would lose its reserved nodes each time.
  return key.width == 1 ? std::optional(now + kOtherNodesCheckInterval) : std::nullopt;
}

/// Excludes, for a while, the nodes that failed the task or handed it back, and the relatives of
/// those that have taken part. Returns until when.
std::optional<Time> Backlog::avoid_tried_nodes(const TaskEntry& entry, QueueKey& key) const {
  const Task& task = *entry.record;
  if (task.started == 0 && !task.stretches) return std::nullopt;
  const bool avoids_slow_nodes = task.stretches && avoid_slow_nodes(task, key);
  if (task.stretches && keep_seats(entry, key)) return parts_.clock.now() + kSeatCheckInterval;
  std::optional<Time> until;
  if (!task.node_results.empty()) until = offer_second_chances(entry, key);
  if (!task.drops->empty() && replication_of(task).is_verified()) {
    QueueKey without = key;
    for (const Drop& drop : *task.drops) {
      if (drop.count >= kMaxDropsPerNode) without.excluded.push_back(drop.node);
    }
    sort_unique(without.excluded);
    if (without != key && has_nodes_for(task, without, /*only_present=*/false)) {
      key = std::move(without);
      until = parts_.clock.now() + kOtherNodesCheckInterval;
    }
  }
  if (avoid_relatives(task, key)) until = parts_.clock.now() + kOtherNodesCheckInterval;
  if (avoids_slow_nodes) until = parts_.clock.now() + kSeatCheckInterval;
  const Time preference_end = entry.not_before + parts_.settings.prefer_other_node;
  if (preference_end <= parts_.clock.now() || (task.failures.empty() && !task.handed_back_by)) {
    return until;
  }
  for (const Attempt& attempt : task.failures) key.excluded.push_back(attempt.node);
  if (task.handed_back_by) key.excluded.push_back(*task.handed_back_by);
  sort_unique(key.excluded);
  return preference_end;
}

void Backlog::dequeue(TaskEntry& entry) {
  const TaskId& id = entry.record->id;
  if (entry.queue) parts_.queues.remove(id, std::exchange(entry.queue, nullptr));
  parts_.draws.leave_line(entry);
  back_offs_.drop(id);
  avoidances_.drop(id);
  parts_.reservations.forget(entry);
}

void Backlog::update_queue(TaskEntry& entry) {
  if (entry.queue != nullptr || parts_.draws.awaited_node(entry)) requeue(entry);
}

void Backlog::requeue(TaskEntry& entry) {
  if (!parts_.draws.awaited_node(entry)) dequeue(entry);
  enqueue(entry);
}

void Backlog::back_off(TaskEntry& entry, Time until) {
  dequeue(entry);
  entry.not_before = until;
  parts_.tasks.edit(entry).not_before = parts_.clock.to_wall(until);
  back_offs_.set(until, entry.record->id);
}

void Backlog::restore(TaskEntry& entry) {
  const Task& task = *entry.record;
  // Wait no longer than the original back-off, in case the clock was fast when the task was stored.
  const Duration length =
      std::clamp(task.not_before - task.updated_at, Duration(0), parts_.settings.max_retry_backoff);
  entry.not_before =
      std::min(parts_.clock.to_monotonic(task.not_before), parts_.clock.now() + length);
  // The nodes with seats could not ask for the task while the coordinator was away.
  if (task.stretches) entry.not_before = std::max(entry.not_before, parts_.clock.now());
  if (entry.not_before > parts_.clock.now()) return back_offs_.set(entry.not_before, task.id);
  enqueue(entry);
}

bool Backlog::has_other_nodes(const TaskEntry& entry) const {
  const QueueKey key = strict_key_for(entry);
  return has_nodes_for(*entry.record, key, /*only_present=*/key.excludes_probation);
}

bool Backlog::has_nodes_for(const Task& task, const QueueKey& key, bool only_present) const {
  const auto is_other = [&](const Node& node) {
    return !node.offline && !node.draining && !key.excludes(node) &&
           (!only_present || parts_.presence.is_present(parts_.nodes.find(node.id()).value()));
  };
  return parts_.nodes.has_eligible(*task.spec, key.width, is_other);
}

void Backlog::advance() {
  while (const auto id = back_offs_.take_due(parts_.clock.now())) enqueue(parts_.tasks.at(*id));
  while (const auto id = avoidances_.take_due(parts_.clock.now()))
    update_queue(parts_.tasks.at(*id));
}

std::optional<Time> Backlog::next_event(bool is_polling) const {
  return earlier(back_offs_.next(), is_polling ? avoidances_.next() : std::nullopt);
}

}  // namespace vcp::scheduler
