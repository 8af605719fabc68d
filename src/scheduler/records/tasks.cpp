// SPDX-License-Identifier: Apache-2.0
// Submitting, queueing, retrying and ending tasks.
#include <algorithm>
#include <cmath>

#include "replication/quorum.hpp"
#include "state.hpp"
#include "vcp/base/try.hpp"
#include "workflows/lifecycle.hpp"

namespace vcp::scheduler {
namespace {

bool is_gang(const Task& task) { return task.spec->requirements.min_nodes > 1; }

template <class T>
void sort_unique(std::vector<T>& values) {
  if (values.size() < 2) return;
  std::ranges::sort(values);
  const auto duplicates = std::ranges::unique(values);
  values.erase(duplicates.begin(), duplicates.end());
}

/// Returns the nodes that must not get the task. Each result of a quorum or training round must
/// come from a different node, and a node is not used again if its result was rejected or it cannot
/// run the task.
std::vector<NodeId> barred_nodes(const Task& task) {
  std::vector<NodeId> nodes;
  const auto& training = task.spec->training;
  const bool each_once = training || task.verification().mode == VerificationMode::quorum;
  for (const NodeResult& node_result : task.node_results) {
    if (each_once || !node_result.is_viable()) nodes.push_back(node_result.lease.node);
  }
  if (each_once) {
    for (const Lease& lease : task.leases) nodes.push_back(lease.node);
  }
  if (is_past_retries(task)) {
    for (const Attempt& attempt : task.failures) nodes.push_back(attempt.node);
  }
  if (task.refusals) {
    for (const Attempt& refusal : *task.refusals) nodes.push_back(refusal.node);
  }
  if (training) {
    nodes.insert(nodes.end(), training->excluded.begin(), training->excluded.end());
    for (const Attempt& attempt : task.failures) {
      if (is_deterministic(attempt.outcome)) nodes.push_back(attempt.node);
    }
  }
  return nodes;
}

/// Returns the nodes that failed the task or handed it back. These are avoided for a while.
std::vector<NodeId> tried_nodes(const Task& task) {
  std::vector<NodeId> nodes;
  for (const Attempt& attempt : task.failures) nodes.push_back(attempt.node);
  if (task.handed_back_by) nodes.push_back(*task.handed_back_by);
  return nodes;
}

/// Returns whether the task has no live leases and no viable results, so all ranks must be placed.
bool starts_from_scratch(const Task& task) {
  return task.leases.empty() && std::ranges::none_of(task.node_results, &NodeResult::is_viable);
}

/// Marks conflicting results as inconclusive when a gang restarts before its referee has run. This
/// keeps them on record, so that the referee still runs later.
void keep_disagreements(Task& task) {
  const std::vector<std::uint32_t> ranks = contested_ranks(task);
  for (NodeResult& node_result : task.node_results) {
    if (node_result.is_viable() && std::ranges::binary_search(ranks, node_result.lease.rank)) {
      node_result.judgement = Judgement::inconclusive;
    }
  }
}

/// Returns the number of runs that the task needs if none fails.
std::uint32_t runs(const TaskSpec& spec) {
  return spec.training ? spec.training->clients : width(spec);
}

}  // namespace

/// Keeps the log of a run that ended without a result, because it may be the only clue to the
/// cause. Training logs are discarded, because they could contain the node's private data.
void Scheduler::State::keep_log(Task& task, const TaskResult& run) {
  if (run.log.empty() || task.spec->training) return;
  task.aborted_run =
      std::make_shared<const TaskResult>(TaskResult{.output = {},
                                                    .output_sha256 = sha256(""),
                                                    .log = run.log,
                                                    .log_truncated = run.log_truncated,
                                                    .exit_code = run.exit_code,
                                                    .gas_used = run.gas_used,
                                                    .execution_time_ms = run.execution_time_ms,
                                                    .log_cut = run.log_cut});
}

// --- Bookkeeping

/// Adds a task that has just been submitted or restored.
TaskEntry& Scheduler::State::adopt(std::shared_ptr<Task> task) {
  TaskEntry& entry = tasks[task->id];
  entry.record = std::move(task);
  const TaskSpec& spec = *entry.record->spec;
  entry.task_class = pending.join(spec);
  entry.owner = &pending.owner(spec.owner);
  use_content(*entry.owner, spec);
  count_status(entry, entry.record->status, true);
  return entry;
}

/// Creates the record of a newly submitted task.
TaskEntry& Scheduler::State::make_task(TaskSpec&& spec) {
  const Time at = wall_clock();
  auto task = std::make_shared<Task>();
  task->id = ids.next<TaskId>(at);
  task->spec = std::make_shared<const TaskSpec>(std::move(spec));
  task->created_at = task->updated_at = task->not_before = at;
  touched_tasks.push_back(task->id);
  transitions.push_back({at, Transition::OfTask{task->id, task->spec, task->status}});
  TaskEntry& entry = adopt(std::move(task));
  entry.touched = entry.durable = true;
  entry.not_before = now;
  return entry;
}

void Scheduler::State::use_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) { ++owner.content_uses[content]; });
  if (!spec.borrowed) return;
  for (const BorrowedFiles& files : *spec.borrowed) ++lenders[files.from];
}

void Scheduler::State::unuse_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) {
    const auto uses = owner.content_uses.find(content);
    if (--uses->second == 0) owner.content_uses.erase(uses);
  });
  if (!spec.borrowed) return;
  for (const BorrowedFiles& files : *spec.borrowed) {
    const auto uses = lenders.find(files.from);
    if (--uses->second == 0) lenders.erase(uses);
  }
}

void Scheduler::State::count_status(TaskEntry& entry, TaskStatus status, bool more) {
  if (entry.record->spec->set) count_in_set(*entry.record, status, more);
  const auto step = [more](std::uint64_t& counter) { counter = more ? counter + 1 : counter - 1; };
  switch (status) {
    case TaskStatus::pending:
      step(counts.pending);
      step(entry.owner->pending);
      return;
    case TaskStatus::running:
      step(counts.running);
      return pending.count_running(*entry.owner, more);
    case TaskStatus::verifying:
      step(counts.verifying);
      return pending.count_running(*entry.owner, more);
    default:
      return;
  }
}

void Scheduler::State::set_status(TaskEntry& entry, TaskStatus status) {
  Task& task = edit(entry);
  if (task.status == status) return;
  count_status(entry, task.status, false);
  move_to(task, status, wall_clock());
  count_status(entry, status, true);
  transitions.push_back({wall_clock(), Transition::OfTask{task.id, task.spec, status}});
}

// --- Queueing

/// Returns the owners whose nodes must not get the task: with `distinct_owners`, all owners that
/// are already involved.
std::vector<std::string> Scheduler::State::barred_owners(const Task& task) {
  std::vector<std::string> owners;
  if (!task.verification().distinct_owners) return owners;
  const auto bar = [&](const NodeId& id) {
    if (const NodeEntry* node = find(id)) owners.push_back(node->record->registration.owner);
  };
  for (const NodeResult& node_result : task.node_results) bar(node_result.lease.node);
  for (const Lease& lease : task.leases) bar(lease.node);
  sort_unique(owners);
  return owners;
}

/// Queues the task if it needs more runs.
void Scheduler::State::enqueue(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (entry.queue || task.status == TaskStatus::verifying || !next_rank_to_run(task)) return;
  QueueKey key{.owner = entry.owner,
               .task_class = entry.task_class,
               .inverse_priority = inverse_priority(*task.spec),
               .width = starts_from_scratch(task) ? width(*task.spec) : 1,
               .continuing = task.status == TaskStatus::running,
               .excluded = barred_nodes(task),
               .excluded_owners = barred_owners(task)};
  const Time avoids_until = entry.not_before + settings.prefer_other_node;
  if (avoids_until > now) {
    const std::vector<NodeId> tried = tried_nodes(task);
    if (!tried.empty()) {
      key.excluded.insert(key.excluded.end(), tried.begin(), tried.end());
      avoidances.set(avoids_until, task.id);
    }
  }
  sort_unique(key.excluded);
  if (key.width > 1) gang_ages.set(now + settings.gang_patience, task.id);
  entry.queue = pending.add(task.id, key);
}

/// Removes the task from its queue, and cancels its placement timers and its reservation.
void Scheduler::State::dequeue(TaskEntry& entry) {
  const TaskId& id = entry.record->id;
  if (entry.queue) pending.remove(id, std::exchange(entry.queue, nullptr));
  backing_off.drop(id);
  avoidances.drop(id);
  gang_ages.drop(id);
  if (is_gang(*entry.record)) drop_reservation(id);
}

/// Requeues a task for placement at or after `not_before`, because a run produced no usable result.
/// A gang restarts all of its ranks.
void Scheduler::State::requeue(TaskEntry& entry, Time not_before) {
  Task& task = edit(entry);
  if (is_gang(task)) {
    end_leases(entry);
    if (task.verification().referee) keep_disagreements(task);
    std::erase_if(task.node_results, [&](const NodeResult& node_result) {
      if (!node_result.is_viable()) return false;
      for (const Payload* payload : node_result.result->payloads()) {
        dropped_contents.emplace_back(task.spec->owner, *payload->content);
      }
      return true;
    });
  }
  if (task.started >= settings.max_placements * runs(*task.spec)) {
    return fail_task(entry, RunStatus::node_lost,
                     "it was assigned " + std::to_string(task.started) + " times without a result");
  }
  dequeue(entry);
  task.progress.reset();
  entry.not_before = not_before;
  task.not_before = not_before + ahead;
  set_status(entry, task.leases.empty() ? TaskStatus::pending : TaskStatus::running);
  backing_off.set(not_before, task.id);
  if (is_stalled(task)) wait_for_others(task.id);
}

/// Returns whether enough eligible nodes that are not barred from the task are online.
bool Scheduler::State::has_other_nodes(const Task& task) {
  std::vector<NodeId> barred = barred_nodes(task);
  sort_unique(barred);
  const std::vector<std::string> owners = barred_owners(task);
  const auto others = std::ranges::count_if(by_handle, [&](const NodeEntry* entry) {
    if (entry == nullptr) return false;
    const Node& node = *entry->record;
    return !node.offline && !node.draining && has_memory(node, *task.spec) &&
           meets(node, task.spec->requirements.constraints) &&
           !std::ranges::binary_search(barred, node.id()) &&
           !std::ranges::binary_search(owners, node.registration.owner);
  });
  return others >= (starts_from_scratch(task) ? width(*task.spec) : 1);
}

bool Scheduler::State::retries_exhausted(const Task& task) {
  if (task.spec->training) return false;  // The round's deadline limits its retries.
  if (task.failures.size() > task.spec->max_retries) {
    // A single node must not be able to fail a verified task while other nodes could still try it.
    std::set<NodeId> failed_on;
    for (const Attempt& attempt : task.failures) failed_on.insert(attempt.node);
    if (!is_past_retries(task) || failed_on.size() > task.spec->max_retries ||
        !has_other_nodes(task))
      return true;
  }
  std::set<NodeId> lost;
  for (const Attempt& attempt : task.failures) {
    if (attempt.outcome == RunStatus::node_lost) lost.insert(attempt.node);
  }
  return lost.size() >= settings.poison_nodes;
}

Time Scheduler::State::back_off(const Task& task) {
  const auto doublings = std::min<std::size_t>(task.failures.size() - 1, 20);
  const auto longest = std::min<Duration>(settings.retry_backoff * (std::int64_t{1} << doublings),
                                          settings.max_retry_backoff);
  // Wait between half and all of the delay, so that tasks that failed together retry separately.
  const double part = 0.5 + random.uniform() / 2;
  return now + std::chrono::round<Duration>(longest * part);
}

/// Records a failed attempt, then either retries or fails the task.
void Scheduler::State::fail_attempt(TaskEntry& entry, const Lease& lease, RunStatus outcome,
                                    std::string detail) {
  Task& task = edit(entry);
  task.failures.push_back({lease.node, lease.epoch, outcome, detail});
  if (!is_deterministic(outcome)) {
    note_error(lease.node);
    // The time limit may be too short for any node, so finish() decides who was at fault.
    if (outcome != RunStatus::timeout) note_failure(lease.node);
  }
  if (retries_exhausted(task)) return fail_task(entry, outcome, std::move(detail));
  requeue(entry, back_off(task));
}

// --- Ending tasks

void Scheduler::State::end_task(TaskEntry& entry, TaskStatus status) {
  dequeue(entry);
  end_leases(entry);
  Task& task = edit(entry);
  task.progress.reset();
  if (status != TaskStatus::failed) task.aborted_run.reset();
  set_status(entry, status);
  unschedulable.drop(task.id);
  refused.erase(task.id);
  borrowers.remove(task.id);
  unuse_content(*entry.owner, *task.spec);
  pending.leave(std::exchange(entry.task_class, nullptr));
  release_successors({task.id.bytes},
                     status == TaskStatus::completed
                         ? std::string()
                         : "task " + task.id.to_string() + ' ' + std::string(to_string(status)));
}

void Scheduler::State::fail_task(TaskEntry& entry, RunStatus reason, std::string detail) {
  Task& task = edit(entry);
  task.reason = reason;
  task.detail = std::move(detail);
  end_task(entry, TaskStatus::failed);
}

void Scheduler::State::cancel(TaskEntry& entry, std::string why) {
  Task& task = edit(entry);
  task.reason = RunStatus::cancelled;
  task.detail = std::move(why);
  end_task(entry, TaskStatus::cancelled);
}

// --- Commands

Result<TaskPtr> Scheduler::submit(Time now, TaskSpec&& spec, std::optional<TaskStatus> replaced) {
  State& state = *state_;
  state.set_time(now);
  const Owner& owner = state.pending.owner(spec.owner);
  if (owner.pending >= owner.policy.max_pending) {
    return fail(Code::rate_limited,
                "owner " + spec.owner + " has " + std::to_string(owner.pending) +
                    " pending tasks; the limit is " + std::to_string(owner.policy.max_pending));
  }
  VCP_TRY(state.check_order(spec));
  if (spec.segments && !spec.set) state.begin_run(spec);
  VCP_TRY(state.claim_set_position(spec, replaced));
  require_features(spec);
  TaskEntry& entry = state.make_task(std::move(spec));
  TaskPtr task = entry.record;
  if (task->spec->after.is_default()) {
    state.enqueue(entry);
  } else {
    state.wait_for_predecessors(entry);
  }
  return task;
}

Result<TaskPtr> Scheduler::submit_reused(Time now, TaskSpec&& spec, const Task& equal,
                                         Reused reused, std::optional<TaskStatus> replaced) {
  State& state = *state_;
  state.set_time(now);
  VCP_TRY(state.claim_set_position(spec, replaced));
  TaskEntry& entry = state.make_task(std::move(spec));
  state.copy_results(entry, equal, std::move(reused));
  return entry.record;
}

TaskPtr Scheduler::complete_reused(Time now, const TaskId& id, const Task& equal, Reused reused) {
  State& state = *state_;
  state.set_time(now);
  TaskEntry* const entry = state.find(id);
  if (entry == nullptr || entry->record->status != TaskStatus::pending) return nullptr;
  state.copy_results(*entry, equal, std::move(reused));
  return entry->record;
}

void Scheduler::State::copy_results(TaskEntry& entry, const Task& equal, Reused reused) {
  Task& task = edit(entry);
  std::ranges::copy_if(
      equal.node_results, std::back_inserter(task.node_results),
      [](const NodeResult& node_result) { return node_result.judgement == Judgement::accepted; });
  task.assembled = equal.assembled;
  task.plan = equal.plan;
  task.rechecked = equal.rechecked;
  task.reused = std::move(reused);
  end_task(entry, TaskStatus::completed);
}

Result<TaskPtr> Scheduler::report(Time now, const Report& report) {
  State& state = *state_;
  state.set_time(now);
  TaskEntry* entry = state.find(report.task);
  if (!entry) {
    const auto ended = state.tasks.find(report.task);
    if (ended == state.tasks.end()) return fail(Code::not_found, "no such task");
    note_late(now, report);
    return handle_late_report(ended->second.record, report);
  }
  const auto lease = std::ranges::find(entry->record->leases, report.epoch, &Lease::epoch);
  if (lease == entry->record->leases.end() || lease->node != report.node ||
      lease->rank != report.rank) {
    note_late(now, report);
    return handle_late_report(entry->record, report);
  }
  const Lease ended = *lease;
  NodeEntry& node = *state.find(report.node);
  const bool trial = node.trial == ended.epoch;
  Task& task = state.edit(*entry);
  state.end_lease(ended.epoch, task);

  if (report.outcome == RunStatus::handed_back) {
    state.note_hand_back(node);
    state.take_back(*entry, report);
  } else if (is_deterministic(report.outcome)) {
    state.note_result(node, trial);
    // A quota failure is not a claim by the node, so it must not be compared with other runs.
    const bool no_result = report.over_quota && task.verification().mode != VerificationMode::none;
    if (no_result || (task.spec->training && report.outcome != RunStatus::ok)) {
      state.fail_attempt(*entry, ended, report.outcome, report.detail);
    } else {
      state.add_result(*entry, ended, report);
    }
  } else {
    State::keep_log(task, report.result);
    state.fail_attempt(*entry, ended, report.outcome, report.detail);
  }
  return entry->record;
}

Result<TaskPtr> Scheduler::cancel(Time now, const TaskId& id, std::string why) {
  State& state = *state_;
  state.set_time(now);
  TaskEntry* entry = state.find(id);
  if (!entry) {
    const auto ended = state.tasks.find(id);
    if (ended == state.tasks.end()) return fail(Code::not_found, "no such task");
    return fail(Code::conflict, "the task has already ended with status " +
                                    std::string(to_string(ended->second.record->status)));
  }
  state.cancel(*entry, std::move(why));
  return entry->record;
}

Result<TaskPtr> handle_late_report(const TaskPtr& task, const Report& report) {
  const auto same_result = [&report](const NodeResult& node_result) {
    return node_result.lease.epoch == report.epoch && node_result.lease.node == report.node &&
           node_result.outcome == report.outcome && node_result.result->matches(report.result);
  };
  const auto same_failure = [&report](const Attempt& attempt) {
    return attempt.epoch == report.epoch && attempt.node == report.node &&
           attempt.outcome == report.outcome && !is_deterministic(report.outcome);
  };
  if (std::ranges::any_of(task->node_results, same_result) ||
      std::ranges::any_of(task->failures, same_failure)) {
    return task;
  }
  return fail(Code::conflict, "epoch " + std::to_string(std::to_underlying(report.epoch)) +
                                  " is not an active lease of this node for this task");
}

}  // namespace vcp::scheduler
