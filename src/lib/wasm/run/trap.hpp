// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rewrite/offset_map.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Returns a message that describes a trap and its place in the module as the user submitted it.
[[nodiscard]] std::string describe(const wasm_trap_t& trap, const OffsetMap& offsets);

/// Returns words such as " in function 7 (main)", or nothing if the trap was in no function.
[[nodiscard]] std::string name_function(const wasm_trap_t& trap);

}  // namespace vcp::wasm
