// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace vcp {

/// A SIMD vector of 16 bytes. Non-ASCII bytes are negative.
using ByteBlock [[gnu::vector_size(16)]] = signed char;

[[nodiscard, gnu::always_inline]] inline ByteBlock load_block(const void* at) {
  ByteBlock block;
  std::memcpy(&block, at, sizeof block);
  return block;
}

/// Returns the first position at which a block comparison is true, or 16 if there is none.
[[nodiscard, gnu::always_inline]] inline unsigned first_match(ByteBlock matches) {
#ifdef __SSE2__
  using Chars [[gnu::vector_size(16)]] = char;
  const int bits = __builtin_ia32_pmovmskb128(std::bit_cast<Chars>(matches));
  if (bits == 0) return 16;
  const auto first = static_cast<unsigned>(__builtin_ctz(static_cast<unsigned>(bits)));
  if (first >= 16) __builtin_unreachable();
  return first;
#else
  static_assert(std::endian::native == std::endian::little);
  const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2> >(matches);
  return static_cast<unsigned>(low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high)) / 8;
#endif
}

/// Returns the first byte in [at, end) that is below 0x20, is not ASCII or is one of `stops`, or
/// `end` if there is none. Examines 16 bytes at a time.
template <char... stops>
[[nodiscard, gnu::always_inline]] inline const char* skip_ascii_except(const char* at,
                                                                       const char* end) {
  for (; end - at >= 16; at += 16) {
    const ByteBlock bytes = load_block(at);
    const unsigned first = first_match(((bytes < ' ') | ... | (bytes == stops)));
    if (first < 16) return at + first;
  }
  while (at != end && static_cast<signed char>(*at) >= ' ' && ((*at != stops) && ...)) ++at;
  return at;
}

}  // namespace vcp
