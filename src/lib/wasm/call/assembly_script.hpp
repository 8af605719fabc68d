// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

class Call;

/// Returns the name and type of `env.abort`, which AssemblyScript programs call on failure.
[[nodiscard]] const Import& abort_import();

/// Implements `env.abort`: stops the call as a trap, with the message as the reason.
void abort_program(Call& call, std::uint32_t message, std::uint32_t file, std::uint32_t line,
                   std::uint32_t column);

}  // namespace vcp::wasm
