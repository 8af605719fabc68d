// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "long_program.hpp"
#include "sim/machine.hpp"

/// What the simulated nodes do with the leases of tasks that have checkpoints.
namespace vcp::sim {

inline constexpr std::uint64_t kIntervalsPerStretch = 4;

/// Returns the program of a task with checkpoints, which follows from its input.
[[nodiscard]] LongProgram program_of(const model::Task& task);

/// Runs the task's current stretch as a node of this character does. The report names no lease.
[[nodiscard]] scheduler::Report run_stretch(const Stage& stage, const Character& character,
                                            const NodeId& node, const model::Task& task);

/// Stores the report's state and applies the report, as the route does.
[[nodiscard]] Async<Result<model::TaskPtr>> send_claim(server::Assembly& server,
                                                       scheduler::Report report);

}  // namespace vcp::sim
