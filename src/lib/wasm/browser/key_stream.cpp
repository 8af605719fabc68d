// SPDX-License-Identifier: Apache-2.0
// ChaCha20 (RFC 8439, section 2.3). Nodes use libsodium, which Debian does not build for WASI.
#include <array>
#include <bit>
#include <cstring>

#include "wasi/state.hpp"

namespace vcp::wasm {
namespace {

using ChaChaState = std::array<std::uint32_t, 16>;

void quarter_round(std::uint32_t& a, std::uint32_t& b, std::uint32_t& c, std::uint32_t& d) {
  d = std::rotl(d ^ (a += b), 16);
  b = std::rotl(b ^ (c += d), 12);
  d = std::rotl(d ^ (a += b), 8);
  b = std::rotl(b ^ (c += d), 7);
}

ChaChaState chacha20_block(const ChaChaState& initial) {
  ChaChaState x = initial;
  for (int round = 0; round < 20; round += 2) {
    for (std::size_t i = 0; i < 4; ++i) quarter_round(x[i], x[4 + i], x[8 + i], x[12 + i]);
    for (std::size_t i = 0; i < 4; ++i) {
      quarter_round(x[i], x[4 + (i + 1) % 4], x[8 + (i + 2) % 4], x[12 + (i + 3) % 4]);
    }
  }
  for (std::size_t i = 0; i < x.size(); ++i) x[i] += initial[i];
  return x;
}

}  // namespace

void ProgramRandom::key_stream(std::uint32_t first_block, std::span<std::uint8_t> out) const {
  constexpr std::size_t kKeyWord = 4;
  constexpr std::size_t kCounterWord = 12;
  ChaChaState state{0x61707865, 0x3320646e, 0x79622d32, 0x6b206574};
  std::memcpy(&state[kKeyWord], seed_.data(), seed_.size());
  for (state[kCounterWord] = first_block; !out.empty(); ++state[kCounterWord]) {
    std::memcpy(out.data(), chacha20_block(state).data(), kBlockBytes);
    out = out.subspan(kBlockBytes);
  }
}

}  // namespace vcp::wasm
