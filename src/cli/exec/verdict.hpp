// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/server_limits.hpp"
#include "call.hpp"
#include "task_result.hpp"

namespace vcp::cli::exec {

/// Returns whether a result may be delivered. If not, prints the reasons and what the user can do.
[[nodiscard]] bool approve(const Call& call, const Snapshot& snapshot, const TaskResult& result,
                           const std::string& task_id, ServerLimits& limits);

}  // namespace vcp::cli::exec
