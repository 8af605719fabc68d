// SPDX-License-Identifier: Apache-2.0
#include "transcript.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <optional>

#include "field/group.hpp"
#include "field/portable.hpp"
#include "formats/binfile.hpp"
#include "formats/points.hpp"
#include "vcp/base/check.hpp"

namespace vcp::zk {
namespace {

constexpr std::size_t kDigestBytes = 64;

/// The cofactor of G2 in the twist, 2p − r.
constexpr Limbs kCofactor = hex("30644e72e131a029b85045b68181585e06ceecda572a2489345f2299c0f9fa8d");

/// A stream of ChaCha20 words, with a 64-bit counter and a zero nonce.
class WordStream {
 public:
  explicit WordStream(std::string_view key) {
    // The key's words are big-endian in the digest, little-endian in the cipher.
    for (std::size_t i = 0; i < key_.size(); ++i) {
      key_[i] = static_cast<unsigned char>(key[i ^ 3]);
    }
  }

  std::uint32_t next() {
    if (used_ == words_.size()) refill();
    return words_[used_++];
  }

 private:
  void refill() {
    static constexpr std::array<unsigned char, crypto_stream_chacha20_NONCEBYTES> kNonce{};
    words_ = {};
    auto* bytes = reinterpret_cast<unsigned char*>(words_.data());
    crypto_stream_chacha20_xor_ic(bytes, bytes, sizeof words_, kNonce.data(), block_++,
                                  key_.data());
    used_ = 0;
  }

  std::array<unsigned char, crypto_stream_chacha20_KEYBYTES> key_{};
  std::array<std::uint32_t, 16> words_{};
  std::size_t used_ = words_.size();
  std::uint64_t block_ = 0;
};

/// Draws 254-bit numbers until one is below the prime, and takes it as a Montgomery form.
template <class Number>
Number next_number(WordStream& words) {
  while (true) {
    Limbs limbs;
    for (std::uint64_t& limb : limbs) {
      const std::uint64_t high = words.next();
      limb = high << 32 | words.next();
    }
    limbs[3] &= (std::uint64_t{1} << 62) - 1;
    if (const auto number = Number::from_montgomery(limbs)) return *number;
  }
}

}  // namespace

Transcript::Transcript() {
  const int status = sodium_init();
  VCP_CHECK(status >= 0);
  crypto_generichash_blake2b_init(&state_, nullptr, 0, kDigestBytes);
}

void Transcript::add(std::string_view bytes) {
  crypto_generichash_blake2b_update(&state_, reinterpret_cast<const unsigned char*>(bytes.data()),
                                    bytes.size());
}

void Transcript::add(const G1& point) {
  std::string words;
  append_words(words, point);
  add(words);
}

void Transcript::add(const G2& point) {
  std::string words;
  append_words(words, point);
  add(words);
}

void Transcript::add_count(std::size_t count) {
  std::string bytes = little_endian(count);
  std::ranges::reverse(bytes);
  add(bytes);
}

std::string Transcript::digest() const {
  crypto_generichash_blake2b_state state = state_;
  std::string digest(kDigestBytes, '\0');
  crypto_generichash_blake2b_final(&state, reinterpret_cast<unsigned char*>(digest.data()),
                                   digest.size());
  return digest;
}

G2 point_from(std::string_view digest) {
  using E = Ext2<Mont<BasePrime, Portable>>;
  WordStream words(digest);
  std::optional<G2> point;
  while (!point) {
    const Fp c0 = next_number<Fp>(words);
    const Fp c1 = next_number<Fp>(words);
    point = g2_from_x({.c0 = c0, .c1 = c1}, words.next() % 2 == 1);
  }
  return to_public(multiply(kCofactor, Affine<E>(*point)).affine());
}

BeaconSecret beacon_secret_from(std::string_view digest) {
  WordStream words(digest);
  const Fr x = next_number<Fr>(words);
  while (true) {
    const Fp coordinate = next_number<Fp>(words);
    if (const auto s = g1_from_x(coordinate, words.next() % 2 == 1)) return {.x = x, .s = *s};
  }
}

}  // namespace vcp::zk
