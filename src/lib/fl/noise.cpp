// SPDX-License-Identifier: Apache-2.0
#include "noise.hpp"

#include <array>
#include <cstddef>

#include "vcp/base/check.hpp"

namespace vcp::fl {
namespace {

/// A uniform real in (0, 1) whose base-2^32 digits are drawn only when they are needed.
class LazyUniform {
 public:
  static LazyUniform half() {
    LazyUniform value;
    value.digits_ = {1U << 31, 0, 0, 0};
    value.known_ = value.digits_.size();
    return value;
  }

  /// Returns true if this is less than `other`. Draws more digits of both until they differ.
  bool less(LazyUniform& other, KeyStream& stream) {
    for (std::size_t i = 0; i < digits_.size(); ++i) {
      const std::uint32_t mine = digit(i, stream);
      const std::uint32_t theirs = other.digit(i, stream);
      if (mine != theirs) return mine < theirs;
    }
    return false;
  }

  /// Returns ⌊x · 2^bits + ½⌋. `bits` must be at most 63.
  std::uint64_t round(int bits, KeyStream& stream) {
    const std::uint64_t upper = digit(0, stream);
    const std::uint64_t leading = upper << 32 | digit(1, stream);
    return (leading >> (64 - bits)) + (leading >> (63 - bits) & 1);
  }

 private:
  std::uint32_t digit(std::size_t i, KeyStream& stream) {
    while (known_ <= i) digits_[known_++] = stream.next();
    return digits_[i];
  }

  std::array<std::uint32_t, 4> digits_{};
  std::size_t known_ = 0;
};

/// Returns true if the longest descending run x > u₁ > u₂ > … has an even number of uᵢ. The run
/// also ends when `may_continue` returns false.
template <class Condition>
bool even_run(LazyUniform& x, KeyStream& stream, Condition may_continue) {
  LazyUniform last;
  LazyUniform* bound = &x;
  for (bool even = true;; even = !even) {
    LazyUniform u;
    if (!u.less(*bound, stream) || !may_continue()) return even;
    last = u;
    bound = &last;
  }
}

/// Returns true with probability e^-x (von Neumann). Like the functions below, it may draw more
/// digits of x.
bool bernoulli_exp(LazyUniform& x, KeyStream& stream) {
  return even_run(x, stream, [] { return true; });
}

/// Returns true with probability e^-½ (algorithm H).
bool bernoulli_exp_half(KeyStream& stream) {
  LazyUniform half = LazyUniform::half();
  return bernoulli_exp(half, stream);
}

/// Returns true with probability (2k + x) / (2k + 2) (algorithm C).
bool below_fraction(std::uint32_t k, LazyUniform& x, KeyStream& stream) {
  const std::uint32_t part = stream.below(2 * k + 2);
  if (part != 2 * k) return part < 2 * k;
  LazyUniform fraction;
  return fraction.less(x, stream);
}

/// Returns true with probability e^(-x(2k + x) / (2k + 2)) (algorithm B).
bool bernoulli_exp_step(std::uint32_t k, LazyUniform& x, KeyStream& stream) {
  return even_run(x, stream, [&] { return below_fraction(k, x, stream); });
}

/// Returns true if `count` trials, each with success probability e^-½, all succeed.
bool all_exp_half(std::uint64_t count, KeyStream& stream) {
  for (std::uint64_t i = 0; i < count; ++i) {
    if (!bernoulli_exp_half(stream)) return false;
  }
  return true;
}

/// Makes one attempt at algorithm N, without the sign. Returns false if the sample is rejected.
bool try_normal(std::uint32_t& k, LazyUniform& x, KeyStream& stream) {
  k = 0;
  while (bernoulli_exp_half(stream)) ++k;
  if (k > 1 && !all_exp_half(static_cast<std::uint64_t>(k) * (k - 1), stream)) return false;
  x = LazyUniform();
  for (std::uint32_t i = 0; i <= k; ++i) {
    if (!bernoulli_exp_step(k, x, stream)) return false;
  }
  return true;
}

/// Returns k + x rounded to the grid, with a random sign.
std::int64_t signed_on_grid(std::uint64_t k, LazyUniform& x, int grid_bits, KeyStream& stream) {
  VCP_CHECK(grid_bits >= 1 && grid_bits <= kMaxGridBits);
  const auto magnitude = static_cast<std::int64_t>((k << grid_bits) + x.round(grid_bits, stream));
  return (stream.next() & 1) != 0 ? magnitude : -magnitude;
}

}  // namespace

std::int64_t sample_normal(KeyStream& stream, int grid_bits) {
  std::uint32_t k = 0;
  LazyUniform x;
  while (!try_normal(k, x, stream)) {
  }
  return signed_on_grid(k, x, grid_bits, stream);
}

std::int64_t sample_laplace(KeyStream& stream, int grid_bits) {
  LazyUniform x;
  while (!bernoulli_exp(x, stream)) x = LazyUniform();
  std::uint64_t k = 0;
  while (all_exp_half(2, stream)) ++k;
  return signed_on_grid(k, x, grid_bits, stream);
}

}  // namespace vcp::fl
