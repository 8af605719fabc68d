// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// Implements `vcp-node leave`, which undoes `vcp-node join`: removes the node from its mesh, and
/// its service and files from this machine. `data_dir` is empty unless one was chosen. Changes
/// nothing if the coordinator is unreachable, unless `force` is set.
[[nodiscard]] Result<> leave_mesh(const std::string& data_dir, bool force);

}  // namespace vcp::node
