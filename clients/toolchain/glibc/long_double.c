// SPDX-License-Identifier: Apache-2.0
// The compiler calls these for long double.
#include <stdbool.h>

typedef unsigned __int128 Bits;

static Bits bits_of(long double value) { return __builtin_bit_cast(Bits, value); }

/// Rounds to 64 significant bits. See ../vcp_build/x86.py.
long double __vcp_round_to_x87(long double value) {
  enum { EXTRA_BITS = 113 - 64 };
  const Bits bits =
      bits_of(value) + (1L << (EXTRA_BITS - 1)) - 1 + (bits_of(value) >> EXTRA_BITS & 1);
  return __builtin_bit_cast(long double, bits >> EXTRA_BITS << EXTRA_BITS);
}

// In clang's own library for wasm64, the comparisons return another type than clang expects.

static bool is_nan(long double value) { return bits_of(value) << 1 > (Bits)0x7FFF << 113; }

static __int128 rank(long double value) {
  const __int128 magnitude = bits_of(value) << 1 >> 1;
  return bits_of(value) >> 127 ? -magnitude : magnitude;
}

static int compare(long double a, long double b, int unordered) {
  return is_nan(a) || is_nan(b) ? unordered : (rank(a) > rank(b)) - (rank(a) < rank(b));
}

int __unordtf2(long double a, long double b) { return is_nan(a) || is_nan(b); }
int __eqtf2(long double a, long double b) { return compare(a, b, 1); }
int __netf2(long double a, long double b) { return compare(a, b, 1); }
int __lttf2(long double a, long double b) { return compare(a, b, 1); }
int __letf2(long double a, long double b) { return compare(a, b, 1); }
int __gttf2(long double a, long double b) { return compare(a, b, -1); }
int __getf2(long double a, long double b) { return compare(a, b, -1); }
