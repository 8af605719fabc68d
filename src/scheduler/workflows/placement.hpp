// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "placement/candidates.hpp"
#include "placement/dependencies.hpp"
#include "placement/gangs.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "verification/planner.hpp"

namespace vcp::scheduler {

/// Assigns queued tasks to the nodes that are waiting for work.
class Placement {
 public:
  struct Parts {
    Queues& queues;
    const Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Planner& planner;
    Accounts& accounts;
    Draws& draws;
    Candidates& candidates;
    Gangs& gangs;
    Backlog& backlog;
    Dependencies& dependencies;
  };
  explicit Placement(const Parts& parts) : parts_(parts) {}

  /// Starts as many tasks as possible: first the gangs with reservations, then the replicas whose
  /// drawn nodes have become ready, then the queues in order.
  void place();

 private:
  void serve_reservations();
  void serve_lines();
  void serve_queues();
  [[nodiscard]] bool place_first(const Queue& queue);
  [[nodiscard]] bool return_to_seat(TaskEntry& entry);
  [[nodiscard]] bool draw_next_node(TaskEntry& entry);
  void start(TaskEntry& entry, std::vector<Handle> chosen);

  const Parts parts_;
};

}  // namespace vcp::scheduler
