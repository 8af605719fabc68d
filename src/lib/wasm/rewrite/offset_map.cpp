// SPDX-License-Identifier: Apache-2.0
#include "offset_map.hpp"

#include <algorithm>

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {

void OffsetMap::add(std::size_t rewritten, std::size_t original) {
  if (rewritten - rewritten_ == original - original_) return;
  append_unsigned(encoding_, rewritten - std::exchange(rewritten_, rewritten));
  append_unsigned(encoding_, original - std::exchange(original_, original));
}

void OffsetMap::prepend(std::size_t bytes) {
  std::string step;
  append_unsigned(step, bytes);
  append_unsigned(step, 0);
  encoding_.insert(0, step);
}

std::size_t OffsetMap::original_of(std::size_t rewritten) const {
  std::size_t original = 0;
  for (Reader in(encoding_); !in.at_end();) {
    const std::size_t step = in.u64();
    const std::size_t original_step = in.u64();
    // An offset in inserted code stands for the next instruction of the program.
    if (step > rewritten) return original + std::min(rewritten, original_step);
    rewritten -= step;
    original += original_step;
  }
  return original + rewritten;
}

}  // namespace vcp::wasm
