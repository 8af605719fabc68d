// SPDX-License-Identifier: Apache-2.0
// The permutation and the names of its steps are those of FIPS 202, section 3.
#include "keccak.hpp"

#include <array>
#include <bit>
#include <cstdint>
#include <utility>

namespace vcp::zk {
namespace {

/// The lane (x, y) has the index x + 5y.
using KeccakState = std::array<std::uint64_t, 25>;

void keccak_theta(KeccakState& state) {
  std::array<std::uint64_t, 5> parity{};
  for (std::size_t i = 0; i < state.size(); ++i) parity[i % 5] ^= state[i];
  for (std::size_t i = 0; i < state.size(); ++i) {
    state[i] ^= parity[(i + 4) % 5] ^ std::rotl(parity[(i + 1) % 5], 1);
  }
}

void keccak_rho_and_pi(KeccakState& state) {
  std::size_t x = 1;
  std::size_t y = 0;
  std::uint64_t moving = state[1];
  for (int t = 0; t < 24; ++t) {
    x = std::exchange(y, (2 * x + 3 * y) % 5);
    moving = std::exchange(state[x + 5 * y], std::rotl(moving, (t + 1) * (t + 2) / 2));
  }
}

void keccak_chi(KeccakState& state) {
  const KeccakState before = state;
  for (std::size_t row = 0; row < state.size(); row += 5) {
    for (std::size_t x = 0; x < 5; ++x) {
      state[row + x] ^= ~before[row + (x + 1) % 5] & before[row + (x + 2) % 5];
    }
  }
}

/// Adds the round's constant, whose seven bits come from a linear feedback shift register.
void keccak_iota(KeccakState& state, std::uint64_t& shift_register) {
  constexpr std::uint64_t kPolynomial = 0x171;
  for (unsigned j = 0; j < 7; ++j) {
    state[0] ^= (shift_register & 1) << ((1U << j) - 1);
    shift_register = (shift_register << 1) ^ ((shift_register >> 7) * kPolynomial);
  }
}

void keccak_permute(KeccakState& state) {
  std::uint64_t shift_register = 1;
  for (int round = 0; round < 24; ++round) {
    keccak_theta(state);
    keccak_rho_and_pi(state);
    keccak_chi(state);
    keccak_iota(state, shift_register);
  }
}

}  // namespace

std::string keccak256(std::string_view bytes) {
  constexpr std::size_t kRate = 136;
  KeccakState state{};
  const auto absorb = [&state](std::size_t at, std::uint64_t byte) {
    state[at / 8] ^= byte << (at % 8 * 8);
  };
  std::size_t at = 0;
  for (const char byte : bytes) {
    absorb(at, static_cast<unsigned char>(byte));
    at = (at + 1) % kRate;
    if (at == 0) keccak_permute(state);
  }
  absorb(at, 0x01);
  absorb(kRate - 1, 0x80);
  keccak_permute(state);

  std::string digest(32, '\0');
  for (std::size_t i = 0; i < digest.size(); ++i) {
    digest[i] = static_cast<char>(state[i / 8] >> (i % 8 * 8));
  }
  return digest;
}

}  // namespace vcp::zk
