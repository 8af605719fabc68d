// SPDX-License-Identifier: Apache-2.0
// Instructions that move lanes within 128 bits. With a constant control, the optimiser turns each
// list of lanes into one shuffle.
#pragma once
#include "vectors.h"

#define __builtin_ia32_undef128() ((__v2df){0})

// Single lanes.

#define __VCP_LANE_ACCESS(shape, Lane)                                                             \
  __VCP_INLINE Lane __builtin_ia32_vec_ext_##shape(__##shape __a, int __index) {                   \
    return __a[__index & (__VCP_LANES(__a) - 1)];                                                  \
  }                                                                                                \
  __VCP_INLINE __##shape __builtin_ia32_vec_set_##shape(__##shape __a, Lane __lane, int __index) { \
    __a[__index & (__VCP_LANES(__a) - 1)] = __lane;                                                \
    return __a;                                                                                    \
  }

__VCP_LANE_ACCESS(v16qi, int)
__VCP_LANE_ACCESS(v4hi, int)
__VCP_LANE_ACCESS(v8hi, int)
__VCP_LANE_ACCESS(v4si, int)
__VCP_LANE_ACCESS(v2di, long long)
__VCP_LANE_ACCESS(v4sf, float)

// Blends.

/// Defines a blend by the bits of a number. The last arguments are the bit of each lane.
#define __VCP_BLEND(name, Vector, Bits, ...)                                         \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, Vector __b, int __control) { \
    const Bits __bits = {__VA_ARGS__};                                               \
    return __VCP_SELECT((__bits & (short)__control) != 0, __b, __a);                 \
  }

__VCP_BLEND(pblendw128, __v8hi, __v8hi, 1, 2, 4, 8, 16, 32, 64, 128)
__VCP_BLEND(pblendd128, __v4si, __v4si, 1, 2, 4, 8)
__VCP_BLEND(blendps, __v4sf, __v4si, 1, 2, 4, 8)
__VCP_BLEND(blendpd, __v2df, __v2di, 1, 2)

#define __VCP_BLEND_BY_SIGNS(name, Vector, Signed)                                    \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, Vector __b, Vector __signs) { \
    return __VCP_SELECT((Signed)__signs < 0, __b, __a);                               \
  }

__VCP_BLEND_BY_SIGNS(pblendvb128, __v16qi, __v16qs)
__VCP_BLEND_BY_SIGNS(blendvps, __v4sf, __v4si)
__VCP_BLEND_BY_SIGNS(blendvpd, __v2df, __v2di)

__VCP_INLINE __v4sf __builtin_ia32_insertps128(__v4sf __a, __v4sf __b, int __control) {
  __a[__control >> 4 & 3] = __b[__control >> 6 & 3];
  return __builtin_ia32_blendps(__a, (__v4sf){0}, __control);
}

// Shuffles by a number.

/// Lists two lanes of `a` and two of `b`. Each is chosen by two bits, counting from lane `first`.
#define __VCP_CHOOSE_FOUR(a, b, first, control)                                           \
  a[first + (control & 3)], a[first + (control >> 2 & 3)], b[first + (control >> 4 & 3)], \
      b[first + (control >> 6 & 3)]

__VCP_INLINE __v4sf __builtin_ia32_shufps(__v4sf __a, __v4sf __b, int __control) {
  return (__v4sf){__VCP_CHOOSE_FOUR(__a, __b, 0, __control)};
}

__VCP_INLINE __v2df __builtin_ia32_shufpd(__v2df __a, __v2df __b, int __control) {
  return (__v2df){__a[__control & 1], __b[__control >> 1 & 1]};
}

#define __VCP_PERMUTE(name, Vector, ...)                                 \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, int __control) { \
    return (Vector){__VA_ARGS__};                                        \
  }

__VCP_PERMUTE(pshufd, __v4si, __VCP_CHOOSE_FOUR(__a, __a, 0, __control))
__VCP_PERMUTE(pshuflw, __v8hi, __VCP_CHOOSE_FOUR(__a, __a, 0, __control), __a[4], __a[5], __a[6],
              __a[7])
__VCP_PERMUTE(pshufhw, __v8hi, __a[0], __a[1], __a[2], __a[3],
              __VCP_CHOOSE_FOUR(__a, __a, 4, __control))
__VCP_PERMUTE(vpermilps, __v4sf, __VCP_CHOOSE_FOUR(__a, __a, 0, __control))
__VCP_PERMUTE(vpermilpd, __v2df, __a[__control & 1], __a[__control >> 1 & 1])

// Shuffles by a vector.

/// Looks up bytes of `table`. An index above 15 gives zero.
#define __VCP_SWIZZLE(table, indices) \
  ((__typeof__(table))__builtin_wasm_swizzle_i8x16((__v16qs)(table), (__v16qs)(indices)))

__VCP_BINARY(pshufb128, __v16qi, __v16qi, __VCP_SWIZZLE(__a, (__v16qu)__b & 0x8f))

__VCP_INLINE __v4sf __builtin_ia32_vpermilvarps(__v4sf __a, __v4si __indices) {
  return __VCP_SWIZZLE(__a, (__indices & 3) * 0x04040404 + 0x03020100);
}

__VCP_INLINE __v2df __builtin_ia32_vpermilvarpd(__v2df __a, __v2di __indices) {
  return __VCP_SELECT((__indices & 2) != 0, __builtin_shufflevector(__a, __a, 1, 1),
                      __builtin_shufflevector(__a, __a, 0, 0));
}

// Shifts by bytes. The sandbox turns a shuffle with consecutive indices into one instruction.

#define __VCP_FOUR_FROM(n) n, n + 1, n + 2, n + 3
#define __VCP_WINDOW(n)                                                                       \
  case n:                                                                                     \
    return __builtin_shufflevector(__low, __high, __VCP_FOUR_FROM(n), __VCP_FOUR_FROM(n + 4), \
                                   __VCP_FOUR_FROM(n + 8), __VCP_FOUR_FROM(n + 12));
#define __VCP_FOUR_WINDOWS(n) \
  __VCP_WINDOW(n) __VCP_WINDOW(n + 1) __VCP_WINDOW(n + 2) __VCP_WINDOW(n + 3)

/// Returns 16 bytes of a pair of vectors from index __first on, or zeros if there are not as many.
__VCP_INLINE __v16qi __vcp_window(__v16qi __low, __v16qi __high, int __first) {
  switch (__first) {
    __VCP_FOUR_WINDOWS(0)
    __VCP_FOUR_WINDOWS(4)
    __VCP_FOUR_WINDOWS(8)
    __VCP_FOUR_WINDOWS(12)
    __VCP_WINDOW(16)
  }
  return (__v16qi){0};
}

#define __builtin_ia32_pslldqi128_byteshift(a, count) __vcp_window((__v16qi){0}, a, 16 - (count))
#define __builtin_ia32_psrldqi128_byteshift(a, count) __vcp_window(a, (__v16qi){0}, count)

__VCP_INLINE __v16qi __builtin_ia32_palignr128(__v16qi __high, __v16qi __low, int __count) {
  if (__count > 16) return __builtin_ia32_psrldqi128_byteshift(__high, __count - 16);
  return __vcp_window(__low, __high, __count);
}
