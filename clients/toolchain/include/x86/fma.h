// SPDX-License-Identifier: Apache-2.0
// Fused multiply-adds. They use relaxed_madd, which the sandbox always fuses. It is written as
// bytes, because with -mrelaxed-simd clang could use relaxed instructions in the whole file.
#pragma once
#include "avx.h"

#define __VCP_FUSED(suffix, Lane, Half, Vector, opcode, ...)                               \
  __VCP_INLINE Half __builtin_ia32_vfmadd##suffix(Half __a, Half __b, Half __c) {          \
    Half __sum;                                                                            \
    __asm__("local.get %1\n local.get %2\n local.get %3\n .byte " opcode "\n local.set %0" \
            : "=r"(__sum)                                                                  \
            : "r"(__a), "r"(__b), "r"(__c));                                               \
    return __sum;                                                                          \
  }                                                                                        \
  __VCP_INLINE Half __builtin_ia32_vfmaddsub##suffix(Half __a, Half __b, Half __c) {       \
    return __builtin_ia32_vfmadd##suffix(__a, __b,                                         \
                                         __builtin_shufflevector(-__c, __c, __VA_ARGS__)); \
  }                                                                                        \
  __VCP_INLINE Lane __vcp_fma_##Lane(Lane __a, Lane __b, Lane __c) {                       \
    return __builtin_ia32_vfmadd##suffix((Half){__a}, (Half){__b}, (Half){__c})[0];        \
  }                                                                                        \
  __VCP_HALVES_3(vfmadd##suffix##256, vfmadd##suffix, Vector, Half)                        \
  __VCP_HALVES_3(vfmaddsub##suffix##256, vfmaddsub##suffix, Vector, Half)

__VCP_FUSED(ps, float, __v4sf, __v8sf, "0xfd, 0x85, 0x02", 0, 5, 2, 7)
__VCP_FUSED(pd, double, __v2df, __v4df, "0xfd, 0x87, 0x02", 0, 3)

/// Replaces __builtin_elementwise_fma, which would call the C library for each lane.
#define __VCP_FMA(a, b, c)                \
  _Generic((a),                           \
      float: __vcp_fma_float,             \
      double: __vcp_fma_double,           \
      __v4sf: __builtin_ia32_vfmaddps,    \
      __v2df: __builtin_ia32_vfmaddpd,    \
      __v8sf: __builtin_ia32_vfmaddps256, \
      __v4df: __builtin_ia32_vfmaddpd256)(a, b, c)
