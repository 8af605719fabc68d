// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/time.hpp"

namespace vcp::scheduler {

/// The time of the current step. Timers use the monotonic clock, so that setting the wall clock
/// makes nothing expire early or late. Records and responses use the wall clock.
class StepClock {
 public:
  void set(Time wall_clock) { now_ = to_monotonic(wall_clock); }
  void set_ahead(Duration ahead) { ahead_ = ahead; }

  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] Time wall_clock() const { return to_wall(now_); }

  [[nodiscard]] Time to_wall(Time monotonic) const { return monotonic + ahead_; }
  [[nodiscard]] Time to_monotonic(Time wall_clock) const { return wall_clock - ahead_; }

 private:
  Time now_;
  Duration ahead_{0};  // The wall clock minus the monotonic clock.
};

}  // namespace vcp::scheduler
