// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// An instruction that computes, loads or stores numbers or vectors.
struct NumericInstruction {
  std::uint32_t opcode = 0;  ///< the prefix, if any, is in bits 16 to 23
  std::vector<ValueType> params = {};
  std::optional<ValueType> result = {};

  /// Returns the encoding. `choice` selects the lanes or the constant, if it has any.
  [[nodiscard]] std::string encode(std::uint32_t choice) const;

  /// Returns true if the first operand is an address.
  [[nodiscard]] bool accesses_memory() const;

  /// Returns true for integer division and for the conversions that do not saturate.
  [[nodiscard]] bool can_trap() const;

  /// Returns true if the result is a float or a vector of floats that is computed from floats.
  [[nodiscard]] bool is_float_arithmetic() const;
};

/// Returns all numeric instructions. They are found by asking Wasmtime's validator about every
/// opcode, so that neither an instruction nor its type is taken on trust from the rewriting pass.
[[nodiscard]] const std::vector<NumericInstruction>& numeric_instructions();

}  // namespace vcp::wasm
