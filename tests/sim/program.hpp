// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "vcp/mesh/core.hpp"

namespace vcp::sim {

/// What a rank of the task gives on a machine that does not lie: a function of its input, as
/// programs are. Who ran it stays empty.
[[nodiscard]] mesh::Report run_program(const mesh::Task& task, std::uint32_t rank);

/// What it would give if it did not fail.
[[nodiscard]] mesh::Report successful_run(const mesh::Task& task, std::uint32_t rank);

/// Whether the program's stack is so deep that some engines overflow on it and others do not.
[[nodiscard]] bool is_deep(const mesh::Task& task);

/// The run on an engine with large stack frames.
[[nodiscard]] mesh::Report run_with_small_stack(const mesh::Task& task, std::uint32_t rank);

/// A run that ended in a failure, and so left nothing.
[[nodiscard]] mesh::Report failed_with(const mesh::Report& run, mesh::Outcome outcome);

/// The same run with other bytes as its output.
[[nodiscard]] mesh::Report with_output(mesh::Report report, std::string output);

}  // namespace vcp::sim
