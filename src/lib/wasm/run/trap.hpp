// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Returns a message that describes a trap and the function in which it occurred.
[[nodiscard]] std::string describe(const wasm_trap_t& trap);

/// Returns true if the engine saves its gas count before this kind of trap. After a hardware trap,
/// such as an out-of-bounds access or a division by zero, the saved count is too low.
[[nodiscard]] bool gas_is_exact(wasmtime_trap_code_t code);

}  // namespace vcp::wasm
