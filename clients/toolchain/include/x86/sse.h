// SPDX-License-Identifier: Apache-2.0
// Everything that clang's headers from MMX to SSE4.2 need, and the names that they lack.
#pragma once
#include "floats.h"
#include "integers.h"
#include "lanes.h"
#include "memory.h"
#include "text.h"

#define __builtin_ia32_emms() ((void)0)

// The control register is only remembered, and vcp_build/vectors.py warns of that.
__attribute__((__weak__)) unsigned __vcp_mxcsr = 0x1f80;
int __vcp_fesetround(int) __asm__("fesetround");

__VCP_INLINE unsigned _mm_getcsr(void) { return __vcp_mxcsr; }

__VCP_INLINE void _mm_setcsr(unsigned __value) {
  __vcp_fesetround(__value >> 3 & 0xc00);  // It traps unless the mode is to nearest.
  __vcp_mxcsr = __value;
}

// GCC has these names.
typedef int __m64_u __VCP_BYTES(8) __attribute__((__aligned__(1)));
#define _mm_cvtsd_si64x _mm_cvtsd_si64
#define _mm_cvtsi128_si64x _mm_cvtsi128_si64
#define _mm_cvtsi64_si64x _mm_cvtm64_si64
#define _mm_cvtsi64x_sd _mm_cvtsi64_sd
#define _mm_cvtsi64x_si128 _mm_cvtsi64_si128
#define _mm_cvtsi64x_si64 _mm_cvtsi64_m64
#define _mm_cvtsi64x_ss _mm_cvtsi64_ss
#define _mm_cvtss_si64x _mm_cvtss_si64
#define _mm_cvttsd_si64x _mm_cvttsd_si64
#define _mm_cvttss_si64x _mm_cvttss_si64
#define _mm_set_pi64x _mm_cvtsi64_m64

// Release 0.5.0 offered these too, although GCC has them only with AVX-512, or not at all.
#define _mm_loadu_epi8(address) _mm_loadu_si128((const __m128i_u*)(address))
#define _mm_loadu_epi16 _mm_loadu_epi8
#define _mm_loadu_epi32 _mm_loadu_epi8
#define _mm_loadu_epi64 _mm_loadu_epi8
#define _mm256_loadu_epi8(address) _mm256_loadu_si256((const __m256i_u*)(address))
#define _mm256_loadu_epi16 _mm256_loadu_epi8
#define _mm256_loadu_epi32 _mm256_loadu_epi8
#define _mm256_loadu_epi64 _mm256_loadu_epi8
#define _mm_stream_si64x _mm_stream_si64
#define _MM_HINT_ETNA 4
#define _MM_HINT_ET2 5
