// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "clock.hpp"
#include "placement/backlog.hpp"
#include "placement/candidates.hpp"
#include "placement/dependencies.hpp"
#include "placement/gangs.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "replication/planner.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Assigns queued tasks to the nodes that are waiting for work.
class Placement {
 public:
  Placement(const StepClock& clock, Queues& queues, const Nodes& nodes, Tasks& tasks,
            Leases& leases, Planner& planner, Candidates& candidates, Gangs& gangs,
            Backlog& backlog, Dependencies& dependencies)
      : clock_(clock),
        queues_(queues),
        nodes_(nodes),
        tasks_(tasks),
        leases_(leases),
        planner_(planner),
        candidates_(candidates),
        gangs_(gangs),
        backlog_(backlog),
        dependencies_(dependencies) {}

  /// Starts as many tasks as possible: first the gangs with reservations, then the queues in order.
  void place();

  /// Returns why an active task is waiting. See Scheduler::wait_status.
  [[nodiscard]] WaitStatus wait_status(Time now, const TaskEntry& entry, std::uint64_t eligible,
                                       std::uint64_t with_room) const;

 private:
  void serve_reservations();
  void serve_queues();
  [[nodiscard]] bool place_first(const Queue& queue);
  void start(TaskEntry& entry, const std::vector<Handle>& chosen);

  const StepClock& clock_;
  Queues& queues_;
  const Nodes& nodes_;
  Tasks& tasks_;
  Leases& leases_;
  Planner& planner_;
  Candidates& candidates_;
  Gangs& gangs_;
  Backlog& backlog_;
  Dependencies& dependencies_;
};

}  // namespace vcp::scheduler
