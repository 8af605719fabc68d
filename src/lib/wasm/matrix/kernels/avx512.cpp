// SPDX-License-Identifier: Apache-2.0
#include "kernels_for.hpp"

#if defined(__x86_64__)

#include <immintrin.h>

namespace vcp::wasm::matrix {
namespace {

struct Avx512 {
  static constexpr std::size_t kVectorBytes = 64;
  static constexpr Index kStripRows = 8;
  static constexpr Index kPanelVectors = 2;
  static constexpr Index kDepthBytes = kMaxDepthBytes;

  static __m512 fma(__m512 a, __m512 b, __m512 c) { return _mm512_fmadd_ps(a, b, c); }
  static __m512d fma(__m512d a, __m512d b, __m512d c) { return _mm512_fmadd_pd(a, b, c); }
};

}  // namespace

constinit const InstructionSet kAvx512 = instruction_set<Avx512>("avx512");

}  // namespace vcp::wasm::matrix

#endif
