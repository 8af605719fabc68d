// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/signal.hpp"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/assert.hpp>
#include <utility>

namespace vcp {

namespace {

/// Sets a signal when it is destroyed. If an io_context shuts down before a timer has expired, this
/// hands it the waiting coroutine to destroy, which the signal would otherwise keep alive.
struct Alarm {
  explicit Alarm(std::shared_ptr<Signal> to_set) : signal(std::move(to_set)) {}
  Alarm(Alarm&&) noexcept = default;
  Alarm& operator=(Alarm&&) = delete;
  ~Alarm() {
    if (signal) signal->set();
  }

  std::shared_ptr<Signal> signal;
};

}  // namespace

void Signal::set() {
  std::move_only_function<void()> waiter;
  {
    const MutexLock lock(mutex_);
    set_ = true;
    waiter = std::exchange(waiter_, nullptr);
  }
  if (waiter) waiter();
}

void Signal::reset() {
  const MutexLock lock(mutex_);
  set_ = false;
}

Async<void> Signal::wait() {
  auto initiate = [this](auto handler) {
    const auto executor = asio::get_associated_executor(handler);
    std::move_only_function<void()> resume = [executor, kept = std::move(handler)]() mutable {
      asio::post(executor, std::move(kept));
    };
    {
      const MutexLock lock(mutex_);
      if (!set_) {
        waiter_ = std::move(resume);
        return;
      }
    }
    resume();
  };
  return asio::async_initiate<const asio::use_awaitable_t<Executor>, void()>(std::move(initiate),
                                                                             use_async);
}

Async<void> wait_until(std::shared_ptr<Signal> signal, std::chrono::steady_clock::time_point time,
                       std::stop_token stop) {
  using Clock = std::chrono::steady_clock;
  using Timer = asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, Executor>;
  const Executor executor = co_await asio::this_coro::executor;
  Timer timer(executor, time);
  timer.async_wait([alarm = Alarm(signal)](const boost::system::error_code& cancelled) mutable {
    if (cancelled) alarm.signal.reset();
  });
  const std::stop_callback on_stop(std::move(stop), [&signal] { signal->set(); });
  co_await signal->wait();
}

}  // namespace vcp
