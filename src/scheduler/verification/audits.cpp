// SPDX-License-Identifier: Apache-2.0
#include "audits.hpp"

#include <algorithm>

#include "rules/quorum.hpp"

namespace vcp::scheduler {

void Audits::assign(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  if (!auditor_.picks(task, draws_.redraws(task.id))) return task.checks.waive_audit();
  // Half of the threads stay free for disagreements, which nobody else can settle.
  const bool is_busy =
      tasks_.count(TaskStatus::verifying) >= std::max(settings_.coordinator_threads / 2, 1U);
  if (is_busy && give_to_node(entry)) return;
  task.checks.give_audit_to_coordinator();
  ++by_coordinator_;
}

void Audits::reassign(TaskEntry& entry) {
  if (!give_to_node(entry)) tasks_.edit(entry).checks.waive_audit();
}

bool Audits::picks_stretch(const Task& task) {
  const bool picks = auditor_.picks(task, draws_.redraws(task.id));
  if (picks) ++by_coordinator_;
  return picks;
}

/// A gang only ever runs as a whole, so no single node can audit it.
bool Audits::give_to_node(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  if (replication_of(task).is_gang()) return false;
  // Which nodes are eligible depends on the audit, so it is assigned on trial.
  const CheckState before = task.checks;
  task.checks.give_audit_to_node();
  if (!seeks_confirmation(task) || !backlog_.has_other_nodes(entry)) {
    task.checks = before;
    return false;
  }
  ++by_nodes_;
  return true;
}

}  // namespace vcp::scheduler
