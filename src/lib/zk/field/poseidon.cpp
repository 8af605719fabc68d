// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/poseidon.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

namespace vcp::zk {
namespace {

constexpr unsigned kFieldBits = 254;

/// The number of partial rounds for each input count (eprint 2019/458, table 2, plus a margin).
constexpr std::array<unsigned, Poseidon::kMaxInputs> kPartialRounds = {
    56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65, 70, 60, 64, 68};

/// The parameter generator Grain (eprint 2019/458, appendix E), an 80-bit shift register seeded
/// with a description of the instance. Its bits are read in pairs, and the second bit of a pair is
/// output only if the first is set.
class Grain {
 public:
  Grain(std::size_t width, unsigned partial_rounds) {
    append(1, 2);  // a prime field
    append(0, 4);  // x^5
    append(kFieldBits, 12);
    append(width, 12);
    append(Poseidon::kFullRounds, 10);
    append(partial_rounds, 10);
    append((1U << 30U) - 1, 30);
    for (int i = 0; i < 160; ++i) step();
  }

  /// Returns the next number, generated most significant bit first.
  Fr::Limbs number() {
    Fr::Limbs limbs{};
    for (unsigned i = kFieldBits; i-- > 0;) limbs[i / 64] |= std::uint64_t{bit()} << (i % 64);
    return limbs;
  }

 private:
  void append(std::uint64_t value, unsigned bits) {
    while (bits-- > 0) register_[size_++] = (value >> bits & 1U) != 0;
  }

  bool step() {
    const auto at = [this](std::size_t i) { return register_[(begin_ + i) % register_.size()]; };
    const bool next = at(62) ^ at(51) ^ at(38) ^ at(23) ^ at(13) ^ at(0);
    register_[begin_] = next;
    begin_ = (begin_ + 1) % register_.size();
    return next;
  }

  bool bit() {
    while (!step()) step();
    return step();
  }

  std::array<bool, 80> register_{};
  std::size_t size_ = 0;
  std::size_t begin_ = 0;
};

std::optional<Fr> below_r(const Fr::Limbs& limbs) {
  const Fr reduced = Fr::reduce(limbs);
  return reduced.value() == limbs ? std::optional(reduced) : std::nullopt;
}

Fr fifth_power(const Fr& x) {
  const Fr square = x * x;
  return square * square * x;
}

}  // namespace

Poseidon::Poseidon(std::size_t inputs) : width_(inputs + 1) {
  const unsigned partial = kPartialRounds.at(inputs - 1);
  Grain grain(width_, partial);
  while (constants_.size() < (kFullRounds + partial) * width_) {
    if (const auto constant = below_r(grain.number())) constants_.push_back(*constant);
  }
  std::vector<Fr> points(2 * width_);
  std::ranges::generate(points, [&grain] { return Fr::reduce(grain.number()); });
  for (std::size_t i = 0; i < width_; ++i) {
    for (std::size_t j = 0; j < width_; ++j) {
      matrix_.push_back((points[i] + points[width_ + j]).inverse());
    }
  }
}

Fr Poseidon::hash(std::span<const Fr> inputs) const {
  std::vector<Fr> state(width_);
  std::ranges::copy(inputs, state.begin() + 1);
  for (std::size_t round = 0; round < rounds(); ++round) {
    for (std::size_t i = 0; i < width_; ++i) state[i] = state[i] + constants_[round * width_ + i];
    for (std::size_t i = 0; i < (is_full(round) ? width_ : 1); ++i)
      state[i] = fifth_power(state[i]);
    std::vector<Fr> mixed(width_);
    for (std::size_t i = 0; i < width_; ++i) {
      for (std::size_t j = 0; j < width_; ++j) {
        mixed[i] = mixed[i] + matrix_[i * width_ + j] * state[j];
      }
    }
    state = std::move(mixed);
  }
  return state.front();
}

}  // namespace vcp::zk
