// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <optional>

#include "health.hpp"
#include "postgresql/election/boot_clock.hpp"
#include "postgresql/election/leader_lease.hpp"

namespace vcp::store {

/// The leader's timeout and retry policy for database work. With these limits, a request gets a
/// response within 30 s, and a shutdown takes less than 15 s. Thread-safe.
class Retrier {
 public:
  /// A connection that is silent for this long is replaced: a firewall may have dropped it.
  static constexpr BootClock::duration kSilenceTimeout{5'000};

  /// No retry starts later than this after the first failure. Together with the silence timeout, it
  /// is longer than an abandoned transaction can hold its locks.
  static constexpr BootClock::duration kRetryPeriod{8'000};

  /// The time after a stop is announced at which timeouts are shortened. It expires before the
  /// server closes its connections, so that pending requests still get a 503 response.
  static constexpr BootClock::duration kStopGrace{5'000};

  Retrier(const BootClock& clock, const LeaderLease& lease, Health& health)
      : clock_(clock), lease_(lease), health_(health) {}

  /// Calls `attempt` until it succeeds or retrying is pointless, and reports the outcome to Health.
  /// Work that is already failing gets at most one attempt. Errors are worded for clients.
  [[nodiscard]] Result<> run(Work work, const std::function<Result<>()>& attempt);

  /// Returns the reason why `work` is failing, unless it is still being retried.
  [[nodiscard]] std::optional<Error> given_up(Work work) const;

  /// Returns whether to keep waiting for a response from the database.
  [[nodiscard]] bool keeps_waiting(std::chrono::steady_clock::duration silence) const;

  void prepare_to_stop();

  /// Returns whether the grace period after `prepare_to_stop` has expired.
  [[nodiscard]] bool is_overdue() const { return clock_.now() >= stop_at_.load(); }

  [[nodiscard]] const Health& health() const { return health_; }

 private:
  struct State {
    std::atomic<int> retrying = 0;
    std::atomic<BootClock::time_point> refused_until = BootClock::time_point::min();
  };

  [[nodiscard]] Result<> retry(Work work, const std::function<Result<>()>& attempt, Error error);
  [[nodiscard]] Result<> attempt_once(Work work, const std::function<Result<>()>& attempt);

  const BootClock& clock_;
  const LeaderLease& lease_;
  Health& health_;
  std::array<State, kKindsOfWork> states_;
  std::atomic<BootClock::time_point> stop_at_ = BootClock::time_point::max();
};

}  // namespace vcp::store
