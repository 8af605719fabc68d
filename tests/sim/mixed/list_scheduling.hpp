// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "workload.hpp"

namespace vcp::sim::mixed {

/// Returns when the last job ends under list scheduling that knows no durations, has no latency and
/// reserves nothing. It starts whatever fits, by priority, then for the owner with the fewest
/// threads, then by age. It notices a lost node when its leases would expire.
[[nodiscard]] Duration list_scheduling_time(const Workload& workload);

}  // namespace vcp::sim::mixed
