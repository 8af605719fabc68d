// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "vcp/base/time.hpp"
#include "vcp/node/sensors.hpp"

namespace vcp::node {

/// The thresholds at which the node's circuit breaker trips.
struct BreakerLimits {
  double max_temperature_c = 85;
  std::uint32_t max_consecutive_errors = 25;
};

/// A circuit breaker that protects the machine. It opens, and blocks new work, when the temperature
/// exceeds its limit or after too many consecutive node errors. Once the machine has cooled down,
/// or after a pause following errors, it allows one trial task, and closes if that task succeeds.
/// Failures of the task itself (traps, exit codes) do not count as errors. Times must come from a
/// monotonic clock.
class Breaker {
 public:
  explicit Breaker(BreakerLimits limits) : limits_(limits) {}

  void measured(const std::optional<Reading>& hottest, Time now);
  void succeeded();
  void failed(Time now);

  /// Returns how many of the `wanted` leases the node may request while it holds `unfinished` ones.
  [[nodiscard]] std::uint32_t admits(std::uint32_t wanted, std::uint32_t unfinished,
                                     Time now) const;

  /// Returns why the breaker blocks all work, or an empty string if even a trial may run.
  [[nodiscard]] std::string reason(Time now) const;

 private:
  [[nodiscard]] bool on_trial(Time now) const;

  enum class State : std::uint8_t { closed, hot, failing, trial };

  BreakerLimits limits_;
  State state_ = State::closed;
  std::uint32_t errors_in_a_row_ = 0;
  Time opened_at_;
  Reading too_hot_;  ///< the reading that opened the breaker
};

}  // namespace vcp::node
