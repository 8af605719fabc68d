// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Returns the detail for a task that is cancelled because a predecessor did not complete. `cause`
/// says what happened, such as "task ID failed".
[[nodiscard]] std::string stopped_by_predecessor(std::string cause);

/// Returns whether the task was cancelled because one of its predecessors did not complete.
[[nodiscard]] bool was_stopped_by_predecessor(const Task& task);

}  // namespace vcp::scheduler
