// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/exit.hpp"
#include "vcp/wasm/engine.hpp"

/// `vcp run --checkpoints`: a local run that saves its state in a file, and continues from it.
namespace vcp::cli {

struct SavedRun {
  const wasm::Engine& engine;
  const wasm::CompiledModule& module;  ///< the pausable variant
  Digest module_hash;
  wasm::Invocation invocation;
  std::optional<std::uint64_t> stretch_gas;  ///< without it, a stretch takes ten minutes
  std::string file;  ///< if empty, it is named by the hash of the module and all inputs
};

/// Runs the program, prints its log, and passes the outcome to `deliver`. Removes the state after
/// that has succeeded. On SIGINT, SIGTERM or SIGHUP it saves, and then the signal ends the process.
[[nodiscard]] Result<Exit> run_saved(
    SavedRun run, const std::function<Result<Exit>(const wasm::Outcome&)>& deliver);

/// Writes the outcome's log to standard error, except for the first `printed` bytes.
void print_run_log(const wasm::Outcome& outcome, std::size_t printed = 0);

}  // namespace vcp::cli
