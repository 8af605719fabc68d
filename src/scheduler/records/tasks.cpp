// SPDX-License-Identifier: Apache-2.0
#include "tasks.hpp"

#include "counter.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

/// Returns whether a task may change from one status to another.
constexpr bool is_allowed(TaskStatus from, TaskStatus to) {
  switch (from) {
    case TaskStatus::pending:  // It can also end by reusing a result, or if no node can run it.
      return to != TaskStatus::verifying;
    case TaskStatus::running:
      return true;
    case TaskStatus::verifying:  // A rejected result sends it back to the queue.
      return to != TaskStatus::running;
    default:
      return false;
  }
}

}  // namespace

TaskEntry& Tasks::create(TaskSpec&& spec) {
  const Time now = clock_.wall_clock();
  auto task = std::make_shared<Task>();
  task->id = ids_.next<TaskId>(now);
  task->spec = std::make_shared<const TaskSpec>(std::move(spec));
  task->created_at = task->updated_at = task->not_before = now;
  transitions_.push_back({now, Transition::OfTask{task->id, task->spec, task->status}});
  TaskEntry& entry = insert(std::move(task));
  entry.record.mark_new(changed_, &entry);
  return entry;
}

TaskEntry& Tasks::restore(std::shared_ptr<Task> task) {
  ids_.continue_after(task->id);
  return insert(std::move(task));
}

TaskEntry& Tasks::insert(std::shared_ptr<Task> task) {
  const TaskId id = task->id;
  const TaskSpec& spec = *task->spec;
  TaskEntry fresh{Tracked(std::move(task)), queues_.join(spec), clock_.now()};
  TaskEntry& entry = entries_.try_emplace(id, std::move(fresh)).first->second;
  successors_.borrow_files(spec);
  count_status(entry, 1);
  return entry;
}

TaskEntry* Tasks::find_active(const TaskId& id) {
  const auto found = entries_.find(id);
  return found == entries_.end() || is_final(found->second.record->status) ? nullptr
                                                                           : &found->second;
}

TaskPtr Tasks::find(const TaskId& id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : found->second.record.share();
}

void Tasks::set_status(TaskEntry& entry, TaskStatus status) {
  Task& task = edit(entry);
  if (task.status == status) return;
  VCP_CHECK(is_allowed(task.status, status));
  VCP_CHECK(status == TaskStatus::running || task.leases.empty());
  count_status(entry, -1);
  task.status = status;
  task.updated_at = clock_.wall_clock();
  count_status(entry, 1);
  transitions_.push_back({task.updated_at, Transition::OfTask{task.id, task.spec, status}});
  if (is_final(status)) release(entry);
}

/// Counts the task as entering its current status if `step` is 1, or leaving it if -1.
void Tasks::count_status(const TaskEntry& entry, int step) {
  const Task& task = *entry.record;
  if (task.spec->set) sets_.count(task, step);
  if (is_final(task.status)) return;
  adjust(counts_[std::to_underlying(task.status)], step);
  queues_.count(entry.ticket.owner(), task.status, step);
}

/// Releases the class, the content and the successors of a task that has ended.
void Tasks::release(const TaskEntry& entry) {
  VCP_CHECK(entry.queue == nullptr);
  const Task& task = *entry.record;
  queues_.leave(entry.ticket, *task.spec);
  successors_.return_files(*task.spec);
  successors_.release({task.id.bytes}, task.status == TaskStatus::completed
                                           ? std::string()
                                           : "task " + task.id.to_string() + ' ' +
                                                 std::string(to_string(task.status)));
}

void Tasks::replace_spec(TaskEntry& entry, std::shared_ptr<const TaskSpec> spec) {
  Task& task = edit(entry);
  Queues::replace_content(entry.ticket, *task.spec, *spec);
  successors_.borrow_files(*spec);
  successors_.return_files(*task.spec);
  task.spec = std::move(spec);
}

void Tasks::publish(Changes& changes, std::uint64_t commit) {
  changes.tasks.reserve(changed_.size());
  for (TaskEntry* const entry : changed_) {
    changes.tasks.push_back(entry->record.publish<std::shared_ptr<Task>>(commit));
    const Task& task = *changes.tasks.back().record;
    if (is_final(task.status)) entries_.erase(task.id);
  }
  changed_.clear();
  changes.dropped_contents = std::exchange(dropped_contents_, {});
  changes.transitions = std::exchange(transitions_, {});
  transitions_.reserve(changes.transitions.size());
}

}  // namespace vcp::scheduler
