// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "call.hpp"
#include "task_result.hpp"

namespace vcp::cli::exec {

/// Fails if the task of --accept cannot stand for this call of the module.
[[nodiscard]] Result<> check_origin(Session& session, const Call& call,
                                    const std::string& module_id, const std::string& task_id,
                                    const Snapshot& snapshot, const TaskResult& result);

}  // namespace vcp::cli::exec
