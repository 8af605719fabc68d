// SPDX-License-Identifier: Apache-2.0
#include "arguments.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "footprint.hpp"
#include "product.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm::matrix {
namespace {

/// The gas for a call, apart from its elements.
constexpr std::uint64_t kGasPerCall = 256;

/// One unit of gas buys the multiply-adds for this many bits: about one cycle's worth with AVX2.
constexpr std::uint64_t kBitsPerGas = 512;

/// An operand with its name and size.
struct SizedOperand : Operand {
  char name;
  Index rows;
  Index columns;
  Index element_bytes;

  [[nodiscard]] bool is_empty() const { return rows == 0 || columns == 0; }

  [[nodiscard]] Footprint footprint() const {
    return {address / element_bytes, {rows, row_stride}, {columns, column_stride}};
  }

  /// Returns a view. Addresses and strides that `check` had no reason to look at are replaced.
  template <class T>
  [[nodiscard]] Matrix<T> in(std::span<std::uint8_t> memory) const {
    if (is_empty()) return {.rows = rows, .columns = columns};
    return {reinterpret_cast<T*>(memory.data() + address), rows, columns,
            rows == 1 ? 1 : row_stride, columns == 1 ? 1 : column_stride};
  }

  [[nodiscard]] std::string text() const {
    return fmt::format("{} ({} x {} at address {}, with strides {} and {})", name, rows, columns,
                       address, row_stride, column_stride);
  }
};

std::array<SizedOperand, 3> operands_of(const Arguments& given) {
  const Index bytes = given.bits / 8;
  return {{{given.a, 'A', given.m, given.k, bytes},
           {given.b, 'B', given.k, given.n, bytes},
           {given.c, 'C', given.m, given.n, bytes}}};
}

Result<> check_place(const SizedOperand& operand, std::uint64_t memory_bytes) {
  if (operand.is_empty()) return {};
  if (operand.address % operand.element_bytes != 0) {
    return fail(Code::invalid, fmt::format("{} is not aligned to {} bytes", operand.text(),
                                           operand.element_bytes));
  }
  if (!operand.footprint().is_within(static_cast<Index>(memory_bytes) / operand.element_bytes)) {
    return fail(Code::invalid, fmt::format("{} reaches outside the memory of {} bytes",
                                           operand.text(), memory_bytes));
  }
  return {};
}

template <class T>
Product<T> product_in(std::span<std::uint8_t> memory, const Arguments& arguments) {
  const auto [a, b, c] = operands_of(arguments);
  return {static_cast<T>(arguments.alpha), a.in<const T>(memory), b.in<const T>(memory),
          static_cast<T>(arguments.beta), c.in<T>(memory)};
}

}  // namespace

Result<> check(const Arguments& arguments, std::uint64_t memory_bytes) {
  if (arguments.bits != 32 && arguments.bits != 64) {
    return fail(Code::invalid, fmt::format("bits must be 32 or 64, not {}", arguments.bits));
  }
  if (arguments.m < 0 || arguments.n < 0 || arguments.k < 0) {
    return fail(Code::invalid, fmt::format("a size is negative: m = {}, n = {}, k = {}",
                                           arguments.m, arguments.n, arguments.k));
  }
  const auto operands = operands_of(arguments);
  for (const SizedOperand& operand : operands) VCP_TRY(check_place(operand, memory_bytes));
  const SizedOperand& c = operands.back();
  if (c.is_empty() || c.footprint().has_separate_lines()) return {};
  return fail(Code::invalid,
              c.text() + " overlaps itself: either its rows or its columns must lie apart");
}

std::uint64_t gas_for(const Arguments& arguments) {
  constexpr std::uint64_t kUnaffordable = std::numeric_limits<std::int64_t>::max();
  const auto m = static_cast<std::uint64_t>(arguments.m);
  const auto n = static_cast<std::uint64_t>(arguments.n);
  const auto k = static_cast<std::uint64_t>(arguments.k);
  std::uint64_t multiply_adds = 0;
  if (__builtin_mul_overflow(m * n, k, &multiply_adds)) return kUnaffordable;
  // No term reaches 2^62, so the sum fits.
  const std::uint64_t arithmetic = multiply_adds / (kBitsPerGas / arguments.bits);
  return std::min(kGasPerCall + m * k + k * n + m * n + arithmetic, kUnaffordable);
}

Result<bool> check_overlap(const Arguments& arguments, Pacer& pacer) {
  const auto [a, b, c] = operands_of(arguments);
  if (c.is_empty()) return false;
  const Footprint output = c.footprint();
  for (const SizedOperand* input : {&a, &b}) {
    if (input->is_empty()) continue;
    const Footprint::Overlap overlap = output.overlap(input->footprint(), pacer);
    if (overlap == Footprint::Overlap::stopped) return false;
    if (overlap == Footprint::Overlap::yes) {
      return fail(Code::invalid, fmt::format("{} overlaps {}", c.text(), input->text()));
    }
  }
  return true;
}

Result<> compute(const InstructionSet& set, const Arguments& arguments,
                 std::span<std::uint8_t> memory, Pacer& pacer) {
  VCP_TRY_ASSIGN(const bool has_work, check_overlap(arguments, pacer));
  if (!has_work) return {};
  if (arguments.bits == 32) {
    multiply(set, product_in<float>(memory, arguments), pacer);
  } else {
    multiply(set, product_in<double>(memory, arguments), pacer);
  }
  return {};
}

}  // namespace vcp::wasm::matrix
