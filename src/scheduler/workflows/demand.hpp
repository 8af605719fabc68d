// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "draws/draws.hpp"
#include "placement/dependencies.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "vcp/scheduler/demand.hpp"

namespace vcp::scheduler {

struct DemandSources {
  const Queues& queues;
  Tasks& tasks;
  const Nodes& nodes;
  const Leases& leases;
  const Draws& draws;
  const Dependencies& dependencies;
};

/// See Scheduler::survey_demand. It reads the queues themselves, so a task that waits for a
/// predecessor or a back-off is left out, and a submission has nothing to count.
[[nodiscard]] DemandSurvey begin_demand_survey(const DemandSources& sources, const PoolOffer& pool);

}  // namespace vcp::scheduler
