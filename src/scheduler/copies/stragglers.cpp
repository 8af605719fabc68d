// SPDX-License-Identifier: Apache-2.0
#include "stragglers.hpp"

#include <algorithm>

namespace vcp::scheduler {
namespace {

/// How many groups without running tasks are remembered, in case more of their tasks start.
constexpr std::size_t kIdleGroups = 256;

/// Returns whether the time of an accepted result may count. A task without verification has no
/// confirmed results, so there it is enough that the node was never caught.
bool is_credible(const Node& node, const Replication& policy) {
  return node.valid_in_a_row > 0 || (!policy.is_verified() && node.contradicted() == 0);
}

}  // namespace

const Sibling::Run* Sibling::run_of(const Lease& lease) const {
  const auto found = std::ranges::find(runs, lease.epoch, &Run::epoch);
  return found == runs.end() ? nullptr : &*found;
}

// --- Timing runs

void Stragglers::observe(TaskEntry& entry) {
  const Task& task = *entry.record;
  Sibling* sibling = find(task.id);
  if (sibling == nullptr) {
    if (task.started == 0 || is_final(task.status) || !replication_of(task).allows_copies()) return;
    sibling = &add(entry);
  }
  CopyGroup& group = sibling->group;
  note_runs(*sibling);
  if (is_final(task.status)) {
    note_accepted_times(*sibling);
    remove(*sibling);
  } else {
    store_typical_time(*sibling, /*durable=*/false);
    set_timer(*sibling);
  }
  follow_pace(group);
}

void Stragglers::forget_node(const NodeId& node) {
  for (auto& [key, group] : groups_) group.pace.forget(node);
}

Sibling* Stragglers::find(const TaskId& id) {
  const auto found = siblings_.find(id);
  return found == siblings_.end() ? nullptr : &found->second;
}

Sibling& Stragglers::add(TaskEntry& entry) {
  const Task& task = *entry.record;
  CopyGroup& group = group_of(task);
  ++group.tasks;
  if (!task.spec->set) group.copies += task.copies->started;  // A set has counted them.
  group.active.insert(task.id);
  if (task.copies->typical_ms > 0 && !group.pace.typical()) {
    group.pace = Pace(Duration(static_cast<Duration::rep>(task.copies->typical_ms)));
  }
  return siblings_.emplace(task.id, Sibling{.entry = entry, .group = group}).first->second;
}

/// Returns the task's group. A new one continues from the counts of the task's set.
CopyGroup& Stragglers::group_of(const Task& task) {
  const auto [at, is_new] = groups_.try_emplace({task.spec->owner, *task.spec->copy_group});
  CopyGroup& group = at->second;
  if (!is_new) return group;
  group.key = at->first;
  if (const SetPtr set = task.spec->set ? sets_.find(task.spec->set->set) : nullptr) {
    group.tasks = set->ended();
    group.copies = set->copies_started;
  }
  return group;
}

/// Starts the clock for each new lease, and stops it for each new result.
void Stragglers::note_runs(Sibling& sibling) {
  const Task& task = *sibling.entry.record;
  for (const Lease& lease : task.leases) {
    if (sibling.run_of(lease) != nullptr) continue;
    // The clock may have been fast when a restored lease was granted.
    const Time since = std::min(clock_.to_monotonic(lease.granted_at), clock_.now());
    sibling.runs.push_back({.node = lease.node, .epoch = lease.epoch, .since = since});
    if (!lease.copy) sibling.group.pace.note_start(lease.node);
  }
  for (const NodeResult& result : task.node_results) {
    const auto run = std::ranges::find(sibling.runs, result.lease.epoch, &Sibling::Run::epoch);
    if (run != sibling.runs.end() && !run->took) run->took = clock_.now() - run->since;
  }
}

/// Gives the group the times of an ended task. A run that failed may have ended early.
void Stragglers::note_accepted_times(const Sibling& sibling) {
  const Task& task = *sibling.entry.record;
  if (task.status != TaskStatus::completed) return;
  for (const NodeResult& result : task.node_results) {
    const Sibling::Run* const run = sibling.run_of(result.lease);
    const Node* const node = nodes_.find_record(result.lease.node);
    if (result.judgement != Judgement::accepted || run == nullptr || node == nullptr) continue;
    if (is_credible(*node, replication_of(task))) {
      sibling.group.pace.note_time(run->node, run->took.value());
    }
  }
}

void Stragglers::remove(Sibling& sibling) {
  const TaskId id = sibling.entry.record->id;
  CopyGroup& group = sibling.group;
  group.copies -= sibling.reserved;
  group.active.erase(id);
  timers_.drop(id);
  siblings_.erase(id);
  if (!group.active.empty() || std::exchange(group.may_be_dropped, true)) return;
  idle_groups_.push_back(&group);
  if (idle_groups_.size() <= kIdleGroups) return;
  CopyGroup& oldest = *idle_groups_.front();
  idle_groups_.pop_front();
  oldest.may_be_dropped = false;
  if (oldest.active.empty()) groups_.erase(groups_.find(oldest.key));
}

/// Keeps the typical time in the task's record. After a restart, the slow tasks may be the only
/// ones left, and nothing else would show that they are slow.
void Stragglers::store_typical_time(const Sibling& sibling, bool durable) {
  const std::optional<Duration> typical = sibling.group.pace.typical();
  TaskCopies copies = *sibling.entry.record->copies;
  if (!typical || copies.typical_ms > 0) return;
  copies.typical_ms = static_cast<std::uint64_t>(typical->count());
  tasks_.edit(sibling.entry, durable).copies = copies;
}

// --- Timers

bool Stragglers::is_overdue(const Sibling& sibling, const Lease& lease) const {
  return sibling.run_of(lease)->since + sibling.group.pace.patience() <= clock_.now();
}

/// Sets the task's timer to when its oldest live run is overdue, which may be in the past.
void Stragglers::set_timer(const Sibling& sibling) {
  const Task& task = *sibling.entry.record;
  const Pace& pace = sibling.group.pace;
  if (task.leases.empty() || !pace.typical()) return timers_.drop(task.id);
  timers_.set(sibling.run_of(task.leases.front())->since + pace.patience(), task.id);
}

/// Sets the timers of a group again if its typical time is new or has dropped by a fifth. A timer
/// that is too early corrects itself.
void Stragglers::follow_pace(CopyGroup& group) {
  const std::optional<Duration> typical = group.pace.typical();
  if (typical && group.timers && *typical * 5 > *group.timers * 4) {
    group.timers = std::max(group.timers, typical);
    return;
  }
  group.timers = typical;
  if (!typical) return;
  for (const TaskId& id : group.active) {
    Sibling& sibling = siblings_.at(id);
    if (is_final(sibling.entry.record->status)) continue;
    store_typical_time(sibling, /*durable=*/true);
    remind(sibling, Duration::zero());
  }
}

void Stragglers::remind(const Sibling& sibling, Duration delay) {
  const TaskId& id = sibling.entry.record->id;
  timers_.set(*earlier(timers_.of(id), clock_.now() + delay), id);
}

std::vector<Sibling*> Stragglers::take_due() {
  std::vector<Sibling*> due;
  while (const auto id = timers_.take_due(clock_.now())) {
    Sibling& sibling = siblings_.at(*id);
    Pace& pace = sibling.group.pace;
    if (!pace.typical()) continue;
    bool has_overdue = false;
    for (const Lease& lease : sibling.entry.record->leases) {  // The oldest comes first.
      if (!is_overdue(sibling, lease)) {
        timers_.set(sibling.run_of(lease)->since + pace.patience(), *id);
        break;
      }
      pace.note_overdue(lease.node);
      has_overdue = has_overdue || !lease.spare;
    }
    if (has_overdue) due.push_back(&sibling);
  }
  return due;
}

}  // namespace vcp::scheduler
