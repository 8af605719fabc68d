// SPDX-License-Identifier: Apache-2.0
#include "kernels.hpp"

namespace vcp::wasm::matrix {

std::vector<const InstructionSet*> supported_instruction_sets() {
  std::vector<const InstructionSet*> sets;
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2") != 0 && __builtin_cpu_supports("fma") != 0) {
    if (__builtin_cpu_supports("avx512f") != 0) sets.push_back(&kAvx512);
    sets.push_back(&kAvx2);
  }
#elif defined(__aarch64__)
  sets.push_back(&kNeon);
#endif
  sets.push_back(&kPortable);
  return sets;
}

}  // namespace vcp::wasm::matrix
