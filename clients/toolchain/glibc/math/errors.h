// SPDX-License-Identifier: Apache-2.0
// Wraps a function of musl, which libraries/adaptations.sh has renamed to `unchecked`. The wrapper
// sets errno, and returns a NaN with glibc's sign, which printf shows.
#include <errno.h>
#include <math.h>

#define UNARY(type, name, invalid)                  \
  type name(type x) {                               \
    const type result = unchecked(x);               \
    if (isnan(x)) return x;                         \
    if (isinf(result) && !isinf(x)) errno = ERANGE; \
    if (!isnan(result)) return result;              \
    errno = EDOM;                                   \
    return invalid;                                 \
  }

#define DIVISION(type, name, invalid)                                          \
  type name(type x, type y) {                                                  \
    if (isnan(x) || isnan(y) || (y != 0 && !isinf(x))) return unchecked(x, y); \
    errno = EDOM;                                                              \
    return invalid;                                                            \
  }
