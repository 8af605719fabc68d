// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <thread>

#include "rewrite/counters.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::wasm {

/// Interrupts calls at their deadlines. Its thread sleeps until the earliest one.
class Watchdog {
 public:
  using Clock = std::chrono::steady_clock;

 private:
  using Deadlines = std::multimap<Clock::time_point, Counters*>;

 public:
  Watchdog();

  /// Keeps one call under watch for its lifetime.
  class Watch {
   public:
    Watch(Watchdog& watchdog, Clock::time_point deadline, Counters& counters);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

   private:
    Watchdog& watchdog_;
    Deadlines::iterator entry_;
  };

 private:
  void loop(const std::stop_token& stop);

  Mutex mutex_;
  std::condition_variable_any changed_;
  Deadlines deadlines_ VCP_GUARDED_BY(mutex_);
  /// It is not moved when a call ends, so that a series of short calls never wakes the thread.
  Clock::time_point next_wake_ VCP_GUARDED_BY(mutex_) = Clock::time_point::max();
  std::jthread thread_;
};

}  // namespace vcp::wasm
