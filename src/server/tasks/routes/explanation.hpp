// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::rest {

/// Returns a sentence that tells the user what the task is waiting for.
[[nodiscard]] std::string explain(const model::Task& task, const scheduler::WaitStatus& wait_status,
                                  const std::vector<model::NodePtr>& nodes);

/// Returns whether the lease's node is still downloading or compiling what the task needs.
[[nodiscard]] bool is_preparing(const scheduler::WaitStatus& wait_status,
                                const model::Lease& lease);

/// Returns whether the node could run the task, now or later.
[[nodiscard]] bool is_suitable(const model::Node& node, const model::TaskSpec& spec);

}  // namespace vcp::rest
