// SPDX-License-Identifier: Apache-2.0
// WebAssembly has no floating-point status flags, on which numpy's warnings and errors depend. They
// are kept in a variable instead, and inferred from the operands and results of operations.
#ifndef VCP_FLOAT_FLAGS_H
#define VCP_FLOAT_FLAGS_H

#include <fenv.h>
#include <math.h>
#include <stdint.h>

/// The FE_* flags that are raised.
extern int float_flags;

/// Makes the loops of numpy's arithmetic ufuncs raise flags. Returns -1 if that fails.
int watch_ufuncs(void);

/// Makes later operations look for underflow too, which costs time and is ignored by default.
void watch_underflow(void);

/// Raises the flags of the ufunc `name` for scalars whose type has the number `type` in numpy.
void check_scalars(const char* name, int type, const void* a, const void* b, const void* result);

// The following conversions return the same values and flags as on x86-64.

static inline int64_t float_to_int64(double x) {
  if (x >= -0x1p63 && x < 0x1p63) return (int64_t)x;
  float_flags |= FE_INVALID;
  return INT64_MIN;
}

static inline int32_t float_to_int32(double x) {
  if (x > -0x1p31 - 1 && x < 0x1p31) return (int32_t)x;
  float_flags |= FE_INVALID;
  return INT32_MIN;
}

static inline uint64_t float_to_uint64(double x) {
  return x >= 0x1p63 ? (uint64_t)float_to_int64(x - 0x1p63) ^ (1ULL << 63) : float_to_int64(x);
}

static inline float double_to_float(double x) {
  const float result = (float)x;
  if (isinf(result) && !isinf(x)) float_flags |= FE_OVERFLOW;
  return result;
}

/// Converts `x` to `Type` as a cast does.
// clang-format off
#define CONVERT(Type, x) ((Type)_Generic((x),                                           \
    float: CONVERT_FLOAT(Type, x), double: CONVERT_FLOAT(Type, x), default: (x)))
#define CONVERT_FLOAT(Type, x) _Generic((Type)0,                                        \
    long double: (x), double: (x), float: sizeof(x) == 4 ? (x) : double_to_float(x),    \
    long: float_to_int64(x), long long: float_to_int64(x), unsigned: float_to_int64(x), \
    unsigned long: float_to_uint64(x), unsigned long long: float_to_uint64(x),          \
    default: float_to_int32(x))
// clang-format on

#endif
