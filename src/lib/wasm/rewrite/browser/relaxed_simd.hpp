// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "rewrite/code_writer.hpp"

namespace vcp::wasm {

/// Returns true for the relaxed multiply-adds. No other instructions give their deterministic
/// results at a bearable cost, so they stay, and need a browser that fuses them.
[[nodiscard]] bool is_multiply_add(const Instruction& instruction);

/// Replaces the other relaxed SIMD instructions of one function with standard ones that give the
/// results of Wasmtime's deterministic mode.
class RelaxedSimd {
 public:
  /// Adds the locals that the function needs to `code`.
  RelaxedSimd(const DecodedFunction& function, CodeWriter& code);

  /// Writes the replacement of an instruction and returns true, if it has one.
  [[nodiscard]] bool replace(const Instruction& instruction);

 private:
  void write_dot_product(std::uint8_t multiply, std::uint8_t add);
  void push_bytes(std::uint32_t local, bool odd);

  CodeWriter& code_;
  std::uint32_t left_ = 0;  ///< this and the following are indices of locals
  std::uint32_t right_ = 0;
  std::uint32_t addend_ = 0;
};

}  // namespace vcp::wasm
