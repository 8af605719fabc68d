// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "vcp/base/random.hpp"

namespace vcp::fl {

/// The secret key from which noise is generated. Wiped on destruction.
class NoiseKey {
 public:
  static constexpr std::size_t kBytes = 32;

  explicit NoiseKey(Random& random);
  ~NoiseKey();
  NoiseKey(const NoiseKey&) = delete;
  NoiseKey& operator=(const NoiseKey&) = delete;

  [[nodiscard]] const unsigned char* data() const { return bytes_.data(); }

 private:
  std::array<unsigned char, kBytes> bytes_{};
};

/// A stream of uniform random words from ChaCha20 (Bernstein 2008). Streams with different numbers
/// are independent, so the noise for a tile does not depend on which thread computes it. The key
/// must outlive the stream. Not thread-safe.
class KeyStream {
 public:
  KeyStream(const NoiseKey& key, std::uint64_t number) : key_(&key), number_(number) {}
  ~KeyStream();
  KeyStream(const KeyStream&) = delete;
  KeyStream& operator=(const KeyStream&) = delete;

  [[nodiscard]] std::uint32_t next() {
    if (used_ == words_.size()) refill();
    return words_[used_++];
  }

  /// Returns an unbiased random number in [0, bound). `bound` must be at least 1.
  [[nodiscard]] std::uint32_t below(std::uint32_t bound);

 private:
  void refill();

  const NoiseKey* key_;
  std::uint64_t number_;
  std::uint64_t block_ = 0;
  std::array<std::uint32_t, 1024> words_{};
  std::size_t used_ = words_.size();
};

}  // namespace vcp::fl
