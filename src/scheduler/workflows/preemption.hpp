// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/scheduler/model.hpp"

/// Handles a task whose node ends under it. docs/internals/placement.md has the reasons.
namespace vcp::scheduler {

/// Returns whether the node was last heard of shortly before the end that it has declared.
[[nodiscard]] bool has_reached_its_end(const Node& node, Duration heartbeat_interval);

/// Makes the task insist on a node with more time than the lease had. The lease's node must have
/// reached its end. `now` is the time of the wall clock.
void insist_on_more_time(Task& task, const Lease& lease, const Node& node, Time now);

}  // namespace vcp::scheduler
