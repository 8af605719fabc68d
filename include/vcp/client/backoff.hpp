// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>

#include "vcp/base/random.hpp"

namespace vcp::client {

/// Exponential back-off with jitter. The delay doubles from `first` up to `longest`, and is
/// randomly shortened by up to half so that clients do not all retry at the same time.
class Backoff {
 public:
  using Milliseconds = std::chrono::milliseconds;

  Backoff(Random& random, Milliseconds first, Milliseconds longest)
      : random_(random), first_(first), longest_(longest), next_(first) {}

  /// Returns the next delay, which is at least `retry_after`.
  [[nodiscard]] Milliseconds next(std::optional<std::chrono::seconds> retry_after = {});

  /// Returns to the shortest delay. Call it after a success.
  void reset() { next_ = first_; }

 private:
  Random& random_;
  Milliseconds first_;
  Milliseconds longest_;
  Milliseconds next_;
};

}  // namespace vcp::client
