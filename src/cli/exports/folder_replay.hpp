// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "check.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli::exports {

struct ReplayOptions {
  std::optional<std::uint32_t> sample = {};  ///< A run in segments counts as one task.
  std::optional<std::uint32_t> time_limit_sec = {};
};

/// Replays the tasks of a checked folder on all cores, and adds the outcomes to its report.
void replay_folder(CheckedFolder& folder, const ReplayOptions& options,
                   const wasm::CompilerProgram& program);

}  // namespace vcp::cli::exports
