// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/async_result.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "vcp/base/async.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// Lets any number of coroutines wait, without a thread, for work that another has begun. They
/// wait on a timer, so the io_context owns them and destroys them at its end. Thread-safe.
class Latch {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  /// The latch opens by itself at the deadline.
  explicit Latch(const Executor& executor, Deadline deadline = Deadline::max())
      : timer_(executor, deadline) {}

  /// Ends all waits, also later ones.
  void open() {
    const MutexLock lock(mutex_);
    timer_.expires_at(Deadline());
  }

  [[nodiscard]] static Async<> wait(std::shared_ptr<Latch> latch) {
    // Another thread may resume the caller before this returns, so it must share the latch.
    const auto start = [](auto handler, std::shared_ptr<Latch> shared) {
      const MutexLock lock(shared->mutex_);
      shared->timer_.async_wait(
          [handler = std::move(handler)](const boost::system::error_code&) mutable {
            std::move(handler)();
          });
    };
    return asio::async_initiate<const asio::use_awaitable_t<Executor>, void()>(start, use_async,
                                                                               std::move(latch));
  }

 private:
  Mutex mutex_;
  asio::steady_timer timer_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
