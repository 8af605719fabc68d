// SPDX-License-Identifier: Apache-2.0
// The kernels for processors without a fused multiply-add. The C library's emulation of it changes
// the rounding mode for each element, which is many times slower than the method used here: Boldo
// and Melquiond's "Emulation of a FMA and correctly rounded sums", which rounds to odd.
// Operands that could make it overflow or underflow are multiplied as integers instead.
#include "integer_fma.hpp"
#include "kernels_for.hpp"

namespace vcp::wasm::matrix {
namespace {

using Floats = VectorOf<float, 16>::Type;
using Doubles = VectorOf<double, 16>::Type;
using Bits = decltype(Doubles{} < Doubles{});

/// A number as the sum of two parts.
struct Parts {
  Doubles high;
  Doubles low;
};

/// Returns the rounded sum and its error (Knuth).
[[gnu::always_inline]] inline Parts exact_sum(Doubles x, Doubles y) {
  const Doubles sum = x + y;
  const Doubles from_y = sum - x;
  return {.high = sum, .low = (x - (sum - from_y)) + (y - from_y)};
}

/// Splits `x` into parts of 26 bits (Veltkamp).
Parts halves(Doubles x) {
  const Doubles scaled = x * (0x1p27 + 1);
  const Doubles high = scaled - (scaled - x);
  return {.high = high, .low = x - high};
}

/// Returns the rounded product and its error, unless a step overflows or underflows (Dekker).
Parts exact_product(Doubles x, Doubles y) {
  const Parts a = halves(x);
  const Parts b = halves(y);
  const Doubles product = x * y;
  return {.high = product,
          .low = a.high * b.high - product + a.high * b.low + a.low * b.high + a.low * b.low};
}

/// Returns the sum rounded toward zero, with its last bit set if it is inexact. Rounding that to
/// fewer bits gives the same result as rounding the exact sum.
[[gnu::always_inline]] inline Doubles sum_to_odd(Doubles x, Doubles y) {
  const auto [sum, error] = exact_sum(x, y);
  const Bits is_inexact = (error < 0) | (error > 0);  // An infinite sum has a NaN as its error.
  const Bits was_rounded_away = is_inexact & ((error < 0) ^ (sum < 0));
  // A true lane is -1.
  return reinterpret_cast<Doubles>((reinterpret_cast<Bits>(sum) + was_rounded_away) |
                                   (is_inexact & 1));
}

/// Returns true in the lanes that are too large for any step of the emulation to underflow.
Bits is_large_enough(Doubles x) { return (x > 0x1p-800) | (x < -0x1p-800); }

struct Portable {
  static constexpr std::size_t kVectorBytes = 16;
  static constexpr Index kStripRows = 2;
  static constexpr Index kPanelVectors = 2;
  static constexpr Index kDepthBytes = 512;  // Small blocks keep slow work easy to stop.

  /// Computes in doubles, in which the product of two floats is exact.
  static Floats fma(Floats a, Floats b, Floats c) {
    const Doubles low = sum_to_odd(Doubles{a[0], a[1]} * Doubles{b[0], b[1]}, Doubles{c[0], c[1]});
    const Doubles high = sum_to_odd(Doubles{a[2], a[3]} * Doubles{b[2], b[3]}, Doubles{c[2], c[3]});
    return __builtin_convertvector(__builtin_shufflevector(low, high, 0, 1, 2, 3), Floats);
  }

  static Doubles fma(Doubles a, Doubles b, Doubles c) {
    const Parts product = exact_product(a, b);
    const Parts sum = exact_sum(c, product.high);
    const Bits has_zero = (a == 0) | (b == 0);
    const Doubles result = has_zero ? sum.high : sum.high + sum_to_odd(sum.low, product.low);
    // An overflow in any step makes the result infinite or a NaN.
    const Bits is_right = has_zero | (is_large_enough(product.high) &
                                      (is_large_enough(c) | (c == 0)) & (result * 0 == 0));
    if ((is_right[0] & is_right[1]) != 0) return result;
    return Doubles{integer_fma(a[0], b[0], c[0]), integer_fma(a[1], b[1], c[1])};
  }
};

}  // namespace

constinit const InstructionSet kPortable = instruction_set<Portable>("portable");

}  // namespace vcp::wasm::matrix

#if defined(__x86_64__)

// Wasmtime calls these for `relaxed_madd` on processors without the instruction. They replace the
// weak definitions in Rust's runtime, whose fmaf rounds subnormal results twice. They are in this
// file because it is linked into every program that runs modules.

extern "C" float fmaf(float a, float b, float c) noexcept {
  using namespace vcp::wasm::matrix;
  return Portable::fma(Floats{a}, Floats{b}, Floats{c})[0];
}

extern "C" double fma(double a, double b, double c) noexcept {
  using namespace vcp::wasm::matrix;
  return Portable::fma(Doubles{a}, Doubles{b}, Doubles{c})[0];
}

#endif
