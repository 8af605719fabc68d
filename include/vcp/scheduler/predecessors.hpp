// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Returns whether the task was cancelled because one of its predecessors did not complete.
[[nodiscard]] bool was_stopped_by_predecessor(const Task& task);

}  // namespace vcp::scheduler
