// SPDX-License-Identifier: Apache-2.0
// Instructions on 256 bits. Most apply an instruction on 128 bits to each half.
#pragma once
#include "sse.h"

#define __VCP_LOW(Half, a) ((Half)__builtin_shufflevector((__v4di)(a), (__v4di){0}, 0, 1))
#define __VCP_HIGH(Half, a) ((Half)__builtin_shufflevector((__v4di)(a), (__v4di){0}, 2, 3))
#define __VCP_JOIN(Vector, low, high) \
  ((Vector)__builtin_shufflevector((__v2di)(low), (__v2di)(high), 0, 1, 2, 3))

#define __builtin_ia32_undef256() ((__v4df){0})
#define __builtin_ia32_vzeroall() ((void)0)
#define __builtin_ia32_vzeroupper() ((void)0)

// Instructions with one vector.

#define __VCP_HALVES_1(name, half, Vector, Half)                           \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a) {                  \
    return __VCP_JOIN(Vector, __builtin_ia32_##half(__VCP_LOW(Half, __a)), \
                      __builtin_ia32_##half(__VCP_HIGH(Half, __a)));       \
  }

__VCP_HALVES_1(rcpps256, rcpps, __v8sf, __v4sf)
__VCP_HALVES_1(rsqrtps256, rsqrtps, __v8sf, __v4sf)
__VCP_HALVES_1(cvtps2dq256, cvtps2dq, __v8sf, __v4sf)
__VCP_HALVES_1(cvttps2dq256, cvttps2dq, __v8sf, __v4sf)

#define __VCP_NARROW_DOUBLES(name, Result)                                                       \
  __VCP_INLINE Result __builtin_ia32_##name##256(__v4df __a) {                                   \
    return __builtin_shufflevector((Result)__builtin_ia32_##name(__VCP_LOW(__v2df, __a)),        \
                                   (Result)__builtin_ia32_##name(__VCP_HIGH(__v2df, __a)), 0, 1, \
                                   4, 5);                                                        \
  }

__VCP_NARROW_DOUBLES(cvtpd2ps, __v4sf)
__VCP_NARROW_DOUBLES(cvtpd2dq, __v4si)
__VCP_NARROW_DOUBLES(cvttpd2dq, __v4si)

#define __VCP_SIGNS(name, half, Vector, Half)                                    \
  __VCP_INLINE int __builtin_ia32_##name(Vector __a) {                           \
    return __builtin_ia32_##half(__VCP_LOW(Half, __a)) |                         \
           __builtin_ia32_##half(__VCP_HIGH(Half, __a)) << __VCP_LANES(__a) / 2; \
  }

__VCP_SIGNS(pmovmskb256, pmovmskb128, __v32qi, __v16qi)
__VCP_SIGNS(movmskps256, movmskps, __v8sf, __v4sf)
__VCP_SIGNS(movmskpd256, movmskpd, __v4df, __v2df)

// Instructions with one vector and a control, of which the upper half skips some bits.

#define __VCP_CONTROLLED_1(name, half, Vector, Half, skipped)                              \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, int __control) {                   \
    return __VCP_JOIN(Vector, __builtin_ia32_##half(__VCP_LOW(Half, __a), __control),      \
                      __builtin_ia32_##half(__VCP_HIGH(Half, __a), __control >> skipped)); \
  }

__VCP_CONTROLLED_1(pslldqi256_byteshift, pslldqi128_byteshift, __v32qi, __v16qi, 0)
__VCP_CONTROLLED_1(psrldqi256_byteshift, psrldqi128_byteshift, __v32qi, __v16qi, 0)
__VCP_CONTROLLED_1(pshuflw256, pshuflw, __v16hi, __v8hi, 0)
__VCP_CONTROLLED_1(pshufhw256, pshufhw, __v16hi, __v8hi, 0)
__VCP_CONTROLLED_1(pshufd256, pshufd, __v8si, __v4si, 0)
__VCP_CONTROLLED_1(roundps256, roundps, __v8sf, __v4sf, 0)
__VCP_CONTROLLED_1(vpermilps256, vpermilps, __v8sf, __v4sf, 0)
__VCP_CONTROLLED_1(roundpd256, roundpd, __v4df, __v2df, 0)
__VCP_CONTROLLED_1(vpermilpd256, vpermilpd, __v4df, __v2df, 2)

#define __VCP_SHIFT_HALVES(name, Vector, Half)                                           \
  __VCP_CONTROLLED_1(name##i256, name##i128, Vector, Half, 0)                            \
  __VCP_INLINE Vector __builtin_ia32_##name##256(Vector __a, Half __count) {             \
    return __VCP_JOIN(Vector, __builtin_ia32_##name##128(__VCP_LOW(Half, __a), __count), \
                      __builtin_ia32_##name##128(__VCP_HIGH(Half, __a), __count));       \
  }

__VCP_SHIFT_HALVES(psllw, __v16hi, __v8hi)
__VCP_SHIFT_HALVES(psrlw, __v16hi, __v8hi)
__VCP_SHIFT_HALVES(psraw, __v16hi, __v8hi)
__VCP_SHIFT_HALVES(pslld, __v8si, __v4si)
__VCP_SHIFT_HALVES(psrld, __v8si, __v4si)
__VCP_SHIFT_HALVES(psrad, __v8si, __v4si)
__VCP_SHIFT_HALVES(psllq, __v4di, __v2di)
__VCP_SHIFT_HALVES(psrlq, __v4di, __v2di)

// Instructions with two vectors.

#define __VCP_MIXED_HALVES(name, half, Result, Vector, Half, Second, SecondHalf)                  \
  __VCP_INLINE Result __builtin_ia32_##name(Vector __a, Second __b) {                             \
    return __VCP_JOIN(Result,                                                                     \
                      __builtin_ia32_##half(__VCP_LOW(Half, __a), __VCP_LOW(SecondHalf, __b)),    \
                      __builtin_ia32_##half(__VCP_HIGH(Half, __a), __VCP_HIGH(SecondHalf, __b))); \
  }
#define __VCP_HALVES_2(name, half, Vector, Half) \
  __VCP_MIXED_HALVES(name, half, Vector, Vector, Half, Vector, Half)

__VCP_MIXED_HALVES(pmuludq256, pmuludq128, __v4di, __v8si, __v4si, __v8si, __v4si)
__VCP_MIXED_HALVES(psadbw256, psadbw128, __v4di, __v32qi, __v16qi, __v32qi, __v16qi)
__VCP_MIXED_HALVES(vpermilvarps256, vpermilvarps, __v8sf, __v8sf, __v4sf, __v8si, __v4si)
__VCP_MIXED_HALVES(vpermilvarpd256, vpermilvarpd, __v4df, __v4df, __v2df, __v4di, __v2di)
__VCP_HALVES_2(pmaddubsw256, pmaddubsw128, __v32qi, __v16qi)
__VCP_HALVES_2(pshufb256, pshufb128, __v32qi, __v16qi)
__VCP_HALVES_2(psignb256, psignb128, __v32qi, __v16qi)
__VCP_HALVES_2(pavgb256, pavgb128, __v32qu, __v16qu)
__VCP_HALVES_2(pavgw256, pavgw128, __v16hu, __v8hu)
__VCP_HALVES_2(pmulhuw256, pmulhuw128, __v16hu, __v8hu)
__VCP_HALVES_2(packsswb256, packsswb128, __v16hi, __v8hi)
__VCP_HALVES_2(packuswb256, packuswb128, __v16hi, __v8hi)
__VCP_HALVES_2(phaddw256, phaddw128, __v16hi, __v8hi)
__VCP_HALVES_2(phaddsw256, phaddsw128, __v16hi, __v8hi)
__VCP_HALVES_2(phsubw256, phsubw128, __v16hi, __v8hi)
__VCP_HALVES_2(phsubsw256, phsubsw128, __v16hi, __v8hi)
__VCP_HALVES_2(pmaddwd256, pmaddwd128, __v16hi, __v8hi)
__VCP_HALVES_2(pmulhw256, pmulhw128, __v16hi, __v8hi)
__VCP_HALVES_2(pmulhrsw256, pmulhrsw128, __v16hi, __v8hi)
__VCP_HALVES_2(psignw256, psignw128, __v16hi, __v8hi)
__VCP_HALVES_2(packssdw256, packssdw128, __v8si, __v4si)
__VCP_HALVES_2(packusdw256, packusdw128, __v8si, __v4si)
__VCP_HALVES_2(phaddd256, phaddd128, __v8si, __v4si)
__VCP_HALVES_2(phsubd256, phsubd128, __v8si, __v4si)
__VCP_HALVES_2(pmuldq256, pmuldq128, __v8si, __v4si)
__VCP_HALVES_2(psignd256, psignd128, __v8si, __v4si)
__VCP_HALVES_2(psllv8si, psllv4si, __v8si, __v4si)
__VCP_HALVES_2(psrlv8si, psrlv4si, __v8si, __v4si)
__VCP_HALVES_2(psrav8si, psrav4si, __v8si, __v4si)
__VCP_HALVES_2(psllv4di, psllv2di, __v4di, __v2di)
__VCP_HALVES_2(psrlv4di, psrlv2di, __v4di, __v2di)
__VCP_HALVES_2(addsubps256, addsubps, __v8sf, __v4sf)
__VCP_HALVES_2(haddps256, haddps, __v8sf, __v4sf)
__VCP_HALVES_2(hsubps256, hsubps, __v8sf, __v4sf)
__VCP_HALVES_2(minps256, minps, __v8sf, __v4sf)
__VCP_HALVES_2(maxps256, maxps, __v8sf, __v4sf)
__VCP_HALVES_2(addsubpd256, addsubpd, __v4df, __v2df)
__VCP_HALVES_2(haddpd256, haddpd, __v4df, __v2df)
__VCP_HALVES_2(hsubpd256, hsubpd, __v4df, __v2df)
__VCP_HALVES_2(minpd256, minpd, __v4df, __v2df)
__VCP_HALVES_2(maxpd256, maxpd, __v4df, __v2df)

#define __VCP_ANY_BIT(a) \
  __builtin_wasm_any_true_v128(__VCP_LOW(__v16qs, a) | __VCP_HIGH(__v16qs, a))
#define __VCP_ANY_FLOAT_SIGN(a) __builtin_ia32_movmskps256((__v8sf)(a))
#define __VCP_ANY_DOUBLE_SIGN(a) __builtin_ia32_movmskpd256((__v4df)(a))

__VCP_TESTS(ptest, 256, __v4di, __v4di, __VCP_ANY_BIT)
__VCP_TESTS(vtest, ps256, __v8sf, __v4di, __VCP_ANY_FLOAT_SIGN)
__VCP_TESTS(vtest, pd256, __v4df, __v4di, __VCP_ANY_DOUBLE_SIGN)

// Instructions with two vectors and a control.

#define __VCP_CONTROLLED_2(name, half, Vector, Half, skipped)                                 \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, Vector __b, int __control) {          \
    return __VCP_JOIN(                                                                        \
        Vector, __builtin_ia32_##half(__VCP_LOW(Half, __a), __VCP_LOW(Half, __b), __control), \
        __builtin_ia32_##half(__VCP_HIGH(Half, __a), __VCP_HIGH(Half, __b),                   \
                              __control >> skipped));                                         \
  }

__VCP_CONTROLLED_2(mpsadbw256, mpsadbw128, __v32qi, __v16qi, 3)
__VCP_CONTROLLED_2(palignr256, palignr128, __v32qi, __v16qi, 0)
__VCP_CONTROLLED_2(pblendw256, pblendw128, __v16hi, __v8hi, 0)
__VCP_CONTROLLED_2(pblendd256, pblendd128, __v8si, __v4si, 4)
__VCP_CONTROLLED_2(blendps256, blendps, __v8sf, __v4sf, 4)
__VCP_CONTROLLED_2(cmpps256, cmpps, __v8sf, __v4sf, 0)
__VCP_CONTROLLED_2(dpps256, dpps, __v8sf, __v4sf, 0)
__VCP_CONTROLLED_2(shufps256, shufps, __v8sf, __v4sf, 0)
__VCP_CONTROLLED_2(blendpd256, blendpd, __v4df, __v2df, 2)
__VCP_CONTROLLED_2(cmppd256, cmppd, __v4df, __v2df, 0)
__VCP_CONTROLLED_2(shufpd256, shufpd, __v4df, __v2df, 2)

// Instructions with three vectors.

#define __VCP_HALVES_3(name, half, Vector, Half)                                                 \
  __VCP_INLINE Vector __builtin_ia32_##name(Vector __a, Vector __b, Vector __c) {                \
    return __VCP_JOIN(                                                                           \
        Vector,                                                                                  \
        __builtin_ia32_##half(__VCP_LOW(Half, __a), __VCP_LOW(Half, __b), __VCP_LOW(Half, __c)), \
        __builtin_ia32_##half(__VCP_HIGH(Half, __a), __VCP_HIGH(Half, __b),                      \
                              __VCP_HIGH(Half, __c)));                                           \
  }

__VCP_HALVES_3(pblendvb256, pblendvb128, __v32qi, __v16qi)
__VCP_HALVES_3(blendvps256, blendvps, __v8sf, __v4sf)
__VCP_HALVES_3(blendvpd256, blendvpd, __v4df, __v2df)

// Instructions that move lanes between the halves.

__VCP_LANE_ACCESS(v32qi, int)
__VCP_LANE_ACCESS(v16hi, int)
__VCP_LANE_ACCESS(v8si, int)
__VCP_LANE_ACCESS(v4di, long long)
__VCP_PERMUTE(permdi256, __v4di, __VCP_CHOOSE_FOUR(__a, __a, 0, __control))
__VCP_PERMUTE(permdf256, __v4df, __VCP_CHOOSE_FOUR(__a, __a, 0, __control))

#define __VCP_WHOLE_HALVES(extract, insert, permute, Vector, Half)                              \
  __VCP_INLINE Half __builtin_ia32_##extract(Vector __a, int __index) {                         \
    return __index & 1 ? __VCP_HIGH(Half, __a) : __VCP_LOW(Half, __a);                          \
  }                                                                                             \
  __VCP_INLINE Vector __builtin_ia32_##insert(Vector __a, Half __b, int __index) {              \
    return __index & 1 ? __VCP_JOIN(Vector, __VCP_LOW(Half, __a), __b)                          \
                       : __VCP_JOIN(Vector, __b, __VCP_HIGH(Half, __a));                        \
  }                                                                                             \
  __VCP_INLINE Vector __builtin_ia32_##permute(Vector __a, Vector __b, int __control) {         \
    const Half __low = __builtin_ia32_##extract(__control & 0x02 ? __b : __a, __control);       \
    const Half __high = __builtin_ia32_##extract(__control & 0x20 ? __b : __a, __control >> 4); \
    return __VCP_JOIN(Vector, __control & 0x08 ? (Half){0} : __low,                             \
                      __control & 0x80 ? (Half){0} : __high);                                   \
  }

__VCP_WHOLE_HALVES(vextractf128_ps256, vinsertf128_ps256, vperm2f128_ps256, __v8sf, __v4sf)
__VCP_WHOLE_HALVES(vextractf128_pd256, vinsertf128_pd256, vperm2f128_pd256, __v4df, __v2df)
__VCP_WHOLE_HALVES(vextractf128_si256, vinsertf128_si256, vperm2f128_si256, __v8si, __v4si)
__VCP_WHOLE_HALVES(extract128i256, insert128i256, permti256, __v4di, __v2di)

__VCP_INLINE __v4sf __vcp_four_of_eight(__v8sf __a, __v4si __indices) {
  const __v4sf __low = __builtin_ia32_vpermilvarps(__VCP_LOW(__v4sf, __a), __indices);
  const __v4sf __high = __builtin_ia32_vpermilvarps(__VCP_HIGH(__v4sf, __a), __indices);
  return __VCP_SELECT((__indices & 4) != 0, __high, __low);
}

__VCP_INLINE __v8sf __builtin_ia32_permvarsf256(__v8sf __a, __v8si __indices) {
  return __VCP_JOIN(__v8sf, __vcp_four_of_eight(__a, __VCP_LOW(__v4si, __indices)),
                    __vcp_four_of_eight(__a, __VCP_HIGH(__v4si, __indices)));
}

__VCP_BINARY(permvarsi256, __v8si, __v8si, __builtin_ia32_permvarsf256((__v8sf)__a, __b))
