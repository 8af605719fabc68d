// SPDX-License-Identifier: Apache-2.0
#include "watchdog.hpp"

namespace vcp::wasm {

Watchdog::Watchdog() : thread_([this](const std::stop_token& stop) { loop(stop); }) {}

void Watchdog::loop(const std::stop_token& stop) {
  MutexLock lock(mutex_);
  while (!stop.stop_requested()) {
    const auto first_in_future = deadlines_.upper_bound(Clock::now());
    for (auto due = deadlines_.begin(); due != first_in_future; ++due) due->second->interrupt();
    const Clock::time_point wake =
        first_in_future == deadlines_.end() ? Clock::time_point::max() : first_in_future->first;
    next_wake_ = wake;
    changed_.wait_until(lock, stop, wake, [&]() VCP_REQUIRES(mutex_) { return next_wake_ < wake; });
  }
}

Watchdog::Watch::Watch(Watchdog& watchdog, Clock::time_point deadline, Counters& counters)
    : watchdog_(watchdog) {
  const MutexLock lock(watchdog_.mutex_);
  entry_ = watchdog_.deadlines_.emplace(deadline, &counters);
  if (deadline >= watchdog_.next_wake_) return;
  watchdog_.next_wake_ = deadline;
  watchdog_.changed_.notify_one();
}

Watchdog::Watch::~Watch() {
  const MutexLock lock(watchdog_.mutex_);
  watchdog_.deadlines_.erase(entry_);
}

}  // namespace vcp::wasm
