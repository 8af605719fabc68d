// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::sim {

/// The sandboxes in the mesh, which honestly differ on a few programs.
enum class Engine : std::uint8_t {
  current,
  old,              ///< Names no rules, and has a smaller stack.
  old_without_fma,  ///< Also gives other NaNs.
  future,           ///< Has a larger stack, and counts more gas.
};
inline constexpr std::array kEngines{Engine::current, Engine::old, Engine::old_without_fma,
                                     Engine::future};

/// Returns the name that a node with this engine declares.
[[nodiscard]] std::string name_of(Engine engine);

/// Returns what a rank of the task gives on an honest machine, as a function of its input and the
/// engine. The report names no node.
[[nodiscard]] scheduler::Report run_program(const model::Task& task, std::uint32_t rank,
                                            Engine engine = Engine::current);

/// What it would give if it did not fail.
[[nodiscard]] scheduler::Report successful_run(const model::Task& task, std::uint32_t rank);

/// A run that ended in a failure, and so left nothing.
[[nodiscard]] scheduler::Report failed_with(const scheduler::Report& run, RunStatus outcome);

/// The same run with other bytes as its output.
[[nodiscard]] scheduler::Report with_output(scheduler::Report report, std::string output);

}  // namespace vcp::sim
