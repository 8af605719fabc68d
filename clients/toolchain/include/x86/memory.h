// SPDX-License-Identifier: Apache-2.0
// Loads and stores. A lane that the mask leaves out is not touched, as its address may be invalid.
#pragma once
#include "vectors.h"

// Threads run one after another, so these have nothing to do.
__VCP_INLINE void _mm_lfence(void) {}
__VCP_INLINE void _mm_sfence(void) {}
__VCP_INLINE void _mm_mfence(void) {}
__VCP_INLINE void _mm_pause(void) {}
__VCP_INLINE void _mm_clflush(const void* __address) {}

#define __builtin_ia32_movnti(address, value) (*(address) = (value))
#define __builtin_ia32_movnti64(address, value) (*(address) = (value))
#define __builtin_ia32_lddqu(address) (*(const __m128i_u*)(address))
#define __builtin_ia32_lddqu256(address) (*(const __m256i_u*)(address))

__VCP_INLINE void __builtin_ia32_maskmovdqu(__v16qi __a, __v16qi __mask, char* __to) {
  __VCP_EACH(16) {
    if (__mask[__i] & 0x80) __to[__i] = __a[__i];
  }
}

#define __VCP_MASKED(name, Lane, Vector, Mask)                                            \
  __VCP_INLINE Vector __builtin_ia32_maskload##name(const void* __from, Mask __mask) {    \
    Vector __result = {0};                                                                \
    __VCP_EACH(__VCP_LANES(__mask)) {                                                     \
      if (__mask[__i] < 0) __result[__i] = ((const Lane*)__from)[__i];                    \
    }                                                                                     \
    return __result;                                                                      \
  }                                                                                       \
  __VCP_INLINE void __builtin_ia32_maskstore##name(void* __to, Mask __mask, Vector __a) { \
    __VCP_EACH(__VCP_LANES(__mask)) {                                                     \
      if (__mask[__i] < 0) ((Lane*)__to)[__i] = __a[__i];                                 \
    }                                                                                     \
  }

__VCP_MASKED(d, int, __v4si, __v4si)
__VCP_MASKED(q, long long, __v2di, __v2di)
__VCP_MASKED(ps, float, __v4sf, __v4si)
__VCP_MASKED(pd, double, __v2df, __v2di)
__VCP_MASKED(d256, int, __v8si, __v8si)
__VCP_MASKED(q256, long long, __v4di, __v4di)
__VCP_MASKED(ps256, float, __v8sf, __v8si)
__VCP_MASKED(pd256, double, __v4df, __v4di)

#define __VCP_GATHER(name, count, Lane, Vector, Mask, Indices)                              \
  __VCP_INLINE Vector __builtin_ia32_gather##name(                                          \
      Vector __kept, const void* __base, Indices __indices, Vector __mask, long __scale) {  \
    Vector __result = {0};                                                                  \
    __VCP_EACH(count) {                                                                     \
      const Lane* __from = (const Lane*)((unsigned long)__base + __indices[__i] * __scale); \
      __result[__i] = ((Mask)__mask)[__i] < 0 ? *__from : __kept[__i];                      \
    }                                                                                       \
    return __result;                                                                        \
  }

__VCP_GATHER(d_d, 4, int, __v4si, __v4si, __v4si)
__VCP_GATHER(q_d, 2, int, __v4si, __v4si, __v2di)
__VCP_GATHER(d_q, 2, long long, __v2di, __v2di, __v4si)
__VCP_GATHER(q_q, 2, long long, __v2di, __v2di, __v2di)
__VCP_GATHER(d_ps, 4, float, __v4sf, __v4si, __v4si)
__VCP_GATHER(q_ps, 2, float, __v4sf, __v4si, __v2di)
__VCP_GATHER(d_pd, 2, double, __v2df, __v2di, __v4si)
__VCP_GATHER(q_pd, 2, double, __v2df, __v2di, __v2di)
__VCP_GATHER(d_d256, 8, int, __v8si, __v8si, __v8si)
__VCP_GATHER(q_d256, 4, int, __v4si, __v4si, __v4di)
__VCP_GATHER(d_q256, 4, long long, __v4di, __v4di, __v4si)
__VCP_GATHER(q_q256, 4, long long, __v4di, __v4di, __v4di)
__VCP_GATHER(d_ps256, 8, float, __v8sf, __v8si, __v8si)
__VCP_GATHER(q_ps256, 4, float, __v4sf, __v4si, __v4di)
__VCP_GATHER(d_pd256, 4, double, __v4df, __v4di, __v4si)
__VCP_GATHER(q_pd256, 4, double, __v4df, __v4di, __v4di)
