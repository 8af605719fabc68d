// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// The precision of a float, or of the lanes of a vector. Each is one bit of a set.
enum Precision : std::uint8_t { no_precision = 0, single_precision = 1, double_precision = 2 };

/// The effect of an instruction on the operand stack and on the NaNs on it.
struct FloatEffect {
  std::uint8_t operands = 0;
  bool has_result = true;
  /// The instruction treats all NaNs of this precision in its operands alike.
  Precision reads = no_precision;
  /// The result may be a NaN of this precision whose bits depend on the processor.
  Precision computes = no_precision;
  /// The set of precisions whose NaNs stay NaNs in the result, and affect nothing else in it.
  std::uint8_t passes = no_precision;
};

/// Returns the effect of an instruction, or nullopt for control instructions, calls and
/// a few rare ones. All values on the stack must be exact when one of those is reached.
[[nodiscard]] std::optional<FloatEffect> float_effect(const Instruction& instruction,
                                                      std::string_view encoding);

}  // namespace vcp::wasm
