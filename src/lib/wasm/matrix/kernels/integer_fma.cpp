// SPDX-License-Identifier: Apache-2.0
#include "integer_fma.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>

namespace vcp::wasm::matrix {
namespace {

__extension__ using Wide = unsigned __int128;

constexpr int kFractionBits = 52;
constexpr int kLowestExponent = -1'074;  // that of the smallest subnormal number

/// The number magnitude * 2^exponent, with a sign.
struct Scaled {
  Wide magnitude;
  int exponent;
  bool is_negative;
};

/// Splits a finite number other than zero, so that its magnitude has exactly 53 bits.
Scaled unpack(double x) {
  constexpr std::uint64_t kHiddenBit = std::uint64_t{1} << kFractionBits;
  const auto bits = std::bit_cast<std::uint64_t>(std::fabs(x));
  const auto field = static_cast<int>(bits >> kFractionBits);
  const std::uint64_t magnitude = field == 0 ? bits : bits % kHiddenBit + kHiddenBit;
  const int shift = std::countl_zero(magnitude) - std::countl_zero(kHiddenBit);
  return {magnitude << shift, kLowestExponent + std::max(field - 1, 0) - shift, x < 0};
}

/// Returns the magnitude in units of 2^exponent. If it is inexact, its last bit is set.
Wide in_units_of(const Scaled& x, int exponent) {
  const int shift = exponent - x.exponent;
  if (shift <= 0) return x.magnitude << -shift;
  if (shift >= 128) return 1;
  const Wide kept = x.magnitude >> shift;
  return kept << shift == x.magnitude ? kept : kept | 1;
}

/// Adds a product of up to 106 bits and a number of 53. The larger is moved to the top of 126 bits.
/// The smaller then loses bits only if it is too small to cancel more than the leading one.
Scaled add_scaled(const Scaled& product, const Scaled& addend) {
  const int exponent = std::max(product.exponent + 106, addend.exponent + 53) - 126;
  const Wide x = in_units_of(product, exponent);
  const Wide y = in_units_of(addend, exponent);
  if (product.is_negative == addend.is_negative) return {x + y, exponent, addend.is_negative};
  if (x > y) return {x - y, exponent, product.is_negative};
  return {y - x, exponent, addend.is_negative};
}

int width_of(Wide x) {
  const auto high = static_cast<std::uint64_t>(x >> 64);
  return high != 0 ? 128 - std::countl_zero(high)
                   : 64 - std::countl_zero(static_cast<std::uint64_t>(x));
}

/// Rounds a number other than zero to the nearest double, with ties to even.
double round_scaled(const Scaled& x) {
  constexpr auto kInfinity = std::bit_cast<std::uint64_t>(std::numeric_limits<double>::infinity());
  const int last_place = std::max(x.exponent + width_of(x.magnitude) - 53, kLowestExponent);
  const auto quarters = static_cast<std::uint64_t>(in_units_of(x, last_place - 2));
  const std::uint64_t magnitude = (quarters + 1 + quarters / 4 % 2) / 4;
  // The hidden bit, and a carry out of the rounding, each add one to the exponent's field.
  const auto field = static_cast<std::uint64_t>(last_place - kLowestExponent);
  const auto rounded =
      std::bit_cast<double>(std::min((field << kFractionBits) + magnitude, kInfinity));
  return x.is_negative ? -rounded : rounded;
}

}  // namespace

double integer_fma(double a, double b, double c) {
  // The product is exact in the first case, and needs no addition in the next two.
  if (a == 0 || b == 0 || !std::isfinite(a) || !std::isfinite(b)) return a * b + c;
  if (!std::isfinite(c)) return c;
  if (c == 0) return a * b;
  const Scaled x = unpack(a);
  const Scaled y = unpack(b);
  const Scaled product{x.magnitude * y.magnitude, x.exponent + y.exponent,
                       x.is_negative != y.is_negative};
  const Scaled sum = add_scaled(product, unpack(c));
  return sum.magnitude == 0 ? 0.0 : round_scaled(sum);
}

}  // namespace vcp::wasm::matrix
