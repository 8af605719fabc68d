// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <vector>

#include "clock.hpp"
#include "draws/draws.hpp"
#include "draws/presence.hpp"
#include "placement/backlog.hpp"
#include "placement/dependencies.hpp"
#include "placement/reservations.hpp"
#include "placement/rooms.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Says why a task is waiting. It reads the queue key and the draws that placement itself
/// uses, so the two cannot disagree.
class Waits {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    const Queues& queues;
    Tasks& tasks;
    const Nodes& nodes;
    const Polls& polls;
    const Leases& leases;
    const Presence& presence;
    const Draws& draws;
    const Rooms& rooms;
    const Reservations& reservations;
    const Backlog& backlog;
    const Dependencies& dependencies;
  };
  explicit Waits(const Parts& parts) : parts_(parts) {}

  /// See Scheduler::wait_status.
  [[nodiscard]] WaitStatus status_of(Time now, const TaskEntry& entry) const;

  /// See Scheduler::pending_reasons.
  [[nodiscard]] std::vector<WaitReason> pending_reasons(Time now,
                                                        std::span<const TaskId> ids) const;

 private:
  [[nodiscard]] WaitStatus assess(Time now, const TaskEntry& entry) const;
  [[nodiscard]] bool waits_like_its_queue(const TaskEntry& entry) const;
  void count_nodes(const TaskEntry& entry, const QueueKey& key, WaitStatus& status) const;
  [[nodiscard]] std::optional<Time> count_resting_nodes(const TaskEntry& entry,
                                                        WaitStatus& status) const;
  [[nodiscard]] Obstacle obstacle_of(Handle node, const TaskEntry& entry,
                                     const QueueKey& key) const;

  const Parts parts_;
};

}  // namespace vcp::scheduler
