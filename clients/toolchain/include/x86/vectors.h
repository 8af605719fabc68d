// SPDX-License-Identifier: Apache-2.0
// The types and macros that the headers in this folder share.
//
// vcp-build installs clang's headers for x86's intrinsics. They are mostly portable vector code,
// and call a __builtin_ia32_ function for each remaining instruction. This folder defines those
// functions, in code that is valid in every version of C and C++. An immediate operand is an
// ordinary argument, because GCC accepts any value that is constant after inlining.
#pragma once

#define __VCP_BYTES(count) __attribute__((__vector_size__(count)))
typedef char __v16qi __VCP_BYTES(16), __v32qi __VCP_BYTES(32);
typedef signed char __v16qs __VCP_BYTES(16);
typedef unsigned char __v16qu __VCP_BYTES(16), __v32qu __VCP_BYTES(32);
typedef short __v4hi __VCP_BYTES(8), __v8hi __VCP_BYTES(16), __v16hi __VCP_BYTES(32);
typedef unsigned short __v8hu __VCP_BYTES(16), __v16hu __VCP_BYTES(32);
typedef int __v4si __VCP_BYTES(16), __v8si __VCP_BYTES(32);
typedef unsigned __v4su __VCP_BYTES(16), __v8su __VCP_BYTES(32);
typedef long long __v2di __VCP_BYTES(16), __v4di __VCP_BYTES(32);
typedef unsigned long long __v2du __VCP_BYTES(16);
typedef float __v2sf __VCP_BYTES(8), __v4sf __VCP_BYTES(16), __v8sf __VCP_BYTES(32);
typedef double __v2df __VCP_BYTES(16), __v4df __VCP_BYTES(32);

#define __VCP_INLINE static __inline__ __attribute__((__always_inline__))

#define __VCP_LANES(vector) ((int)(sizeof(vector) / sizeof((vector)[0])))

/// Runs the next statement for each __i below `count`. Unrolling keeps the vectors in registers.
#define __VCP_EACH(count) \
  int __i;                \
  _Pragma("clang loop unroll(full)") for (__i = 0; __i < (count); ++__i)

/// Takes each bit from `ones` where `mask` has a one, and from `zeros` elsewhere.
#define __VCP_SELECT(mask, ones, zeros) \
  ((__typeof__(ones))(((__typeof__(mask))(ones) & (mask)) | ((__typeof__(mask))(zeros) & ~(mask))))

// The indices of alternate lanes in a pair of vectors that have 2, 4 or 8 lanes each.
#define __VCP_EVEN_2 0, 2
#define __VCP_ODD_2 1, 3
#define __VCP_EVEN_4 0, 2, 4, 6
#define __VCP_ODD_4 1, 3, 5, 7
#define __VCP_EVEN_8 0, 2, 4, 6, 8, 10, 12, 14
#define __VCP_ODD_8 1, 3, 5, 7, 9, 11, 13, 15

/// Defines an instruction whose result is an expression of its operands __a and __b.
#define __VCP_BINARY(name, Result, Operand, ...)                        \
  __VCP_INLINE Result __builtin_ia32_##name(Operand __a, Operand __b) { \
    return (Result)(__VA_ARGS__);                                       \
  }

/// Defines an instruction that combines neighbouring lanes, which are __even and __odd.
#define __VCP_HORIZONTAL(name, Vector, lanes, result)                            \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, Vector __b) {            \
    const Vector __even = __builtin_shufflevector(__a, __b, __VCP_EVEN_##lanes); \
    const Vector __odd = __builtin_shufflevector(__a, __b, __VCP_ODD_##lanes);   \
    return result;                                                               \
  }
