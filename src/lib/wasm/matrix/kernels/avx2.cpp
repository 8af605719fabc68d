// SPDX-License-Identifier: Apache-2.0
#include "kernels_for.hpp"

#if defined(__x86_64__)

#include <immintrin.h>

namespace vcp::wasm::matrix {
namespace {

struct Avx2 {
  static constexpr std::size_t kVectorBytes = 32;
  static constexpr Index kStripRows = 6;
  static constexpr Index kPanelVectors = 2;
  static constexpr Index kDepthBytes = kMaxDepthBytes;

  static __m256 fma(__m256 a, __m256 b, __m256 c) { return _mm256_fmadd_ps(a, b, c); }
  static __m256d fma(__m256d a, __m256d b, __m256d c) { return _mm256_fmadd_pd(a, b, c); }
};

}  // namespace

constinit const InstructionSet kAvx2 = instruction_set<Avx2>("avx2");

}  // namespace vcp::wasm::matrix

#endif
