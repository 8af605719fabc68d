// SPDX-License-Identifier: Apache-2.0
#include "successors.hpp"

#include <utility>

#include "vcp/base/check.hpp"

namespace vcp::scheduler {

std::string failure_of(const Set& set) {
  if (set.status() == SetStatus::completed) return {};
  return "set " + set.id.to_string() + ' ' + std::string(to_string(set.status()));
}

void Successors::add(const WorkId& predecessor, const TaskId& task) {
  IdSequence<TaskId>& tasks = waiting_[predecessor];
  const std::size_t before = tasks.size();
  tasks.insert(task);
  if (tasks.size() > before) ++entries_[task];
}

void Successors::release(const WorkId& predecessor, std::string failure) {
  auto waiting = waiting_.extract(predecessor);
  if (waiting.empty()) return;
  if (!failure.empty()) released_failures_.insert(predecessor);
  released_.push_back({predecessor, {}, std::move(failure)});
  waiting.mapped().descend(nullptr, [&tasks = released_.back().tasks](const TaskId& task) {
    tasks.push_back(task);
    return true;
  });
}

Successors::Released Successors::take_released() {
  Batch& first = released_.front();
  const auto entries = entries_.find(first.tasks.back());
  Released next{first.tasks.back(), first.predecessor, first.failure, --entries->second == 0};
  if (next.is_last) entries_.erase(entries);
  first.tasks.pop_back();
  if (first.tasks.empty()) {
    if (!next.failure.empty()) released_failures_.erase(released_failures_.find(first.predecessor));
    released_.pop_front();
  }
  return next;
}

void Successors::borrow_files(const TaskSpec& spec) {
  if (!spec.borrowed) return;
  for (const BorrowedFiles& files : *spec.borrowed) ++lenders_[files.from];
}

void Successors::return_files(const TaskSpec& spec) {
  if (!spec.borrowed) return;
  for (const BorrowedFiles& files : *spec.borrowed) {
    const auto uses = lenders_.find(files.from);
    VCP_CHECK(uses != lenders_.end());
    if (--uses->second == 0) lenders_.erase(uses);
  }
}

bool Successors::is_awaited(const WorkId& id) const {
  // After a crash, only the record of a failure keeps its remaining successors from running.
  return waiting_.contains(id) || lenders_.contains(id) || released_failures_.contains(id);
}

}  // namespace vcp::scheduler
