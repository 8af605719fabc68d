// SPDX-License-Identifier: Apache-2.0
// Integer arithmetic on 128 bits. MMX's intrinsics use these instructions too.
#pragma once
#include "vectors.h"

// Logic. With operands that are bytes, the optimiser recognises the maxima and blends that SSE2
// programs, such as sequence aligners, compose from these.

__VCP_BINARY(pand128, __v16qu, __v16qu, __a& __b)
__VCP_BINARY(pandn128, __v16qu, __v16qu, ~__a& __b)
__VCP_BINARY(por128, __v16qu, __v16qu, __a | __b)

// Packing and averages.

__VCP_BINARY(packsswb128, __v16qi, __v8hi, __builtin_wasm_narrow_s_i8x16_i16x8(__a, __b))
__VCP_BINARY(packuswb128, __v16qi, __v8hi, __builtin_wasm_narrow_u_i8x16_i16x8(__a, __b))
__VCP_BINARY(packssdw128, __v8hi, __v4si, __builtin_wasm_narrow_s_i16x8_i32x4(__a, __b))
__VCP_BINARY(packusdw128, __v8hi, __v4si, __builtin_wasm_narrow_u_i16x8_i32x4(__a, __b))
__VCP_BINARY(pavgb128, __v16qu, __v16qu, __builtin_wasm_avgr_u_i8x16(__a, __b))
__VCP_BINARY(pavgw128, __v8hu, __v8hu, __builtin_wasm_avgr_u_i16x8(__a, __b))

// Sums of neighbours.

__VCP_HORIZONTAL(phaddw128, __v8hi, 8, __even + __odd)
__VCP_HORIZONTAL(phsubw128, __v8hi, 8, __even - __odd)
__VCP_HORIZONTAL(phaddd128, __v4si, 4, __even + __odd)
__VCP_HORIZONTAL(phsubd128, __v4si, 4, __even - __odd)
__VCP_HORIZONTAL(phaddsw128, __v8hi, 8, __builtin_elementwise_add_sat(__even, __odd))
__VCP_HORIZONTAL(phsubsw128, __v8hi, 8, __builtin_elementwise_sub_sat(__even, __odd))

// Products.

/// Multiplies the lanes of __a and __b that have the given indices, at twice their width.
#define __VCP_WIDE_PRODUCT(Wide, Narrow, ...)                                                      \
  (__builtin_convertvector(__builtin_shufflevector((Narrow)__a, (Narrow)__a, __VA_ARGS__), Wide) * \
   __builtin_convertvector(__builtin_shufflevector((Narrow)__b, (Narrow)__b, __VA_ARGS__), Wide))

#define __VCP_HIGH_PRODUCT(Wide, Narrow)                                        \
  __builtin_shufflevector((Narrow)__VCP_WIDE_PRODUCT(Wide, Narrow, 0, 1, 2, 3), \
                          (Narrow)__VCP_WIDE_PRODUCT(Wide, Narrow, 4, 5, 6, 7), __VCP_ODD_8)

__VCP_BINARY(pmulhw128, __v8hi, __v8hi, __VCP_HIGH_PRODUCT(__v4si, __v8hi))
__VCP_BINARY(pmulhuw128, __v8hu, __v8hu, __VCP_HIGH_PRODUCT(__v4su, __v8hu))
__VCP_BINARY(pmuldq128, __v2di, __v4si, __VCP_WIDE_PRODUCT(__v2di, __v4si, 0, 2))
__VCP_BINARY(pmuludq128, __v2di, __v4si, __VCP_WIDE_PRODUCT(__v2du, __v4su, 0, 2))
__VCP_BINARY(pmaddwd128, __v4si, __v8hi, __builtin_wasm_dot_s_i32x4_i16x8(__a, __b))

__VCP_INLINE __v8hi __builtin_ia32_pmulhrsw128(__v8hi __a, __v8hi __b) {
  // Only this product overflows. WebAssembly saturates it, while x86 wraps around.
  const __v8hi __overflows = (__a == -32768) & (__b == -32768);
  return __builtin_wasm_q15mulr_sat_s_i16x8(__a, __b) ^ __overflows;
}

__VCP_INLINE __v8hi __builtin_ia32_pmaddubsw128(__v16qi __a, __v16qi __b) {
  const __v8hi __even = ((__v8hi)__a & 0xff) * ((__v8hi)__b << 8 >> 8);
  const __v8hi __odd = (__v8hi)((__v8hu)__a >> 8) * ((__v8hi)__b >> 8);
  return __builtin_elementwise_add_sat(__even, __odd);
}

#define __VCP_TIMES_SIGN(name, Vector, Signed) \
  __VCP_BINARY(name, Vector, Vector, __VCP_SELECT((Signed)__b < 0, -__a, __a) & (Vector)(__b != 0))

__VCP_TIMES_SIGN(psignb128, __v16qi, __v16qs)
__VCP_TIMES_SIGN(psignw128, __v8hi, __v8hi)
__VCP_TIMES_SIGN(psignd128, __v4si, __v4si)

// Distances and minima.

__VCP_INLINE __v16qu __vcp_distances(__v16qu __a, __v16qu __b) {
  return __builtin_elementwise_max(__a, __b) - __builtin_elementwise_min(__a, __b);
}

__VCP_INLINE __v2di __builtin_ia32_psadbw128(__v16qi __a, __v16qi __b) {
  const __v16qu __bytes = __vcp_distances((__v16qu)__a, (__v16qu)__b);
  const __v8hu __pairs = __builtin_wasm_extadd_pairwise_i8x16_u_i16x8(__bytes);
  const __v2du __fours = (__v2du)__builtin_wasm_extadd_pairwise_i16x8_u_i32x4(__pairs);
  return (__v2di)((__fours + (__fours << 32)) >> 32);
}

__VCP_INLINE __v8hi __builtin_ia32_mpsadbw128(__v16qi __a, __v16qi __b, int __control) {
  // Each index has a second byte that is out of range, which widens the lane with zeros.
  const __v8hi __window = (__v8hi){0, 1, 2, 3, 4, 5, 6, 7} | 0x1000;
  __v8hi __sums = {0};
  __VCP_EACH(4) {
    const __v8hi __indices = __window + (short)((__control & 4) + __i);
    const __v8hi __bytes = (__v8hi)__builtin_wasm_swizzle_i8x16((__v16qs)__a, (__v16qs)__indices);
    __sums += __builtin_elementwise_abs(__bytes - (short)(__b[(__control & 3) * 4 + __i] & 0xff));
  }
  return __sums;
}

__VCP_INLINE __v8hi __builtin_ia32_phminposuw128(__v8hi __a) {
  const unsigned short __least = __builtin_reduce_min((__v8hu)__a);
  const int __index = __builtin_ctz(__builtin_wasm_bitmask_i16x8((__v8hu)__a == __least));
  return (__v8hi){(short)__least, (short)__index};
}

// Shifts. WebAssembly takes a count modulo the lane's width, while x86 shifts all the bits out.

/// Defines a shift whose count is in a vector, and one whose count is a number.
#define __VCP_SHIFT(name, Vector, Lanes, shift, if_too_far)                                    \
  __VCP_INLINE Vector __builtin_ia32_##name##128(Vector __a, Vector __b) {                     \
    const unsigned long long __count = ((__v2du)__b)[0];                                       \
    return __count < 8 * sizeof __a[0] ? (Vector)((Lanes)__a shift(int) __count) : if_too_far; \
  }                                                                                            \
  __VCP_INLINE Vector __builtin_ia32_##name##i128(Vector __a, unsigned __count) {              \
    return __count < 8 * sizeof __a[0] ? (Vector)((Lanes)__a shift(int) __count) : if_too_far; \
  }

__VCP_SHIFT(psllw, __v8hi, __v8hu, <<, (__v8hi){0})
__VCP_SHIFT(pslld, __v4si, __v4su, <<, (__v4si){0})
__VCP_SHIFT(psllq, __v2di, __v2du, <<, (__v2di){0})
__VCP_SHIFT(psrlw, __v8hi, __v8hu, >>, (__v8hi){0})
__VCP_SHIFT(psrld, __v4si, __v4su, >>, (__v4si){0})
__VCP_SHIFT(psrlq, __v2di, __v2du, >>, (__v2di){0})
__VCP_SHIFT(psraw, __v8hi, __v8hi, >>, __a >> 15)
__VCP_SHIFT(psrad, __v4si, __v4si, >>, __a >> 31)

/// Defines a logical shift that has a count for each lane.
#define __VCP_SHIFT_EACH(name, Vector, Lanes, shift, most) \
  __VCP_BINARY(name, Vector, Vector,                       \
               ((Lanes)__a shift((Lanes)__b & most)) & (Lanes)((Lanes)__b <= most))

__VCP_SHIFT_EACH(psllv4si, __v4si, __v4su, <<, 31)
__VCP_SHIFT_EACH(psrlv4si, __v4si, __v4su, >>, 31)
__VCP_SHIFT_EACH(psllv2di, __v2di, __v2du, <<, 63)
__VCP_SHIFT_EACH(psrlv2di, __v2di, __v2du, >>, 63)
__VCP_BINARY(psrav4si, __v4si, __v4si, __a >> ((__b | ((__v4su)__b > 31)) & 31))

// Tests of bits.

/// Defines the three tests of two vectors. `any` looks at all bits, or only at the signs.
#define __VCP_TESTS(name, suffix, Vector, Bits, any)                       \
  __VCP_BINARY(name##z##suffix, int, Vector, !any((Bits)__a & (Bits)__b))  \
  __VCP_BINARY(name##c##suffix, int, Vector, !any(~(Bits)__a & (Bits)__b)) \
  __VCP_BINARY(name##nzc##suffix, int, Vector,                             \
               any((Bits)__a&(Bits)__b) && any(~(Bits)__a & (Bits)__b))

__VCP_TESTS(ptest, 128, __v2di, __v16qs, __builtin_wasm_any_true_v128)
__VCP_TESTS(vtest, ps, __v4sf, __v4si, __builtin_wasm_bitmask_i32x4)
__VCP_TESTS(vtest, pd, __v2df, __v2di, __builtin_wasm_bitmask_i64x2)

#define __builtin_ia32_pmovmskb128(a) __builtin_wasm_bitmask_i8x16((__v16qs)(a))
#define __builtin_ia32_movmskps(a) __builtin_wasm_bitmask_i32x4((__v4si)(a))
#define __builtin_ia32_movmskpd(a) __builtin_wasm_bitmask_i64x2((__v2di)(a))
