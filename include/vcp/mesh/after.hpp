// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/mesh/task.hpp"

namespace vcp::mesh {

/// Whether the task was cancelled because something that it came after did not complete.
[[nodiscard]] bool was_stopped_by_predecessor(const Task& task);

}  // namespace vcp::mesh
