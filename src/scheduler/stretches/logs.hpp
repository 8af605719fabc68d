// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/base/kept_log.hpp"
#include "vcp/scheduler/joined_log.hpp"
#include "vcp/scheduler/model.hpp"

/// Joins the logs of stretches into the one log of their task. Each may lack its middle.
namespace vcp::scheduler {

[[nodiscard]] KeptLog kept_log_of(const TaskResult& run);
void prepend_log(TaskResult& run, KeptLog earlier);

/// Returns what a program wrote to `log` after it had written `start`.
[[nodiscard]] KeptLog after(const KeptLog& start, KeptLog log);

}  // namespace vcp::scheduler
