// SPDX-License-Identifier: Apache-2.0
// vcp-build defines these in each file. They describe x86's long double to std::numeric_limits.
#undef __LDBL_MANT_DIG__
#define __LDBL_MANT_DIG__ 64
#undef __LDBL_DIG__
#define __LDBL_DIG__ 18
#undef __LDBL_EPSILON__
#define __LDBL_EPSILON__ 0x1p-63L
#undef __LDBL_MAX__
#define __LDBL_MAX__ 0x1.fffffffffffffffep16383L
#undef __LDBL_DENORM_MIN__
#define __LDBL_DENORM_MIN__ 0x1p-16445L

// Any copy of SIMDe uses x86's intrinsics, as in a native build. Its code for WebAssembly gives
// other results. On x86 it would also expect the type _Float16.
#define SIMDE_ARCH_AMD64 1000
#ifdef __SSE2__
#define SIMDE_ARCH_X86_MMX 1
#endif
#define SIMDE_WASM_SIMD128_NO_NATIVE
#define SIMDE_FLOAT16_API SIMDE_FLOAT16_API_PORTABLE
