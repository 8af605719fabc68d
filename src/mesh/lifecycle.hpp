// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/mesh/task.hpp"

namespace vcp::mesh {

/// Changes the status of a task. Aborts the process if the transition is not allowed.
void move_to(Task& task, TaskStatus to, Time now);

}  // namespace vcp::mesh
