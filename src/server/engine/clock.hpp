// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <optional>

#include "command_queue.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/time.hpp"

namespace vcp::server {

/// Tracks adjustments of the wall clock, so that timeouts fire neither early nor late.
class ClockFollower {
 public:
  explicit ClockFollower(const Clock& clock)
      : clock_(clock), first_offset_(clock.now() - clock.steady()) {}

  /// Compares the wall clock time `now` with the steady clock. Returns the size of the adjustment
  /// if the wall clock has jumped since the last one that was reported.
  [[nodiscard]] std::optional<Duration> follow(Time now);

  /// Returns how much the wall clock has gained on the steady clock since startup.
  [[nodiscard]] Duration ahead() const { return ahead_; }

  [[nodiscard]] Time to_steady(Time wall) const { return wall - first_offset_ - ahead_; }

 private:
  const Clock& clock_;
  const Duration first_offset_;  ///< wall clock minus steady clock, at startup
  Duration ahead_{0};
  Duration reported_ahead_{0};
};

/// Wakes the command queue at a deadline, so that a cycle runs even if no command arrives.
class WakeTimer {
 public:
  WakeTimer(asio::io_context& io, CommandQueue& queue) : queue_(queue), timer_(io.get_executor()) {}

  /// Wakes the queue after at most `delay`.
  void set(Duration delay);
  void cancel() { timer_.expires_at({}); }

 private:
  using Steady = std::chrono::steady_clock;

  CommandQueue& queue_;
  asio::basic_waitable_timer<Steady, asio::wait_traits<Steady>, Executor> timer_;
};

}  // namespace vcp::server
