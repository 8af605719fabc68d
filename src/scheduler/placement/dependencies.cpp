// SPDX-License-Identifier: Apache-2.0
#include "dependencies.hpp"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "records/spec_size.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::scheduler {

std::string stopped_by_predecessor(std::string cause) {
  cause += kPredecessorDetail;
  return cause;
}

bool was_stopped_by_predecessor(const Task& task) {
  return task.status == TaskStatus::cancelled &&
         has_cause(RunStatus::cancelled, task.detail, FailureCause::predecessor_incomplete);
}

void Dependencies::start() {
  for (const TaskId& id : std::exchange(restored_failures_, {})) {
    successors_.release({id.bytes}, "task " + id.to_string() + " did not complete");
  }
}

Result<> Dependencies::check(const TaskSpec& spec, bool is_retry) const {
  const After& after = *spec.after;
  const WorkId own_set{spec.set ? spec.set->set.bytes : WorkId{}.bytes};
  for (std::size_t i = 0; i < after.work.size(); ++i) {
    const WorkId& before = after.work[i];
    const std::string pointer = "/after/" + std::to_string(i);
    const SetPtr set = sets_.find({before.bytes});
    const TaskEntry* const task = tasks_.find_active({before.bytes});
    if ((set && set->spec.owner != spec.owner) ||
        (task && task->record->spec->owner != spec.owner)) {
      return fail_field(pointer, "there is no such task or set");
    }
    if (has_failed(before) && after.needs_success_of(before)) {
      return fail_field(pointer, before.to_string() +
                                     " has ended without completing; retry it, or set "
                                     "after_failure to run to use what it has produced");
    }
    if (!spec.set || !is_open(before)) continue;
    if (before == own_set) {
      return fail_field(pointer, "is the task's own set, which cannot end before the task");
    }
    const bool is_sibling =
        task && task->record->spec->set && task->record->spec->set->set == spec.set->set;
    // A retry can name a newer task only because that task has replaced one of its predecessors.
    const bool is_replacement = is_retry && task != nullptr;
    if (before > own_set && !is_sibling && !is_replacement) {
      return fail_field(pointer, "is newer than the task's set, and could be waiting for it");
    }
  }
  return {};
}

void Dependencies::wait(TaskEntry& entry) {
  const After& after = *entry.record->spec->after;
  bool waits = false;
  for (const WorkId& before : after.work) {
    const bool decides = has_failed(before) && after.needs_success_of(before);
    if (!decides && !is_open(before)) continue;
    successors_.add(before, entry.record->id);
    waits = true;
  }
  if (!waits) begin(entry);
}

std::optional<Dependencies::Stopped> Dependencies::process_released() {
  const auto [id, predecessor, failure, is_last] = successors_.take_released();
  if (failure.empty() && !is_last) return std::nullopt;
  TaskEntry* const entry = tasks_.find_active(id);
  if (entry == nullptr) return std::nullopt;  // The task was cancelled.
  if (!failure.empty() && entry->record->spec->after->needs_success_of(predecessor)) {
    return Stopped{*entry, stopped_by_predecessor(failure)};
  }
  if (is_last && !still_waits(*entry->record)) begin(*entry);
  return std::nullopt;
}

/// Queues a task whose predecessors have all ended. If it borrows files or may reuse a result, the
/// coordinator must look those up first.
void Dependencies::begin(TaskEntry& entry) {
  const TaskSpec& spec = *entry.record->spec;
  if (spec.borrowed) {
    borrowers_.add(entry.record->id, {.share = &entry.ticket.share,
                                      .needs = &entry.ticket.needs,
                                      .width = replication_of(spec).width});
  } else if (spec.reuse) {
    to_begin_.push_back(entry.record->id);
  } else {
    backlog_.enqueue(entry);
  }
}

void Dependencies::admit_borrowers() {
  for (auto admitted = borrowers_.admit(); !admitted.empty(); admitted = borrowers_.admit()) {
    for (const TaskId& id : admitted) {
      if (still_waits(*tasks_.at(id).record)) {  // A set has been reopened or has failed since.
        borrowers_.remove(id);
      } else {
        to_begin_.push_back(id);
      }
    }
  }
}

void Dependencies::resolve(TaskEntry& entry, TaskFiles files, Lineage lineage) {
  if (entry.record->spec->borrowed) {
    auto spec = std::make_shared<TaskSpec>(*entry.record->spec);
    spec->files = std::move(files);
    spec->borrowed.reset();
    spec->lineage = std::move(lineage);
    borrowers_.set_bytes(entry.record->id,
                         file_list_bytes(*spec) + spec->lineage->sources.size() * sizeof(Link));
    tasks_.replace_spec(entry, std::move(spec));
  }
  backlog_.enqueue(entry);
}

void Dependencies::forget(const TaskId& id) { borrowers_.remove(id); }

bool Dependencies::has_open(const Task& task) const {
  return std::ranges::any_of(task.spec->after->work,
                             [this](const WorkId& id) { return is_open(id); });
}

void Dependencies::list_open(const Task& task, WaitStatus& status) const {
  for (const WorkId& before : task.spec->after->work) {
    if (!is_open(before)) continue;
    if (sets_.find({before.bytes})) {
      status.sets_before.push_back({before.bytes});
    } else {
      status.tasks_before.push_back({before.bytes});
    }
  }
}

void Dependencies::publish(Changes& changes) {
  for (const TaskId& id : std::exchange(to_begin_, {})) {
    if (const TaskEntry* const entry = tasks_.find_active(id)) {
      changes.to_begin.push_back(entry->record.share());
    }
  }
}

/// Returns whether the task or set has not ended yet. Unknown ids are treated as ended.
bool Dependencies::is_open(const WorkId& id) const {
  const SetPtr set = sets_.find({id.bytes});
  return set ? !set->has_ended() : tasks_.find_active({id.bytes}) != nullptr;
}

/// Returns whether the task or set is known to have ended without completing.
bool Dependencies::has_failed(const WorkId& id) const {
  const SetPtr set = sets_.find({id.bytes});
  if (!set) return restored_failures_.contains({id.bytes});
  return set->has_ended() && set->status() != SetStatus::completed;
}

/// Returns whether any predecessor of a released task has not ended, and makes the task wait for
/// those again. That happens if a set is reopened after releasing the task. A repair can also fail
/// such a set, which then releases the task again, to be cancelled.
bool Dependencies::still_waits(const Task& task) {
  const std::vector<WorkId>& work = task.spec->after->work;
  bool waits = false;
  for (const WorkId& before : work) {
    if (!is_open(before)) continue;
    successors_.add(before, task.id);
    waits = true;
  }
  if (waits) return true;
  for (const WorkId& before : work) {
    const SetPtr set = sets_.find({before.bytes});
    if (!set || !has_failed(before) || !task.spec->after->needs_success_of(before)) continue;
    successors_.add(before, task.id);
    successors_.release(before, failure_of(*set));
    return true;
  }
  return false;
}

}  // namespace vcp::scheduler
