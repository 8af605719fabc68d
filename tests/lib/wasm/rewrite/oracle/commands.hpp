// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// Returns the content of a file. Throws if it cannot be read.
[[nodiscard]] std::string read_test_file(const std::filesystem::path& path);

/// Expects a WASI command to succeed with the oracle's output and gas, also if that gas is its
/// limit, and to run out of gas with one unit less.
void expect_same_command(const std::filesystem::path& module, Invocation invocation);

}  // namespace vcp::wasm
