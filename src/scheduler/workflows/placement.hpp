// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "placement/candidates.hpp"
#include "placement/dependencies.hpp"
#include "placement/matches.hpp"
#include "placement/prefetch.hpp"
#include "placement/reservations.hpp"
#include "placement/turns.hpp"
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
    Shares& shares;
    const Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Planner& planner;
    Accounts& accounts;
    Draws& draws;
    Matches& matches;
    Prefetch& prefetch;
    Candidates& candidates;
    Turns& turns;
    Reservations& reservations;
    Backlog& backlog;
    Dependencies& dependencies;
  };
  explicit Placement(const Parts& parts) : parts_(parts) {}

  /// Starts as many tasks as possible. Replicas whose drawn nodes have become ready go first. Then,
  /// for each priority, come the tasks with reservations, and the lanes in their turns.
  void place();

 private:
  void serve_lines();
  void serve(const Reservation& reservation);
  void serve(Lane& lane);
  [[nodiscard]] bool try_first_of(const Queue& queue);
  [[nodiscard]] std::vector<Handle> pick(const TaskEntry& entry, Precedence precedence,
                                         const std::vector<Handle>& reserved);
  [[nodiscard]] bool awaits_draw(const TaskEntry& entry) const;
  [[nodiscard]] bool draw_next_node(TaskEntry& entry);
  void start(TaskEntry& entry, std::vector<Handle> chosen);

  const Parts parts_;
};

}  // namespace vcp::scheduler
