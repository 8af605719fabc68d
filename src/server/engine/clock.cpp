// SPDX-License-Identifier: Apache-2.0
#include "clock.hpp"

#include <algorithm>

#include "vcp/base/logging.hpp"

namespace vcp::server {

namespace {

/// The wall clock counts as adjusted if it moves at least this much relative to the steady clock.
constexpr Duration kMinClockJump{1'000};

}  // namespace

std::optional<Duration> ClockFollower::follow(Time now) {
  ahead_ = now - clock_.steady() - first_offset_;
  const Duration by = ahead_ - reported_ahead_;
  if (std::chrono::abs(by) < kMinClockJump) return std::nullopt;
  reported_ahead_ = ahead_;
  spdlog::warn("the clock jumped {} by {} s: it was adjusted, or the machine was suspended",
               by > Duration(0) ? "forward" : "back", std::chrono::abs(by).count() / 1'000);
  return by;
}

void WakeTimer::set(Duration delay) {
  const auto now = Steady::now();
  const auto due = now + std::max(delay, Duration{1});
  // Setting the timer costs two system calls, and a cycle that runs too early is harmless.
  if (timer_.expiry() > now && timer_.expiry() <= due + Duration{1}) return;
  timer_.expires_at(due);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) queue_.wake();
  });
}

}  // namespace vcp::server
