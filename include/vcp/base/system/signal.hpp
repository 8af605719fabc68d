// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>

#include "vcp/base/async.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp {

/// A one-time event that one coroutine can wait for. Any
/// thread can set it; the waiter resumes on its own executor.
class Signal {
 public:
  void set();

  /// Clears the signal so that it can be reused. No coroutine may be waiting on it.
  void reset();

  /// Completes once the signal is set. The object may be destroyed during the wait.
  [[nodiscard]] Async<void> wait();

 private:
  Mutex mutex_;
  bool set_ VCP_GUARDED_BY(mutex_) = false;
  std::move_only_function<void()> waiter_ VCP_GUARDED_BY(mutex_);
};

/// Waits for the signal, and sets it at `time` or on a stop request if it has not been set by then.
[[nodiscard]] Async<void> wait_until(std::shared_ptr<Signal> signal,
                                     std::chrono::steady_clock::time_point time,
                                     std::stop_token stop = {});

}  // namespace vcp
