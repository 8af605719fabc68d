// SPDX-License-Identifier: Apache-2.0
// Exact functions that musl lacks, or for which C leaves results open that programs still see.
#include <errno.h>
#include <limits.h>
#include <math.h>

#undef isnan
#undef isinf

/// Converts as x86 does, where a number that is out of range becomes the lowest integer.
#define TO_INTEGER(result, name, type, rounding)                        \
  result name(type x) {                                                 \
    const type whole = rounding(x);                                     \
    return whole >= -0x1p63 && whole < 0x1p63 ? (long)whole : LONG_MIN; \
  }

#define FUNCTIONS(type, suffix)                                                  \
  TO_INTEGER(long, lround##suffix, type, round##suffix)                          \
  TO_INTEGER(long, lrint##suffix, type, rint##suffix)                            \
  TO_INTEGER(long long, llround##suffix, type, round##suffix)                    \
  TO_INTEGER(long long, llrint##suffix, type, rint##suffix)                      \
  int isnan##suffix(type x) { return x != x; }                                   \
  int isinf##suffix(type x) { return __builtin_isinf_sign(x); }                  \
  type roundeven##suffix(type x) { return rint##suffix(x); }                     \
  type nextup##suffix(type x) { return nextafter##suffix(x, INFINITY); }         \
  type nextdown##suffix(type x) { return nextafter##suffix(x, -INFINITY); }      \
  type ldexp##suffix(type x, int exponent) {                                     \
    const type result = scalbn##suffix(x, exponent);                             \
    if (result != x && (result == 0 || __builtin_isinf(result))) errno = ERANGE; \
    return result;                                                               \
  }

FUNCTIONS(float, f)
FUNCTIONS(double, )
FUNCTIONS(long double, l)

// These differ in which of two zeros they return.
float fmaxf(float x, float y) { return x > y || y != y ? x : y; }
float fminf(float x, float y) { return x < y || y != y ? x : y; }
double fmax(double x, double y) { return x > y || y != y ? x : y; }
double fmin(double x, double y) { return x < y || y != y ? x : y; }
long double fmaxl(long double x, long double y) { return x > y || y != y ? x : y; }
long double fminl(long double x, long double y) { return x <= y || y != y ? x : y; }

int finitel(long double x) { return isfinite(x); }

/// Steps by the last of x86's 64 bits. A step of WebAssembly's last bit would be rounded away.
long double nextafterl(long double x, long double y) {
  if (x != x || y != y) return x + y;
  if (x == y) return y;
  if (x == 0) return copysignl(0x1p-16445L, y);
  const __int128 step = 1L << (113 - 64), bits = __builtin_bit_cast(__int128, x);
  return __builtin_bit_cast(long double, (x < y) == (x > 0) ? bits + step : bits - step);
}
