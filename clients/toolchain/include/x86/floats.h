// SPDX-License-Identifier: Apache-2.0
// Floating-point arithmetic on 128 bits. The suffixes ps and pd mean all lanes of floats or
// doubles. With ss and sd, only the first lane is computed, and the others come from __a.
#pragma once
#include "lanes.h"

__VCP_INLINE __v4sf __vcp_first_ss(__v4sf __a, __v4sf __first) {
  return __builtin_shufflevector(__a, __first, 4, 1, 2, 3);
}

__VCP_INLINE __v2df __vcp_first_sd(__v2df __a, __v2df __first) {
  return __builtin_shufflevector(__a, __first, 2, 1);
}

/// Defines an instruction with all four suffixes.
#define __VCP_FOUR_FORMS(name, floats, doubles)                                 \
  __VCP_BINARY(name##ps, __v4sf, __v4sf, floats)                                \
  __VCP_BINARY(name##pd, __v2df, __v2df, doubles)                               \
  __VCP_BINARY(name##ss, __v4sf, __v4sf, __vcp_first_ss(__a, (__v4sf)(floats))) \
  __VCP_BINARY(name##sd, __v2df, __v2df, __vcp_first_sd(__a, (__v2df)(doubles)))

// Comparisons.

// For NaNs and equal zeros, x86 returns its second operand, and WebAssembly its first.
__VCP_FOUR_FORMS(min, __builtin_wasm_pmin_f32x4(__b, __a), __builtin_wasm_pmin_f64x2(__b, __a))
__VCP_FOUR_FORMS(max, __builtin_wasm_pmax_f32x4(__b, __a), __builtin_wasm_pmax_f64x2(__b, __a))

#define __VCP_UNORDERED ((__a != __a) | (__b != __b))
#define __VCP_COMPARISONS(name, opposite, holds) \
  __VCP_FOUR_FORMS(name, holds, holds)           \
  __VCP_FOUR_FORMS(opposite, ~(holds), ~(holds))

__VCP_COMPARISONS(cmpeq, cmpneq, __a == __b)
__VCP_COMPARISONS(cmplt, cmpnlt, __a < __b)
__VCP_COMPARISONS(cmple, cmpnle, __a <= __b)
__VCP_COMPARISONS(cmpunord, cmpord, __VCP_UNORDERED)

/// Defines AVX's comparisons. Bit 2 of the predicate inverts the result, bit 3 inverts it for NaNs,
/// and bit 4 concerns only exceptions.
#define __VCP_PREDICATES(kind, Vector)                                                           \
  __VCP_INLINE Vector __builtin_ia32_cmpp##kind(Vector __a, Vector __b, int __predicate) {       \
    const __typeof__(__a < __b) __results[2][4] = {                                              \
        {__a == __b, __a < __b, __a <= __b, __VCP_UNORDERED},                                    \
        {~((__a < __b) | (__a > __b)), ~(__a >= __b), ~(__a > __b), {0}}};                       \
    return (Vector)(__results[__predicate >> 3 & 1][__predicate & 3] ^ -(__predicate >> 2 & 1)); \
  }                                                                                              \
  __VCP_INLINE Vector __builtin_ia32_cmps##kind(Vector __a, Vector __b, int __predicate) {       \
    return __vcp_first_s##kind(__a, __builtin_ia32_cmpp##kind(__a, __b, __predicate));           \
  }

__VCP_PREDICATES(s, __v4sf)
__VCP_PREDICATES(d, __v2df)

#define __VCP_COMPARE_FIRST(name, holds)         \
  __VCP_BINARY(comi##name, int, __v4sf, holds)   \
  __VCP_BINARY(ucomi##name, int, __v4sf, holds)  \
  __VCP_BINARY(comisd##name, int, __v2df, holds) \
  __VCP_BINARY(ucomisd##name, int, __v2df, holds)

// GCC ignores the flag for unordered operands, so a NaN counts as both equal and less.
__VCP_COMPARE_FIRST(eq, !__builtin_islessgreater(__a[0], __b[0]))
__VCP_COMPARE_FIRST(neq, __builtin_islessgreater(__a[0], __b[0]))
__VCP_COMPARE_FIRST(lt, !(__a[0] >= __b[0]))
__VCP_COMPARE_FIRST(le, !(__a[0] > __b[0]))
__VCP_COMPARE_FIRST(gt, __a[0] > __b[0])
__VCP_COMPARE_FIRST(ge, __a[0] >= __b[0])

// Sums.

__VCP_HORIZONTAL(haddps, __v4sf, 4, __even + __odd)
__VCP_HORIZONTAL(hsubps, __v4sf, 4, __even - __odd)
__VCP_HORIZONTAL(haddpd, __v2df, 2, __even + __odd)
__VCP_HORIZONTAL(hsubpd, __v2df, 2, __even - __odd)
__VCP_BINARY(addsubps, __v4sf, __v4sf, __builtin_shufflevector(__a - __b, __a + __b, 0, 5, 2, 7))
__VCP_BINARY(addsubpd, __v2df, __v2df, __builtin_shufflevector(__a - __b, __a + __b, 0, 3))

__VCP_INLINE __v4sf __builtin_ia32_dpps(__v4sf __a, __v4sf __b, int __control) {
  const __v4sf __terms = __builtin_ia32_blendps((__v4sf){0}, __a * __b, __control >> 4);
  const __v4sf __pairs = __builtin_ia32_haddps(__terms, __terms);
  return __builtin_ia32_blendps((__v4sf){0}, __builtin_ia32_haddps(__pairs, __pairs), __control);
}

__VCP_INLINE __v2df __builtin_ia32_dppd(__v2df __a, __v2df __b, int __control) {
  const __v2df __terms = __builtin_ia32_blendpd((__v2df){0}, __a * __b, __control >> 4);
  return __builtin_ia32_blendpd((__v2df){0}, __builtin_ia32_haddpd(__terms, __terms), __control);
}

// Approximations. These have the bits of Intel's processors, which ignore the operand's last bits,
// take the middle of the interval that remains, and round the result to 12 bits of fraction.

__VCP_INLINE __v4sf __vcp_flush_subnormals(__v4si __bits) {
  return (__v4sf)(__bits & ~(((__bits & 0x7f800000) == 0) & 0x7fffff));
}

__VCP_INLINE __v4sf __vcp_middle(__v4sf __a, int __interval) {
  const __v4sf __middle = __vcp_flush_subnormals(((__v4si)__a & -__interval) | __interval / 2);
  return __VCP_SELECT(((__v4si)__a & 0x7fffffff) == 0x7f800000, __a, __middle);
}

__VCP_INLINE __v4sf __vcp_round_to_12_bits(__v4sf __a) {
  return __VCP_SELECT(__a == __a, __vcp_flush_subnormals(((__v4si)__a + 0x400) & -0x800), __a);
}

__VCP_INLINE __v4sf __builtin_ia32_rcpps(__v4sf __a) {
  // In this one interval, the division rounds up to a tie, which must not be rounded up again.
  const __v4si __is_false_tie = ((__v4si)__a & 0x7ff000) == 0x7c0000;
  const __v4sf __one = {1, 1, 1, 1};
  const __v4sf __dividend = __VCP_SELECT(__is_false_tie, __one - 1e-6f, __one);
  return __vcp_round_to_12_bits(__dividend / __vcp_middle(__a, 0x1000));
}

__VCP_INLINE __v4sf __builtin_ia32_rsqrtps(__v4sf __a) {
  return __vcp_round_to_12_bits(1 / __builtin_elementwise_sqrt(__vcp_middle(__a, 0x2000)));
}

__VCP_INLINE __v4sf __builtin_ia32_rcpss(__v4sf __a) {
  return __vcp_first_ss(__a, __builtin_ia32_rcpps(__a));
}

__VCP_INLINE __v4sf __builtin_ia32_rsqrtss(__v4sf __a) {
  return __vcp_first_ss(__a, __builtin_ia32_rsqrtps(__a));
}

// Rounding and conversions. The current rounding mode is always to nearest. A cast of one number
// gives x86's result even out of range, because vcp_build/x86.py rewrites it.

#define __VCP_ROUNDING(kind, Vector)                                                    \
  __VCP_INLINE Vector __builtin_ia32_roundp##kind(Vector __a, int __mode) {             \
    if ((__mode & 7) == 1) return __builtin_elementwise_floor(__a);                     \
    if ((__mode & 7) == 2) return __builtin_elementwise_ceil(__a);                      \
    if ((__mode & 7) == 3) return __builtin_elementwise_trunc(__a);                     \
    return __builtin_elementwise_nearbyint(__a);                                        \
  }                                                                                     \
  __VCP_INLINE Vector __builtin_ia32_rounds##kind(Vector __a, Vector __b, int __mode) { \
    return __vcp_first_s##kind(__a, __builtin_ia32_roundp##kind(__b, __mode));          \
  }

__VCP_ROUNDING(s, __v4sf)
__VCP_ROUNDING(d, __v2df)

/// Defines a conversion to integers that truncates, and one that rounds.
#define __VCP_TO_INTEGERS(name, Result, Vector, truncated)                                  \
  __VCP_INLINE Result __builtin_ia32_cvtt##name(Vector __a) { return (Result)(truncated); } \
  __VCP_INLINE Result __builtin_ia32_cvt##name(Vector __a) {                                \
    return __builtin_ia32_cvtt##name(__builtin_elementwise_nearbyint(__a));                 \
  }

// WebAssembly saturates. x86 returns the least integer for NaNs and for numbers that are too large.
#define __VCP_OR_LEAST(a) __VCP_SELECT(a < 2147483648.0f, a, (__typeof__(a)){0} - 2147483648.0f)

__VCP_TO_INTEGERS(ps2dq, __v4si, __v4sf,
                  __builtin_wasm_trunc_saturate_s_i32x4_f32x4(__VCP_OR_LEAST(__a)))
__VCP_TO_INTEGERS(pd2dq, __v2di, __v2df,
                  __builtin_wasm_trunc_sat_s_zero_f64x2_i32x4(__VCP_OR_LEAST(__a)))
__VCP_TO_INTEGERS(ss2si, int, __v4sf, __a[0])
__VCP_TO_INTEGERS(sd2si, int, __v2df, __a[0])
__VCP_TO_INTEGERS(ss2si64, long long, __v4sf, __a[0])
__VCP_TO_INTEGERS(sd2si64, long long, __v2df, __a[0])

__VCP_INLINE __v4sf __builtin_ia32_cvtpd2ps(__v2df __a) {
  return __builtin_convertvector(__builtin_shufflevector(__a, (__v2df){0}, 0, 1, 2, 3), __v4sf);
}

__VCP_INLINE __v4sf __builtin_ia32_cvtsd2ss(__v4sf __a, __v2df __b) {
  __a[0] = (float)__b[0];
  return __a;
}
