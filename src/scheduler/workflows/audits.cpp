// SPDX-License-Identifier: Apache-2.0
#include "audits.hpp"

#include <algorithm>

#include "replication/quorum.hpp"

namespace vcp::scheduler {

void Audits::assign(TaskEntry& entry) {
  Task& task = tasks_.edit(entry);
  task.audit = Audit::nobody;
  if (!auditor_.picks(task, draws_.redraws(task.id))) return;
  // Half of the threads stay free for disagreements, which nobody else can settle.
  const bool is_busy =
      tasks_.count(TaskStatus::verifying) >= std::max(settings_.coordinator_threads / 2, 1U);
  if (is_busy && give_to_node(entry)) return;
  task.audit = Audit::coordinator;
  ++by_coordinator_;
}

void Audits::reassign(TaskEntry& entry) {
  if (!give_to_node(entry)) tasks_.edit(entry).audit = Audit::nobody;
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
  task.audit = Audit::node;
  if (!seeks_confirmation(task) || !backlog_.has_other_nodes(entry)) return false;
  ++by_nodes_;
  return true;
}

}  // namespace vcp::scheduler
