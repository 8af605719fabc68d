// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace vcp {

/// The first byte from `at` on that is below the space, beyond ASCII or one of `stops`; `end` if
/// there is none. Looks at 16 bytes at a time.
template <char... stops>
[[nodiscard, gnu::always_inline]] inline const char* skip_ascii_except(const char* at,
                                                                       const char* end) {
  static_assert(std::endian::native == std::endian::little);
  using Bytes [[gnu::vector_size(16)]] = signed char;  // beyond ASCII they are negative
  for (; end - at >= 16; at += 16) {
    Bytes bytes;
    std::memcpy(&bytes, at, sizeof bytes);
    const auto found = ((bytes < ' ') | ... | (bytes == stops));
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(found);
    if (low != 0) return at + std::countr_zero(low) / 8;
    if (high != 0) return at + 8 + std::countr_zero(high) / 8;
  }
  while (at != end && static_cast<signed char>(*at) >= ' ' && ((*at != stops) && ...)) ++at;
  return at;
}

}  // namespace vcp
