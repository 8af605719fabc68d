// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// A command whose `_start` is `body`. It has the functions of preview 1 as $name, a memory of one
/// page, and $put, which writes the 8 bytes of an i64 to standard output.
std::string command(std::string_view body);

using Numbers = std::vector<std::int64_t>;

/// The numbers that a command put.
Numbers numbers(const Outcome& outcome);
Numbers numbers(std::string_view body, const Invocation& invocation = {});

}  // namespace vcp::wasm
