// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace vcp {

/// A source of random bytes. Tests and the simulation supply their own implementations.
class Random {
 public:
  virtual ~Random() = default;
  virtual void fill(std::span<std::byte> out) = 0;

  /// Returns 64 uniformly random bits.
  [[nodiscard]] std::uint64_t next();

  /// Returns a uniform integer in [0, bound), without bias. `bound` must be at least 1.
  [[nodiscard]] std::uint64_t below(std::uint64_t bound);

  /// Returns a uniform number in [0, 1), with 53 bits of precision.
  [[nodiscard]] double uniform();
};

/// The system's cryptographic generator. Thread-safe.
class SystemRandom final : public Random {
 public:
  void fill(std::span<std::byte> out) override;
};

/// Reads another source in large blocks, for callers that often need a few bytes. Not thread-safe.
class BufferedRandom final : public Random {
 public:
  explicit BufferedRandom(Random& source) : source_(source) {}
  void fill(std::span<std::byte> out) override;

 private:
  Random& source_;
  std::array<std::byte, 512> buffer_{};
  std::size_t used_ = 512;
};

/// A deterministic generator: ChaCha20 keyed by the seed. For tests and simulations only.
class SeededRandom final : public Random {
 public:
  explicit SeededRandom(std::uint64_t seed) : seed_(seed) {}
  void fill(std::span<std::byte> out) override;

 private:
  std::uint64_t seed_;
  std::uint64_t block_ = 0;
};

}  // namespace vcp
