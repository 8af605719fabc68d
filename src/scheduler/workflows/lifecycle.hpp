// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Changes the status of a task. Aborts the process if the transition is not allowed.
void move_to(Task& task, TaskStatus to, Time now);

}  // namespace vcp::scheduler
