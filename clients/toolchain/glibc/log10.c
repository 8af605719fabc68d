// SPDX-License-Identifier: Apache-2.0
// Splits x into 2^n m, and computes n log10(2) + log(m) / log(10) with log10(2) in two parts. This
// is the method of Sun's fdlibm, which glibc still uses and musl has replaced.
#include <math.h>

#define LOG10(type, suffix, high, low)                                       \
  type log10##suffix(type x) {                                               \
    if (x < 0) return -log##suffix(x); /* This NaN has no sign. */           \
    if (!(x > 0) || isinf(x)) return log##suffix(x);                         \
    int n;                                                                   \
    type m = frexp##suffix(x, &n);                                           \
    if (n > 0) m *= 2, --n;                                                  \
    return n * (type)low + (type)M_LOG10E * log##suffix(m) + n * (type)high; \
  }

LOG10(double, , 0x1.34413509f6p-2, 0x1.9fef311f12b36p-42)
LOG10(float, f, 0x1.3441p-2, 0x1.a84fb6p-21)
