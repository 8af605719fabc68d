// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "compile/pausable_program.hpp"
#include "rewrite/offset_map.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Returns a message that describes a trap and its place in the module as the user submitted it.
/// `copy` is the second copy that was entered last, if any.
[[nodiscard]] std::string describe(const wasm_trap_t& trap, const OffsetMap& offsets,
                                   const SecondCopy* copy = nullptr);

/// Returns words such as " in function 7 (main)", or nothing if the trap was in no function.
[[nodiscard]] std::string name_function(const wasm_trap_t& trap, const SecondCopy* copy = nullptr);

}  // namespace vcp::wasm
