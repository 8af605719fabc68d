// SPDX-License-Identifier: Apache-2.0
// x86's intrinsics up to AVX2 and FMA. x86/vectors.h explains how they work.
#ifndef __IMMINTRIN_H
#define __IMMINTRIN_H

// clang-format off: each header needs those before it.
#include <smmintrin.h>
#include <x86/fma.h>
#include <avxintrin.h>
#include <avx2intrin.h>
#include <fmaintrin.h>
// clang-format on

#ifndef __VCP_PROBE
#define _XCR_XFEATURE_ENABLED_MASK 0
/// The system saves the registers of x87, SSE and AVX.
__VCP_INLINE long long _xgetbv(unsigned __index) { return 7; }
#endif

#endif
