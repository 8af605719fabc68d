// SPDX-License-Identifier: Apache-2.0
// Tasks with predecessors. Such a task is not queued until all of its predecessors have ended.
//
// Cycles are impossible: a task can only wait for older tasks and sets. A task in a set can only
// wait for tasks and sets that are older than its set, or for other tasks in the same set.
#include <algorithm>
#include <string_view>

#include "records/spec_size.hpp"
#include "replication/quorum.hpp"
#include "state.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::scheduler {
namespace {

/// The most successors processed in one call, so that other work is not held up.
constexpr std::size_t kMaxReleased = 1'000;

/// Stored tasks are recognized by this suffix of their detail, so it must not change.
constexpr std::string_view kStoppedByPredecessor = ", which it was to come after";

}  // namespace

bool was_stopped_by_predecessor(const Task& task) {
  return task.status == TaskStatus::cancelled && task.detail.ends_with(kStoppedByPredecessor);
}

/// Returns whether the task or set has not ended yet. Unknown ids are treated as ended.
bool Scheduler::State::is_open(const WorkId& id) {
  const SetEntry* set = find(SetId{id.bytes});
  return set ? !set->record->has_ended() : find(TaskId{id.bytes}) != nullptr;
}

/// Returns whether the task or set is known to have ended without completing.
bool Scheduler::State::has_failed(const WorkId& id) {
  const SetEntry* set = find(SetId{id.bytes});
  if (!set) return restored_failures.contains(TaskId{id.bytes});
  return set->record->has_ended() && set->record->status() != SetStatus::completed;
}

Result<> Scheduler::State::check_order(const TaskSpec& spec) {
  const After& after = *spec.after;
  const WorkId own_set{spec.set ? spec.set->set.bytes : WorkId{}.bytes};
  for (std::size_t i = 0; i < after.work.size(); ++i) {
    const WorkId& before = after.work[i];
    const std::string pointer = "/after/" + std::to_string(i);
    const SetEntry* set = find(SetId{before.bytes});
    const TaskEntry* task = find(TaskId{before.bytes});
    if ((set && set->record->spec.owner != spec.owner) ||
        (task && task->record->spec->owner != spec.owner)) {
      return fail_field(pointer, "there is no such task or set");
    }
    if (after.on_failure == AfterFailure::cancel && has_failed(before)) {
      return fail_field(pointer, "has ended without completing");
    }
    if (!spec.set || !is_open(before)) continue;
    if (before == own_set) {
      return fail_field(pointer, "is the task's own set, which cannot end before the task");
    }
    const bool is_sibling =
        task && task->record->spec->set && task->record->spec->set->set == spec.set->set;
    if (before > own_set && !is_sibling) {
      return fail_field(pointer, "is newer than the task's set, and could be waiting for it");
    }
  }
  return {};
}

/// Makes a task that has never run wait for its predecessors, or begins it if all have ended.
void Scheduler::State::wait_for_predecessors(TaskEntry& entry) {
  const After& after = *entry.record->spec->after;
  bool waits = false;
  for (const WorkId& before : after.work) {
    const bool decides = after.on_failure == AfterFailure::cancel && has_failed(before);
    if (!decides && !is_open(before)) continue;
    successors[before].insert(entry.record->id);
    waits = true;
  }
  if (!waits) begin(entry);
}

/// Queues a task whose predecessors have all ended. If it borrows files or may reuse a result, the
/// coordinator must look those up first.
void Scheduler::State::begin(TaskEntry& entry) {
  const TaskSpec& spec = *entry.record->spec;
  if (spec.borrowed) {
    const QueueKey queue{.owner = entry.owner,
                         .task_class = entry.task_class,
                         .inverse_priority = inverse_priority(spec),
                         .width = width(spec)};
    borrowers.add(entry.record->id, queue);
  } else if (spec.reuse) {
    to_begin.push_back(entry.record->id);
  } else {
    enqueue(entry);
  }
}

/// Asks the coordinator to resolve the borrowed files of the tasks that will be placed soon.
void Scheduler::State::admit_borrowers() {
  for (auto admitted = borrowers.admit(); !admitted.empty(); admitted = borrowers.admit()) {
    for (const TaskId& id : admitted) {
      TaskEntry& entry = tasks.at(id);
      if (still_waits(entry)) {  // A set has been reopened, so its files are incomplete.
        borrowers.remove(id);
        wait_for_predecessors(entry);
      } else {
        to_begin.push_back(id);
      }
    }
  }
}

TaskPtr Scheduler::begin(Time now, const TaskId& id, TaskFiles files, Lineage lineage) {
  State& state = *state_;
  state.set_time(now);
  TaskEntry* const entry = state.find(id);
  if (entry == nullptr) return nullptr;
  if (entry->record->spec->borrowed) {
    auto spec = std::make_shared<TaskSpec>(*entry->record->spec);
    spec->files = std::move(files);
    spec->borrowed.reset();
    spec->lineage = std::move(lineage);
    state.borrowers.set_bytes(
        id, file_list_bytes(*spec) + spec->lineage->sources.size() * sizeof(Link));
    state.use_content(*entry->owner, *spec);
    state.unuse_content(*entry->owner, *entry->record->spec);
    state.edit(*entry).spec = std::move(spec);
  }
  state.enqueue(*entry);
  return entry->record;
}

/// Schedules the successors of an ended task or set for `process_released`.
void Scheduler::State::release_successors(const WorkId& id, std::string failure) {
  auto waiting = successors.extract(id);
  if (waiting.empty()) return;
  if (!failure.empty()) released_failures.insert(id);
  released.push_back(
      {.predecessor = id, .tasks = std::move(waiting.mapped()), .failure = std::move(failure)});
}

/// Returns whether any predecessor of the task has not ended. The search resumes where the last one
/// stopped, so that thousands of predecessors that end one by one take linear time. It wraps around
/// because a set that has ended can be reopened.
bool Scheduler::State::still_waits(TaskEntry& entry) {
  const std::vector<WorkId>& work = entry.record->spec->after->work;
  for (std::size_t left = work.size(); left > 0; --left) {
    if (is_open(work[entry.awaited])) return true;
    entry.awaited = static_cast<std::uint32_t>((entry.awaited + 1) % work.size());
  }
  return false;
}

void Scheduler::State::process_released() {
  for (std::size_t left = kMaxReleased; left > 0 && !released.empty(); --left) {
    Released& first = released.front();
    const std::string failure = first.failure;
    const TaskId id = first.tasks.front();
    first.tasks.erase(id);
    if (first.tasks.empty()) {
      if (!failure.empty()) released_failures.erase(released_failures.find(first.predecessor));
      released.pop_front();
    }
    TaskEntry* const entry = find(id);
    if (!entry) continue;  // The task was cancelled.
    const After& after = *entry->record->spec->after;
    if (!failure.empty() && after.on_failure == AfterFailure::cancel) {
      cancel(*entry, failure + std::string(kStoppedByPredecessor));
    } else if (!still_waits(*entry)) {
      begin(*entry);
    }
  }
}

void Scheduler::restore_failure(const TaskId& id) { state_->restored_failures.insert(id); }

bool Scheduler::is_awaited(const WorkId& id) const {
  // After a crash, only the record of a failure keeps its remaining successors from running.
  return state_->successors.contains(id) || state_->lenders.contains(id) ||
         state_->released_failures.contains(id);
}

}  // namespace vcp::scheduler
