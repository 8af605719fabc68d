// SPDX-License-Identifier: Apache-2.0
#include "state.hpp"

#include <algorithm>

namespace vcp::wasm {

void ProgramRandom::fill(std::span<std::uint8_t> out) {
  while (!out.empty()) {
    const auto block = static_cast<std::uint32_t>(position_ / kBlockBytes);
    const std::size_t used = position_ % kBlockBytes;
    std::size_t size = std::min(out.size(), kBlockBytes - used);
    if (used == 0 && out.size() >= kBlockBytes) {
      size = out.size() / kBlockBytes * kBlockBytes;
      key_stream(block, out.first(size));
    } else {
      std::array<std::uint8_t, kBlockBytes> bytes{};
      key_stream(block, bytes);
      std::copy_n(bytes.begin() + used, size, out.begin());
    }
    position_ += size;
    out = out.subspan(size);
  }
}

}  // namespace vcp::wasm
