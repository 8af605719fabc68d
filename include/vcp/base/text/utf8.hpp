// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace vcp {

/// Returns whether the 8 bytes at `p` are all ASCII.
inline bool is_ascii8(const char* p) {
  std::uint64_t word = 0;
  std::memcpy(&word, p, sizeof word);
  return (word & 0x8080'8080'8080'8080) == 0;
}

/// Returns the length of the well-formed UTF-8 sequence at the start of `bytes` (The Unicode
/// Standard, table 3-7), or 0 if there is none. `bytes` must not be empty.
[[nodiscard]] std::size_t utf8_sequence(std::string_view bytes);

}  // namespace vcp
