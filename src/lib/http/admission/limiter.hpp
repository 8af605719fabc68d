// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <unordered_map>

#include "vcp/base/system/mutex.hpp"

namespace vcp::http {

/// A rate limiter with one token bucket per key: `rate` requests per second, and a burst of the
/// same size. A bucket that is unused for a second is full again and can be forgotten, so buckets
/// are kept in two generations, and the older one is dropped every second. Thread-safe.
class Limiter {
 public:
  /// The maximum number of keys per generation. Further keys share one bucket.
  static constexpr std::size_t kMaxKeys = 65'536;

  struct Verdict {
    bool allowed = true;
    std::uint32_t remaining = 0;       ///< requests still allowed right now
    std::uint32_t retry_after_ms = 0;  ///< time until the next request is allowed; 0 if it is now
  };

  /// `rate` must be at least 1.
  explicit Limiter(std::uint32_t rate) : rate_(rate) {}

  /// Takes one token from the bucket for `key`, if it has one. `now_ms` must never decrease.
  [[nodiscard]] Verdict take(std::uint64_t key, std::int64_t now_ms);

  [[nodiscard]] std::uint32_t rate() const { return rate_; }

 private:
  struct Bucket {
    double level;
    std::int64_t at_ms;
  };
  using Generation = std::unordered_map<std::uint64_t, Bucket>;

  void rotate_generations(std::int64_t now_ms) VCP_REQUIRES(mutex_);
  Bucket& bucket(std::uint64_t key, std::int64_t now_ms) VCP_REQUIRES(mutex_);

  const std::uint32_t rate_;
  Mutex mutex_;
  Generation young_ VCP_GUARDED_BY(mutex_);
  Generation old_ VCP_GUARDED_BY(mutex_);
  std::int64_t rotated_ms_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::http
