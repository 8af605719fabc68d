// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "vcp/wasm/compiler.hpp"

namespace vcp::wasm {

/// The operation that a compiler process performs on its standard input.
enum class CompilerTask : unsigned char {
  compile,
  validate,
  wat_to_wasm,
  compile_pausable,
  validate_pausable,
  compile_second_copy,
  compile_portable,
};

/// The exit code for invalid input, as opposed to a host failure. The reason is on standard error.
inline constexpr int kRefusedExitCode = 10;

/// These return the command line and environment that start a program as a compiler process.
[[nodiscard]] std::vector<std::string> child_arguments(CompilerTask task,
                                                       const CompileLimits& limits,
                                                       std::size_t input_bytes);
[[nodiscard]] std::vector<std::string> child_environment(const CompileLimits& limits);

/// Returns true if this process was started as a compiler process.
[[nodiscard]] bool is_compiler_child();

/// Performs the task given on the command line, then exits.
[[noreturn]] void run_compiler_child(int argc, char** argv);

}  // namespace vcp::wasm
