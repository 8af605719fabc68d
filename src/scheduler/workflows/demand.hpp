// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "placement/dependencies.hpp"
#include "queues/queues.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "vcp/scheduler/demand.hpp"

namespace vcp::scheduler {

/// See Scheduler::demand. It reads the queues themselves, so a task that waits for a predecessor or
/// a back-off is left out, and a submission has nothing to count.
[[nodiscard]] Demand measure_demand(const PoolOffer& pool, const Queues& queues, Tasks& tasks,
                                    const Nodes& nodes, const Leases& leases,
                                    const Dependencies& dependencies);

}  // namespace vcp::scheduler
