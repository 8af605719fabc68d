// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "state.hpp"

namespace vcp::scheduler {

/// Starts tracking a lease from the task's record as live.
void Scheduler::State::hold(const Task& task, const Lease& lease) {
  const Duration time_limit = std::chrono::seconds(task.spec->requirements.max_execution_time_sec);
  const Time granted_at = std::min(lease.granted_at - ahead, now);  // The clock may have been fast.
  LiveLease live{.task = task.id,
                 .node = lease.node,
                 .rank = lease.rank,
                 .deadline = now + settings.lease_ttl,
                 .limit = std::max(granted_at + time_limit, now) + settings.lease_ttl,
                 .prepared_until = now + settings.max_preparation,
                 .memory_mb = task.spec->memory_mb()};
  NodeEntry& node = nodes.at(lease.node);
  Node& record = edit_leases(node);
  ++record.leases;
  record.reserved_mb += live.memory_mb;
  record.largest_mb = std::max(record.largest_mb, live.memory_mb);
  ++regions[node.region].leases;
  node.leases.insert(lease.epoch);
  lease_ends.set(live.deadline, lease.epoch);
  leases.emplace(lease.epoch, std::move(live));
}

/// Removes the lease from its node and its task. The caller decides what happens to the task.
void Scheduler::State::end_lease(Epoch epoch, Task& task) {
  const auto lease = leases.find(epoch);
  if (NodeEntry* node = find(lease->second.node)) {
    Node& record = edit_leases(*node);
    --record.leases;
    record.reserved_mb -= lease->second.memory_mb;
    if (record.leases == 0) record.largest_mb = 0;
    --regions[node->region].leases;
    node->leases.erase(epoch);
    std::erase_if(node->undelivered,
                  [epoch](const Offer& offer) { return offer.lease.epoch == epoch; });
    if (node->trial == epoch) node->trial.reset();
  }
  lease_ends.drop(lease->second.deadline, epoch);
  leases.erase(lease);
  std::erase_if(task.leases, [epoch](const Lease& each) { return each.epoch == epoch; });
}

/// Ends all leases of the task, or only those of `rank`, without penalizing their nodes.
void Scheduler::State::end_leases(TaskEntry& entry, std::optional<std::uint32_t> rank) {
  Task& task = edit(entry);
  const std::vector<Lease> live = task.leases;
  for (const Lease& lease : live) {
    if (!rank || lease.rank == *rank) end_lease(lease.epoch, task);
  }
}

/// Ends a lease as a failed attempt, which counts against its node.
void Scheduler::State::lose_lease(Epoch epoch, RunStatus outcome, std::string_view detail) {
  const LiveLease live = leases.at(epoch);
  TaskEntry& entry = tasks.at(live.task);
  const Lease lease = *std::ranges::find(entry.record->leases, epoch, &Lease::epoch);
  end_lease(epoch, edit(entry));
  fail_attempt(entry, lease, outcome, std::string(detail));
}

/// Ends a lease and requeues its task, without penalizing the node or using up a retry.
void Scheduler::State::requeue(Epoch epoch) {
  const auto lease = leases.find(epoch);
  if (lease == leases.end()) return;  // Its gang has already been requeued.
  TaskEntry& entry = tasks.at(lease->second.task);
  end_lease(epoch, edit(entry));
  requeue(entry, now);
}

void Scheduler::take_back(Time now, const Lease& lease) {
  state_->set_time(now);
  state_->requeue(lease.epoch);
}

void Scheduler::State::renew(Epoch epoch, LiveLease& lease, bool preparing) {
  lease.preparing = preparing;
  if (preparing) {  // The time limit has not started yet.
    const TaskSpec& spec = *tasks.at(lease.task).record->spec;
    const Duration time_limit = std::chrono::seconds(spec.requirements.max_execution_time_sec);
    const Time begins = std::min(now, lease.prepared_until);
    lease.limit = std::max(lease.limit, begins + time_limit + settings.lease_ttl);
  }
  lease_ends.drop(lease.deadline, epoch);
  lease.deadline = std::min(now + settings.lease_ttl, lease.limit);
  lease_ends.set(lease.deadline, epoch);
}

}  // namespace vcp::scheduler
