// SPDX-License-Identifier: Apache-2.0
#include "leaf.hpp"

#include <cstring>

namespace vcp::wasm {

bool has_only_zeros(std::string_view bytes) {
  return bytes.empty() ||
         (bytes[0] == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

Leaf leaf_of(std::uint64_t number, std::string_view block) {
  constexpr std::size_t kStep = 512;
  while (block.size() >= kStep && has_only_zeros(block.substr(block.size() - kStep))) {
    block.remove_suffix(kStep);
  }
  block = block.substr(0, block.find_last_not_of('\0') + 1);
  if (block.empty()) return {.number = number};
  return {
      .number = number, .size = static_cast<std::uint32_t>(block.size()), .hash = sha256(block)};
}

}  // namespace vcp::wasm
