// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "vcp/base/async.hpp"

namespace vcp::agent {

/// Wakes one coroutine from any thread. A notice given while nobody waits is kept, and several are
/// one; a wait may also end for no reason, so whoever waits looks again at what it waits for.
class Wakeup {
 public:
  explicit Wakeup(Executor executor);

  void notify();

  /// Until notified, or until the time is up. Of several waiters, the one that came first is woken.
  [[nodiscard]] Async<void> wait(std::chrono::milliseconds at_most);

 private:
  struct Channel;
  std::shared_ptr<Channel> channel_;
};

[[nodiscard]] Async<void> pause_for(Executor executor, std::chrono::milliseconds time);

/// Until the time is up, or at most a second after `over` has come to hold.
[[nodiscard]] Async<void> pause_unless(Executor executor, std::chrono::milliseconds time,
                                       std::function<bool()> over);

}  // namespace vcp::agent
