// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/mesh/core.hpp"

namespace vcp::api {

/// Returns a sentence that tells the user what the task is waiting for.
[[nodiscard]] std::string explain(const mesh::Task& task, const mesh::WaitStatus& wait_status,
                                  const std::vector<mesh::NodePtr>& nodes);

/// Returns whether the lease's node is still downloading or compiling what the task needs.
[[nodiscard]] bool is_preparing(const mesh::WaitStatus& wait_status, const mesh::Lease& lease);

/// Returns whether the node could run the task, now or later.
[[nodiscard]] bool is_suitable(const mesh::Node& node, const mesh::TaskSpec& spec);

/// Returns why a suitable node cannot start the task now, or an empty string if it can.
[[nodiscard]] std::string busy_reason(const mesh::Node& node, const mesh::TaskSpec& spec);

}  // namespace vcp::api
