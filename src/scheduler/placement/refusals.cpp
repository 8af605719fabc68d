// SPDX-License-Identifier: Apache-2.0
// Tasks that nodes hand back. A node that can never run a task is not offered it again until the
// node re-registers. If no node can run a task, it eventually fails with the last node's reason.
// A stalled task also fails when there are no nodes left to try.
#include <algorithm>

#include "replication/quorum.hpp"
#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// How long a task that no current node can run waits for a suitable node to appear.
constexpr Duration kUnschedulableTimeout{60'000};

bool refuses(const Task& task, const NodeId& node) {
  return task.refusals &&
         std::ranges::find(*task.refusals, node, &Attempt::node) != task.refusals->end();
}

}  // namespace

/// Requeues a task that was handed back, without using up a retry. The delay doubles each time,
/// because the cause may persist.
void Scheduler::State::take_back(TaskEntry& entry, const Report& report) {
  Task& task = edit(entry);
  task.handed_back_by = report.node;
  const auto doublings = std::min(entry.handed_back++, 20U);
  const auto wait = std::min<Duration>(settings.retry_backoff * (std::int64_t{1} << doublings),
                                       settings.max_retry_backoff);
  if (report.unfit && !refuses(task, report.node)) {
    std::vector<Attempt> refusals = task.refusals ? *task.refusals : std::vector<Attempt>();
    refusals.push_back({report.node, report.epoch, report.outcome, report.detail});
    task.refusals = std::move(refusals);
  }
  requeue(entry, now + wait);
  if (task.refusals && !is_final(task.status)) wait_for_others(task.id);
}

void Scheduler::State::wait_for_others(const TaskId& refused_task) {
  refused.insert(refused_task);
  unschedulable.set(now + kUnschedulableTimeout, refused_task);
}

/// Fails the tasks that have timed out waiting for a node that can run them.
void Scheduler::State::fail_unschedulable() {
  while (const auto id = unschedulable.take_due(now)) {
    TaskEntry& entry = *find(*id);
    const Task& task = *entry.record;
    const auto could_run = [&](const NodeEntry* node) {
      return node && has_memory(*node->record, *task.spec) && !refuses(task, node->record->id()) &&
             meets(*node->record, task.spec->requirements.constraints);
    };
    const bool stalled = is_stalled(task);
    if (!stalled && !task.refusals) continue;  // Later results resolved the disagreement.
    const bool has_candidates =
        stalled ? has_other_nodes(task)
                : std::ranges::count_if(by_handle, could_run) >= task.spec->requirements.min_nodes;
    if (task.status != TaskStatus::pending || has_candidates) {
      unschedulable.set(now + kUnschedulableTimeout, *id);
      continue;
    }
    if (is_inconclusive(task)) {
      fail_task(entry, RunStatus::no_agreement,
                "no result could be confirmed, and no other node can run it" +
                    (task.failures.empty() ? "" : ": " + task.failures.back().detail));
      continue;
    }
    if (stalled) {
      fail_task(entry, task.failures.back().outcome, task.failures.back().detail);
      continue;
    }
    const Attempt last = task.refusals->back();
    fail_task(entry, last.outcome,
              "no node can run it; " + last.node.value + " said: " + last.detail);
  }
}

/// Clears the refusals of a node that is being removed or is registering again, because it may be
/// able to run those tasks now.
void Scheduler::State::forget_refusals(const NodeId& node) {
  const std::set<TaskId> tasks_refused = refused;
  for (const TaskId& id : tasks_refused) {
    TaskEntry& entry = *find(id);
    if (!refuses(*entry.record, node)) continue;
    std::vector<Attempt> refusals = *entry.record->refusals;
    std::erase_if(refusals, [&node](const Attempt& each) { return each.node == node; });
    if (refusals.empty()) {
      edit(entry).refusals.reset();
      if (!is_stalled(*entry.record)) {
        unschedulable.drop(id);
        refused.erase(id);
      }
    } else {
      edit(entry).refusals = std::move(refusals);
    }
    if (!entry.queue) continue;
    dequeue(entry);
    enqueue(entry);
  }
}

}  // namespace vcp::scheduler
