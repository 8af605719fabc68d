// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace vcp::http {

/// Limits the time spent waiting for the peer during a request to `limit_ms` for every
/// kProgressBytes transferred. Neither a silent nor a very slow client can hold a connection open.
class TransferTimeout {
 public:
  static constexpr std::size_t kProgressBytes = 1024;

  explicit TransferTimeout(std::int64_t limit_ms) : limit_ms_(limit_ms), left_ms_(limit_ms) {}

  [[nodiscard]] std::int64_t left_ms() const { return left_ms_; }

  /// Records that a wait of `elapsed_ms` transferred `bytes`.
  void waited(std::int64_t elapsed_ms, std::size_t bytes) {
    left_ms_ = std::max<std::int64_t>(left_ms_ - elapsed_ms, 0);
    moved_ += bytes;
    if (moved_ >= kProgressBytes) renew();
  }

  void renew() {
    left_ms_ = limit_ms_;
    moved_ = 0;
  }

 private:
  const std::int64_t limit_ms_;
  std::int64_t left_ms_;
  std::size_t moved_ = 0;
};

}  // namespace vcp::http
