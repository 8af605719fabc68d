// SPDX-License-Identifier: Apache-2.0
// SHA-256 (FIPS 180-4, section 6.2). Nodes use OpenSSL, and a browser's own is asynchronous.
#include <array>
#include <bit>
#include <cstring>
#include <string>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/hash.hpp"

namespace vcp {
namespace {

using ShaState = std::array<std::uint32_t, 8>;

constexpr std::size_t kShaBlockBytes = 64;

/// Returns the first 32 bits of the fractions of the square or cube roots of the first primes.
template <std::size_t Count>
consteval std::array<std::uint32_t, Count> root_fractions(int degree) {
  std::array<std::uint32_t, Count> fractions{};
  std::size_t found = 0;
  for (unsigned number = 2; found < Count; ++number) {
    unsigned divisor = 2;
    while (number % divisor != 0) ++divisor;
    if (divisor < number) continue;
    __uint128_t root = 0;
    for (int bit = 35; bit >= 0; --bit) {
      const __uint128_t next = root | __uint128_t{1} << bit;
      const __uint128_t power = next * next * (degree == 3 ? next : 1);
      if (power <= __uint128_t{number} << (32 * degree)) root = next;
    }
    fractions[found++] = static_cast<std::uint32_t>(root);
  }
  return fractions;
}

void add_sha_block(ShaState& state, const char* block) {
  static constexpr auto kRounds = root_fractions<64>(3);
  std::array<std::uint32_t, 16> words{};
  std::memcpy(words.data(), block, kShaBlockBytes);
  auto [a, b, c, d, e, f, g, h] = state;
#pragma unroll
  for (std::size_t round = 0; round < kRounds.size(); ++round) {
    std::uint32_t& word = words[round % 16];
    if (round < 16) {
      word = std::byteswap(word);
    } else {
      const std::uint32_t x = words[(round - 15) % 16];
      const std::uint32_t y = words[(round - 2) % 16];
      word += (std::rotr(x, 7) ^ std::rotr(x, 18) ^ x >> 3) + words[(round - 7) % 16] +
              (std::rotr(y, 17) ^ std::rotr(y, 19) ^ y >> 10);
    }
    const std::uint32_t first = h + (std::rotr(e, 6) ^ std::rotr(e, 11) ^ std::rotr(e, 25)) +
                                ((e & f) ^ (~e & g)) + kRounds[round] + word;
    const std::uint32_t second =
        (std::rotr(a, 2) ^ std::rotr(a, 13) ^ std::rotr(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    h = g, g = f, f = e, e = d + first, d = c, c = b, b = a, a = first + second;
  }
  const ShaState added{a, b, c, d, e, f, g, h};
  for (std::size_t i = 0; i < state.size(); ++i) state[i] += added[i];
}

}  // namespace

Digest sha256(std::string_view bytes) {
  ShaState state = root_fractions<8>(2);
  const std::size_t whole = bytes.size() / kShaBlockBytes * kShaBlockBytes;
  std::string tail = std::string(bytes.substr(whole)) + '\x80';
  while (tail.size() % kShaBlockBytes != kShaBlockBytes - 8) tail += '\0';
  append_u64(tail, std::uint64_t{bytes.size()} * 8);
  for (const std::string_view part : {bytes.substr(0, whole), std::string_view(tail)}) {
    for (std::size_t at = 0; at < part.size(); at += kShaBlockBytes)
      add_sha_block(state, &part[at]);
  }
  for (std::uint32_t& word : state) word = std::byteswap(word);
  return std::bit_cast<Digest>(state);
}

}  // namespace vcp
