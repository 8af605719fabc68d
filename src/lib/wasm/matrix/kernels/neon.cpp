// SPDX-License-Identifier: Apache-2.0
#include "kernels_for.hpp"

#if defined(__aarch64__)

#include <arm_neon.h>

namespace vcp::wasm::matrix {
namespace {

struct Neon {
  static constexpr std::size_t kVectorBytes = 16;
  static constexpr Index kStripRows = 6;
  static constexpr Index kPanelVectors = 4;
  static constexpr Index kDepthBytes = kMaxDepthBytes;

  static float32x4_t fma(float32x4_t a, float32x4_t b, float32x4_t c) { return vfmaq_f32(c, a, b); }
  static float64x2_t fma(float64x2_t a, float64x2_t b, float64x2_t c) { return vfmaq_f64(c, a, b); }
};

}  // namespace

constinit const InstructionSet kNeon = instruction_set<Neon>("neon");

}  // namespace vcp::wasm::matrix

#endif
