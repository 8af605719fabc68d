// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/reader.hpp"

/// Readers of the types and constants that appear both in sections and in function bodies.
namespace vcp::wasm {

/// The value type of a caught exception.
inline constexpr std::uint8_t kExnref = 0x69;

/// Reads a value type. Rejects a disabled type, naming the feature that it belongs to.
ValueType read_value_type(Reader& in);

/// Reads a reference type, and rejects anything but funcref.
void read_reference_type(Reader& in);

/// Reads the immediate of `i32.const`, `i64.const`, `f32.const` or `f64.const`, as bits.
[[gnu::always_inline]] inline std::uint64_t read_number(Reader& in, std::uint8_t opcode) {
  if (opcode == 0x41) return static_cast<std::uint32_t>(in.s32());
  if (opcode == 0x42) return static_cast<std::uint64_t>(in.s64());
  return opcode == 0x43 ? in.fixed(4) : in.fixed(8);
}

ConstantExpression read_constant_expression(Reader& in);

/// Reads a constant expression, and returns the number of instructions before its `end`.
std::uint64_t count_constant_instructions(Reader& in);

}  // namespace vcp::wasm
