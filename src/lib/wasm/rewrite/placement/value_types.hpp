// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Returns the type of the value that a constant, a load or a numeric instruction produces.
[[nodiscard]] ValueType result_type(const Instruction& instruction);

/// Returns the type of the block that an instruction with this encoding opens.
[[nodiscard]] FunctionType block_type(const DecodedModule& module, std::string_view encoding);

}  // namespace vcp::wasm
