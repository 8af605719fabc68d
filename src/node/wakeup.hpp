// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "vcp/base/async.hpp"

namespace vcp::node {

/// Wakes one coroutine from any thread. A notification with no waiter is remembered, and several
/// are coalesced into one. Spurious wakeups are possible, so callers must recheck their condition.
class Wakeup {
 public:
  explicit Wakeup(Executor executor);

  void notify();

  /// Waits for a notification or the timeout. Multiple waiters are woken in FIFO order.
  [[nodiscard]] Async<void> wait(std::chrono::milliseconds at_most);

 private:
  struct Channel;
  std::shared_ptr<Channel> channel_;
};

[[nodiscard]] Async<void> pause_for(Executor executor, std::chrono::milliseconds time);

/// Sleeps for `time`, but returns early if `over` returns true. `over` is polled once a second.
[[nodiscard]] Async<void> pause_unless(Executor executor, std::chrono::milliseconds time,
                                       std::function<bool()> over);

}  // namespace vcp::node
