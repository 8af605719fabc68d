// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::sim {

/// What a rank of the task gives on a machine that does not lie: a function of its input, as
/// programs are. Who ran it stays empty.
[[nodiscard]] scheduler::Report run_program(const model::Task& task, std::uint32_t rank);

/// What it would give if it did not fail.
[[nodiscard]] scheduler::Report successful_run(const model::Task& task, std::uint32_t rank);

/// Whether the program's stack is so deep that some engines overflow on it and others do not.
[[nodiscard]] bool is_deep(const model::Task& task);

/// The run on an engine with large stack frames.
[[nodiscard]] scheduler::Report run_with_small_stack(const model::Task& task, std::uint32_t rank);

/// A run that ended in a failure, and so left nothing.
[[nodiscard]] scheduler::Report failed_with(const scheduler::Report& run, RunStatus outcome);

/// The same run with other bytes as its output.
[[nodiscard]] scheduler::Report with_output(scheduler::Report report, std::string output);

}  // namespace vcp::sim
