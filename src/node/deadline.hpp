// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <thread>

namespace vcp::node {

/// A time limit for work that consists of several steps. Its token requests a stop when the time is
/// up, or as soon as `stop` does.
class Deadline {
 public:
  using Clock = std::chrono::steady_clock;

  /// Throws std::system_error if the timer thread cannot be started.
  Deadline(Clock::time_point end, const std::stop_token& stop);
  ~Deadline();
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;

  [[nodiscard]] std::stop_token token() const { return source_.get_token(); }
  [[nodiscard]] bool has_passed() const { return Clock::now() >= end_; }

 private:
  const Clock::time_point end_;
  std::stop_source source_;
  std::stop_callback<std::function<void()>> pass_on_;
  std::jthread timer_;
};

}  // namespace vcp::node
