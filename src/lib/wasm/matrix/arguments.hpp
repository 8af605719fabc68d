// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "kernels/kernels.hpp"
#include "pacer.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm::matrix {

/// A matrix as a program passes it. Strides count elements.
struct Operand {
  std::uint32_t address = 0;
  std::int32_t row_stride = 0;
  std::int32_t column_stride = 0;
};

/// The arguments of the import, in order. A is m x k, B is k x n and C is m x n.
struct Arguments {
  std::int32_t bits = 0;
  std::int32_t m = 0;
  std::int32_t n = 0;
  std::int32_t k = 0;
  double alpha = 1;
  Operand a;
  Operand b;
  double beta = 0;
  Operand c;
};

/// Checks, in constant time, everything except whether C overlaps A or B.
[[nodiscard]] Result<> check(const Arguments& arguments, std::uint64_t memory_bytes);

/// Returns the gas for arguments that passed `check`. A cost that is too large to represent is
/// returned as a number above every limit.
[[nodiscard]] std::uint64_t gas_for(const Arguments& arguments);

/// Fails if C shares an element with A or B, for arguments that passed `check`. Returns false if
/// there is nothing left to do, because C is empty or the pacer has stopped.
[[nodiscard]] Result<bool> check_overlap(const Arguments& arguments, Pacer& pacer);

/// Computes the product in `memory`, for arguments that passed `check`. Fails, without writing, if
/// C shares an element with A or B. Returns early if the pacer stops it.
[[nodiscard]] Result<> compute(const InstructionSet& set, const Arguments& arguments,
                               std::span<std::uint8_t> memory, Pacer& pacer);

}  // namespace vcp::wasm::matrix
