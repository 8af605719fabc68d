// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Describes the nodes that something could start. None of them has to exist yet.
struct PoolOffer {
  Registration node = {};  ///< Its features are ignored, because new nodes have all of them.
  std::optional<Duration> time_limit = {};
  std::uint64_t max_nodes = UINT64_MAX;
};

/// The threads that some tasks with the same needs could use now.
struct DemandPart {
  BoxedDefault<Constraints> constraints = {};
  std::uint64_t memory_mb = 0;
  std::uint64_t min_time_sec = 0;  ///< The time that a node must have left.
  bool excludes_owners = false;    ///< The nodes of some owners must not get the tasks.
  bool fits_pool = false;

  std::uint64_t waiting = 0;  ///< Runs that could start.
  std::uint64_t running = 0;  ///< Leases, on any nodes.
  /// The fewest nodes with which the pool can serve any one of the waiting tasks.
  std::uint64_t min_nodes = 0;
  /// The pool's nodes that take part in running gangs and quorums. Each counts in only one part.
  std::uint64_t held_nodes = 0;
};

/// The parts are in no particular order, and several may have the same needs.
using Demand = std::vector<DemandPart>;

/// Returns a further slice of the demand with each call, and nothing after the last. The scheduler
/// may change between two calls; a task that moves meanwhile may be missed or counted twice.
using DemandSurvey = std::function<std::optional<Demand>()>;

}  // namespace vcp::scheduler
