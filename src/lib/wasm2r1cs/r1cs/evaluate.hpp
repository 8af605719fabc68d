// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>
#include <cstdint>
#include <type_traits>

#include "symbolic/words.hpp"

namespace vcp::wasm2r1cs {

/// Returns the result of an instruction. The operands must not make it trap.
template <class Unsigned>
[[nodiscard]] std::uint64_t evaluate(Operation operation, Unsigned a, Unsigned b) {
  using Signed = std::make_signed_t<Unsigned>;
  constexpr unsigned kWidth = sizeof(Unsigned) * 8;
  const auto x = static_cast<Signed>(a);
  const auto y = static_cast<Signed>(b);
  const auto by = static_cast<unsigned>(b % kWidth);
  switch (operation) {
    case Operation::eqz:
      return a == 0;
    case Operation::eq:
      return a == b;
    case Operation::ne:
      return a != b;
    case Operation::lt_s:
      return x < y;
    case Operation::lt_u:
      return a < b;
    case Operation::gt_s:
      return x > y;
    case Operation::gt_u:
      return a > b;
    case Operation::le_s:
      return x <= y;
    case Operation::le_u:
      return a <= b;
    case Operation::ge_s:
      return x >= y;
    case Operation::ge_u:
      return a >= b;
    case Operation::clz:
      return static_cast<unsigned>(std::countl_zero(a));
    case Operation::ctz:
      return static_cast<unsigned>(std::countr_zero(a));
    case Operation::popcnt:
      return static_cast<unsigned>(std::popcount(a));
    case Operation::add:
      return static_cast<Unsigned>(a + b);
    case Operation::subtract:
      return static_cast<Unsigned>(a - b);
    case Operation::multiply:
      return static_cast<Unsigned>(a * b);
    case Operation::div_s:
      return static_cast<Unsigned>(x / y);
    case Operation::div_u:
      return a / b;
    case Operation::rem_s:
      return static_cast<Unsigned>(x % y);
    case Operation::rem_u:
      return a % b;
    case Operation::bit_and:
      return a & b;
    case Operation::bit_or:
      return a | b;
    case Operation::bit_xor:
      return a ^ b;
    case Operation::shl:
      return static_cast<Unsigned>(a << by);
    case Operation::shr_s:
      return static_cast<Unsigned>(x >> by);
    case Operation::shr_u:
      return a >> by;
    case Operation::rotl:
      return std::rotl(a, static_cast<int>(by));
    case Operation::rotr:
      return std::rotr(a, static_cast<int>(by));
  }
  return 0;
}

}  // namespace vcp::wasm2r1cs
