// SPDX-License-Identifier: Apache-2.0
#include "request_id.hpp"

namespace vcp::http {
namespace {

/// Applies the SplitMix64 finalizer (Steele, Lea, Flood 2014), a bijection, so ids stay distinct.
std::uint64_t mix(std::uint64_t z) {
  z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9U;
  z = (z ^ (z >> 27U)) * 0x94d049bb133111ebU;
  return z ^ (z >> 31U);
}

}  // namespace

std::string RequestIds::next_connection() {
  std::uint64_t number = mix(start_ + count_.fetch_add(1, std::memory_order_relaxed));
  std::string text(17, '-');
  for (std::size_t i = 16; i > 0; --i, number >>= 4U)
    text[i - 1] = "0123456789abcdef"[number & 15U];
  return text;
}

}  // namespace vcp::http
