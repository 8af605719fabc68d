// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "state.hpp"

namespace vcp::mesh {

/// Starts tracking a lease from the task's record as live.
void Core::State::hold(const Task& task, const Lease& lease) {
  const Duration time_limit = std::chrono::seconds(task.spec->requirements.max_execution_time_sec);
  const Time granted_at = std::min(lease.granted_at - ahead, now);  // The clock may have been fast.
  LiveLease live{.task = task.id,
                 .node = lease.node,
                 .rank = lease.rank,
                 .deadline = now + settings.lease_ttl,
                 .limit = std::max(granted_at + time_limit, now) + settings.lease_ttl,
                 .prepared_until = now + settings.max_preparation,
                 .memory_mb = task.spec->memory_mb()};
  HeldNode& node = nodes.at(lease.node);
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
void Core::State::end_lease(Epoch epoch, Task& task) {
  const auto lease = leases.find(epoch);
  if (HeldNode* node = find(lease->second.node)) {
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
void Core::State::end_leases(HeldTask& held, std::optional<std::uint32_t> rank) {
  Task& task = edit(held);
  const std::vector<Lease> live = task.leases;
  for (const Lease& lease : live) {
    if (!rank || lease.rank == *rank) end_lease(lease.epoch, task);
  }
}

/// Ends a lease as a failed attempt, which counts against its node.
void Core::State::lose_lease(Epoch epoch, Outcome outcome, std::string_view detail) {
  const LiveLease live = leases.at(epoch);
  HeldTask& held = tasks.at(live.task);
  const Lease lease = *std::ranges::find(held.record->leases, epoch, &Lease::epoch);
  end_lease(epoch, edit(held));
  fail_attempt(held, lease, outcome, std::string(detail));
}

/// Ends a lease and requeues its task, without penalizing the node or using up a retry.
void Core::State::place_again(Epoch epoch) {
  const auto lease = leases.find(epoch);
  if (lease == leases.end()) return;  // Its gang has already been requeued.
  HeldTask& held = tasks.at(lease->second.task);
  end_lease(epoch, edit(held));
  place_again(held, now);
}

void Core::take_back(Time now, const Lease& lease) {
  state_->go_to(now);
  state_->place_again(lease.epoch);
}

void Core::State::renew(Epoch epoch, LiveLease& lease, bool preparing) {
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

}  // namespace vcp::mesh
