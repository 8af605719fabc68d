// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>
#include <utility>

#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/http/principal.hpp"

namespace vcp::http {

/// Limits long-running requests so that no client can occupy all connections. An owner may use half
/// of the connections, and a node kMaxPerNode. Administrators are exempt. Thread-safe.
class OpenRequests {
 public:
  static constexpr std::size_t kMaxPerNode = 64;

  /// Counts as one open request until it is destroyed.
  class Slot {
   public:
    Slot(OpenRequests* of, std::string who) : of_(of), who_(std::move(who)) {}
    Slot(Slot&& other) noexcept
        : of_(std::exchange(other.of_, nullptr)), who_(std::move(other.who_)) {}
    Slot& operator=(Slot&&) = delete;
    ~Slot() {
      if (of_ != nullptr) of_->leave(who_);
    }

   private:
    OpenRequests* of_;
    std::string who_;
  };

  explicit OpenRequests(std::size_t max_connections);

  /// Acquires a slot for `principal`. Fails with `rate_limited` if its limit has been reached.
  [[nodiscard]] Result<Slot> enter(const Principal& principal);

 private:
  void leave(const std::string& who);

  const std::size_t max_per_owner_;
  Mutex mutex_;
  std::unordered_map<std::string, std::size_t> open_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::http
