// SPDX-License-Identifier: Apache-2.0
// The scheduler's record keeping, recovery, timers and change tracking.
#include "vcp/scheduler/scheduler.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "replication/quorum.hpp"
#include "replication/trust.hpp"
#include "state.hpp"

namespace vcp::scheduler {

Counts::Contribution Counts::of(const Node& node) {
  return {.status = node.status(),
          .cores = node.offline ? 0 : node.registration.capabilities.cpu_cores,
          .health_micros = static_cast<std::uint64_t>(std::llround(node.health_score() * 1e6)),
          .error_nanos =
              static_cast<std::uint64_t>(std::llround(error_rate(track_record(node)) * 1e9))};
}

void Counts::add(const Contribution& node) {
  ++nodes[std::to_underlying(node.status)];
  cores += node.cores;
  health_micros += node.health_micros;
  error_nanos += node.error_nanos;
}

void Counts::subtract(const Contribution& node) {
  --nodes[std::to_underlying(node.status)];
  cores -= node.cores;
  health_micros -= node.health_micros;
  error_nanos -= node.error_nanos;
}

std::uint64_t Counts::all_nodes() const {
  return std::accumulate(nodes.begin(), nodes.end(), std::uint64_t{0});
}

double Counts::average_health() const {
  const std::uint64_t all = all_nodes();
  return all == 0 ? 0 : static_cast<double>(health_micros) / 1e6 / static_cast<double>(all);
}

// --- Records

Task& Scheduler::State::edit(TaskEntry& entry, bool durable) {
  if (!entry.touched) {
    entry.record = std::make_shared<Task>(*entry.record);
    entry.touched = true;
    touched_tasks.push_back(entry.record->id);
  }
  entry.durable |= durable;
  return *entry.record;
}

Node& Scheduler::State::edit(NodeEntry& entry, bool durable) {
  entry.version = ++versions;
  entry.durable |= durable;
  return edit_leases(entry);
}

/// Returns the node's record for editing. The caller may only change its lease count and memory.
Node& Scheduler::State::edit_leases(NodeEntry& entry) {
  if (!entry.touched) {
    entry.record = std::make_shared<Node>(*entry.record);
    touch(entry);
  }
  mark_stale(entry);
  return *entry.record;
}

/// Marks the node as changed. Its record must not have been published yet.
void Scheduler::State::touch(NodeEntry& entry) {
  entry.touched = true;
  touched_nodes.push_back(&entry);
}

NodeEntry* Scheduler::State::find(const NodeId& id) {
  const auto found = nodes.find(id);
  return found == nodes.end() ? nullptr : &found->second;
}

/// Returns the task's entry, or null if the task is unknown or has ended.
TaskEntry* Scheduler::State::find(const TaskId& id) {
  const auto found = tasks.find(id);
  return found == tasks.end() || is_final(found->second.record->status) ? nullptr : &found->second;
}

/// Updates the counters to match the node's current record.
void Scheduler::State::count(NodeEntry& entry) {
  const Node& node = *entry.record;
  const Counts::Contribution now_counted = Counts::of(node);
  if (!entry.counted || entry.counted->status != now_counted.status) {
    transitions.push_back({wall_clock(), Transition::OfNode{node.id(), now_counted.status}});
  }
  uncount(entry);
  entry.counted = now_counted;
  counts.add(now_counted);
}

void Scheduler::State::uncount(NodeEntry& entry) {
  if (!entry.counted) return;
  counts.subtract(*entry.counted);
  entry.counted.reset();
}

// --- Recovery

Scheduler::Scheduler(Settings settings, Random& random)
    : state_(std::make_unique<State>(std::move(settings), random)) {}
Scheduler::~Scheduler() = default;

void Scheduler::restore(std::shared_ptr<Node> node) { state_->admit(std::move(node)); }

void Scheduler::restore(std::shared_ptr<Task> task) {
  state_->ids.continue_after(task->id);
  state_->restored.push_back(&state_->adopt(std::move(task)));
}

void Scheduler::restore_epoch(Epoch last) { state_->last_epoch = last; }
void Scheduler::restore_last_id(const TaskId& last) { state_->ids.continue_after(last); }

namespace {

/// Returns when a restored task may be placed. The wait is capped at the original length of the
/// back-off, because the clock may have been fast when the task was stored.
Time still_waits_until(const Task& task, Time now, Duration longest) {
  const Duration waited = std::clamp(task.not_before - task.updated_at, Duration(0), longest);
  return std::min(task.not_before, now + waited);
}

}  // namespace

void Scheduler::start(Time now) {
  State& state = *state_;
  state.set_time(now);
  for (auto& [id, node] : state.nodes) {
    // A live node polls immediately or sends a heartbeat within one interval. Wait no longer,
    // because a node that shut down while the coordinator was stopped could not report it.
    if (!node.record->offline) state.set_heartbeat_timeout(node, 1);
    node.unseen = true;
    state.count(node);
  }
  for (TaskEntry* entry : std::exchange(state.restored, {})) {
    const Task& task = *entry->record;
    for (const Lease& lease : task.leases) state.hold(task, lease);
    if (task.refusals || is_stalled(task)) state.wait_for_others(task.id);
    entry->not_before =
        still_waits_until(task, now, state.settings.max_retry_backoff) - state.ahead;
    if (task.status == TaskStatus::verifying) {
      state.to_verify.push_back(task.id);
    } else if (task.started == 0 && !task.spec->after.is_default()) {
      state.wait_for_predecessors(*entry);
    } else if (entry->not_before > state.now) {
      state.backing_off.set(entry->not_before, task.id);
    } else {
      state.enqueue(*entry);
    }
  }
  for (const auto& [id, set] : state.sets) {
    if (!set.record->given_up.empty() && !set.active.empty()) state.given_up_sets.insert(id);
    state.release_if_ended(set);
  }
  for (const TaskId& id : std::exchange(state.restored_failures, {})) {
    state.release_successors({id.bytes}, "task " + id.to_string() + " did not complete");
  }
  state.transitions.clear();  // Restoring a record is not a status change.
}

// --- Time

void Scheduler::advance(Time now) {
  State& state = *state_;
  state.set_time(now);
  while (const auto epoch = state.lease_ends.take_due(state.now)) {
    const LiveLease& lease = state.leases.at(*epoch);
    const bool out_of_time = lease.deadline >= lease.limit;
    state.lose_lease(*epoch, out_of_time ? RunStatus::timeout : RunStatus::node_lost,
                     out_of_time ? "the node had sent no result well after the time limit"
                                 : "the lease expired without a heartbeat from the node");
  }
  while (const auto node = state.heartbeat_timeouts.take_due(state.now)) {
    state.edit(*state.by_handle[*node], true).offline = true;
  }
  while (const auto node = state.cooldown_ends.take_due(state.now))
    state.set_cooldown(*state.by_handle[*node], {});
  while (const auto id = state.backing_off.take_due(state.now)) {
    state.enqueue(*state.find(*id));
  }
  while (const auto id = state.avoidances.take_due(state.now)) {
    TaskEntry& entry = *state.find(*id);
    state.dequeue(entry);
    state.enqueue(entry);
  }
  while (const auto key = state.late_run_ends.take_due(state.now)) state.late_runs.erase(*key);
  state.fail_unschedulable();
  state.reserve_for_aged();
}

void Scheduler::set_clock_ahead(Duration ahead) { state_->ahead = ahead; }

std::optional<Time> Scheduler::next_event() const {
  std::optional<Time> first;
  const auto consider = [&first](std::optional<Time> at) {
    if (at && (!first || *at < *first)) first = at;
  };
  consider(state_->lease_ends.next());
  consider(state_->heartbeat_timeouts.next());
  consider(state_->cooldown_ends.next());
  consider(state_->backing_off.next());
  consider(state_->poll_ends.next());
  consider(state_->gang_ages.next());
  consider(state_->unschedulable.next());
  if (!state_->polls.empty()) consider(state_->avoidances.next());
  if (!state_->given_up_sets.empty() || !state_->released.empty()) consider(state_->now);
  for (const Reservation& reservation : state_->reservations) consider(reservation.review_at);
  if (first) *first += state_->ahead;
  return first;
}

Changes Scheduler::take_changes(std::uint64_t commit) {
  State& state = *state_;
  Changes changes;
  changes.tasks.reserve(state.touched_tasks.size());
  for (const TaskId& id : state.touched_tasks) {
    const auto entry = state.tasks.find(id);
    TaskEntry& task = entry->second;
    if (task.durable) task.record->commit = commit;
    changes.tasks.push_back({task.record, task.durable});
    task.touched = task.durable = false;
    if (is_final(task.record->status)) state.tasks.erase(entry);
  }
  for (NodeEntry* node : state.touched_nodes) {
    state.count(*node);
    if (node->durable) node->record->commit = commit;
    changes.nodes.push_back({node->record, node->durable});
    node->touched = node->durable = false;
  }
  for (const SetId& id : std::exchange(state.touched_sets, {})) {
    SetEntry* const set = state.find(id);
    if (!set) continue;  // The set has been removed.
    if (set->durable) set->record->commit = commit;
    changes.sets.push_back({set->record, set->durable});
    set->touched = set->durable = false;
  }
  for (const TaskId& id : std::exchange(state.to_verify, {})) {
    const TaskEntry* entry = state.find(id);
    if (entry && entry->record->status == TaskStatus::verifying) {
      changes.to_verify.push_back(entry->record);
    }
  }
  for (const TaskId& id : std::exchange(state.to_begin, {})) {
    if (const TaskEntry* entry = state.find(id)) changes.to_begin.push_back(entry->record);
  }
  state.touched_tasks.clear();
  state.touched_nodes.clear();
  changes.removed_nodes = std::exchange(state.removed_nodes, {});
  changes.removed_sets = std::exchange(state.removed_sets, {});
  changes.dropped_contents = std::exchange(state.dropped_contents, {});
  changes.polls = std::exchange(state.poll_responses, {});
  changes.transitions = std::exchange(state.transitions, {});
  state.transitions.reserve(changes.transitions.size());
  if (std::exchange(state.issued_epoch, false)) changes.last_epoch = state.last_epoch;
  return changes;
}

// --- Queries

TaskPtr Scheduler::find_task(const TaskId& id) const {
  const auto found = state_->tasks.find(id);
  return found == state_->tasks.end() ? nullptr : found->second.record;
}

NodePtr Scheduler::find_node(const NodeId& id) const {
  const auto found = state_->nodes.find(id);
  return found == state_->nodes.end() ? nullptr : found->second.record;
}

const Counts& Scheduler::counts() const { return state_->counts; }

std::uint64_t Scheduler::nodes_joined_with(const TokenId& token) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(state_->nodes, [&](const auto& each) {
    return each.second.record->registration.joined_with == token;
  }));
}

std::vector<NodeId> Scheduler::expired_nodes(Time now) const {
  std::vector<NodeId> gone;
  if (!state_->settings.forget_nodes_after) return gone;
  for (const auto& [id, node] : state_->nodes) {
    const bool silent = node.record->last_seen + *state_->settings.forget_nodes_after <= now;
    if (silent && node.record->offline) gone.push_back(id);
  }
  return gone;
}

bool Scheduler::needs_content(const NodeId& node, const Digest& content) const {
  const auto found = state_->nodes.find(node);
  if (found == state_->nodes.end()) return false;
  return std::ranges::any_of(found->second.leases, [&](Epoch epoch) {
    const TaskSpec& spec = *state_->tasks.at(state_->leases.at(epoch).task).record->spec;
    bool needed = false;
    spec.for_each_content([&](const Digest& each) { needed = needed || each == content; });
    return needed;
  });
}

bool Scheduler::uses_content(const std::string& owner, const Digest& content) const {
  return state_->pending.owner(owner).content_uses.contains(content);
}

}  // namespace vcp::scheduler
