// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Returns the type of the value that a constant, a load or a numeric instruction produces.
[[nodiscard]] ValueType result_type(const Instruction& instruction);

/// The values that an instruction takes from the operand stack, and the one that it leaves there.
struct StackEffect {
  std::size_t operands = 0;
  std::optional<ValueType> result = {};
  bool is_pure = false;  ///< whether the engine is free to compute the result later
};

/// Returns the effect of an instruction that neither branches nor calls, and is not a `select`,
/// whose result has the type of its operands.
[[nodiscard]] StackEffect stack_effect(const DecodedModule& module, const DecodedFunction& function,
                                       std::size_t index);

[[nodiscard]] ValueType local_type(const DecodedFunction& function, std::size_t local);

/// Returns the type of the block that an instruction with this encoding opens.
[[nodiscard]] FunctionType block_type(const DecodedModule& module, std::string_view encoding);

}  // namespace vcp::wasm
