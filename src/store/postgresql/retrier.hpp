// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <optional>

#include "postgresql/boot_clock.hpp"
#include "postgresql/health.hpp"
#include "postgresql/leadership.hpp"

namespace vcp::store {

/// Decides for how long a leader waits for the database and repeats what failed. With these limits
/// a request is answered within 30 s, and a stop takes less than 15 s. Any thread.
class Retrier {
 public:
  /// A connection that is silent for this long is replaced: a firewall may have dropped it.
  static constexpr BootClock::duration kLongestSilence{5'000};

  /// No attempt begins later than this after the first has failed. Together with the silence, it
  /// outlasts the locks of an abandoned transaction.
  static constexpr BootClock::duration kRetryFor{8'000};

  /// After a stop is announced, work has this long before its waits are cut short. That is before
  /// the server closes its connections, so that the requests still get their 503.
  static constexpr BootClock::duration kStopGrace{5'000};

  Retrier(const BootClock& clock, const Leadership& leadership, Health& health)
      : clock_(clock), leadership_(leadership), health_(health) {}

  /// Calls `attempt` until it succeeds, or there is no point in it, and tells Health. Work that is
  /// known to fail gets one attempt at most. Errors are in words for clients.
  [[nodiscard]] Result<> run(Work work, const std::function<Result<>()>& attempt);

  /// Returns why that work is failing, unless somebody is still retrying it.
  [[nodiscard]] std::optional<Error> given_up(Work work) const;

  /// Returns whether to keep waiting for an answer.
  [[nodiscard]] bool keeps_waiting(std::chrono::steady_clock::duration silence) const;

  void prepare_to_stop();

  /// Returns whether the time after `prepare_to_stop` is up.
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
  const Leadership& leadership_;
  Health& health_;
  std::array<State, kKindsOfWork> states_;
  std::atomic<BootClock::time_point> stop_at_ = BootClock::time_point::max();
};

}  // namespace vcp::store
