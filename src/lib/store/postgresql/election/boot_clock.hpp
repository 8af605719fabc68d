// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <time.h>

#include <chrono>
#include <thread>

namespace vcp::store {

/// A monotonic clock that keeps running while the machine is suspended. Simulations override it.
/// Thread-safe.
class BootClock {
 public:
  using duration = std::chrono::milliseconds;
  using time_point = std::chrono::time_point<BootClock, duration>;

  virtual ~BootClock() = default;

  [[nodiscard]] virtual time_point now() const {
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    return time_point(std::chrono::duration_cast<duration>(std::chrono::seconds(now.tv_sec) +
                                                           std::chrono::nanoseconds(now.tv_nsec)));
  }

  /// Sleeps for up to `time`. May return early.
  virtual void sleep(duration time) const { std::this_thread::sleep_for(time); }
};

}  // namespace vcp::store
