// SPDX-License-Identifier: Apache-2.0
#include "statistics.hpp"

#include "state/recovery.hpp"
#include "vcp/base/check.hpp"

namespace vcp::server {

using model::TaskStatus;

Statistics TaskStatistics::read() const {
  const MutexLock lock(mutex_);
  return published_;
}

std::uint64_t TaskStatistics::failures(RunStatus reason) const {
  const MutexLock lock(mutex_);
  const auto found = failures_.find(reason);
  return found == failures_.end() ? 0 : found->second;
}

Result<> TaskStatistics::load(RecoveredState& stored) {
  ended_ = stored.ended;
  return {};
}

void TaskStatistics::start(const scheduler::Changes& /*changes*/) { publish(scheduler_.counts()); }

void TaskStatistics::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  bool changed = cycle.transaction.forgotten > 0;
  ended_.forgotten += cycle.transaction.forgotten;
  for (const auto& [task, durable] : changes.tasks) {
    if (!durable || !is_final(task->status)) continue;
    changed = true;
    if (task->status == TaskStatus::completed) ++ended_.completed;
    if (task->status == TaskStatus::failed) count_failure(*task);
    if (task->status == TaskStatus::cancelled) ++ended_.cancelled;
  }
  if (changed) put_ended(cycle.transaction.batch, ended_);
  publish(scheduler_.counts());
}

void TaskStatistics::count_failure(const model::Task& task) {
  ++ended_.failed;
  const MutexLock lock(mutex_);
  if (task.reason) ++failures_[*task.reason];
}

/// Recounts from the views, because the scheduler's counts include the changes that were lost.
/// ViewPublisher::roll_back has run already, so the views hold every stored node and active task.
void TaskStatistics::roll_back(RecoveredState& stored) {
  scheduler::Counts active;
  for (const auto& node : stored.nodes) {
    const model::NodePtr shown = views_.nodes.find(node->id());
    VCP_CHECK(shown != nullptr);
    active.add(scheduler::Counts::of(*shown));
  }
  for (const auto& task : stored.active) {
    const model::TaskPtr shown = views_.tasks.find(task->id).value_or(task);
    VCP_CHECK(shown != nullptr);
    const TaskStatus status = shown->status;
    if (status == TaskStatus::pending) {
      ++active.pending;
    } else if (status == TaskStatus::verifying) {
      ++active.verifying;
    } else {
      ++active.running;
    }
  }
  ended_ = stored.ended;
  publish(active);
}

void TaskStatistics::publish(const scheduler::Counts& active) {
  const MutexLock lock(mutex_);
  published_ = {active, ended_};
}

}  // namespace vcp::server
