// SPDX-License-Identifier: Apache-2.0
#include "supervisor.hpp"

#include <pthread.h>

#include <algorithm>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <initializer_list>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/service/systemd.hpp"

namespace vcp::daemon {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::microseconds kStatusInterval = std::chrono::seconds(5);

/// The watchdog timeout while a mesh is loading. It matches the unit's TimeoutStartSec.
constexpr std::chrono::microseconds kBusyWatchdog = std::chrono::minutes(15);

sigset_t block_signals(std::initializer_list<int> numbers) {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : numbers) ::sigaddset(&signals, number);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return signals;
}

sigset_t block_handled_signals() { return block_signals({SIGTERM, SIGINT, SIGHUP}); }

/// Returns the number of the next signal, or -1 after the deadline or an interruption.
int wait_for_signal(const sigset_t& signals, SteadyClock::time_point deadline) {
  const std::chrono::nanoseconds left = std::clamp<std::chrono::nanoseconds>(
      deadline - SteadyClock::now(), std::chrono::seconds(0), std::chrono::hours(1));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(left);
  const timespec timeout{.tv_sec = seconds.count(), .tv_nsec = (left - seconds).count()};
  return ::sigtimedwait(&signals, nullptr, &timeout);
}

/// Escapes the status, because a line break in a name would begin another assignment.
std::string status_assignment(std::string_view status) { return "STATUS=" + plain_text(status); }

void set_watchdog(std::chrono::microseconds timeout) {
  systemd::notify("WATCHDOG_USEC=" + std::to_string(timeout.count()));
}

}  // namespace

void Supervisor::hold_sighup() { block_signals({SIGHUP}); }

Supervisor::Supervisor(std::shared_ptr<http::Certificate> certificate,
                       std::function<void()> review_settings,
                       std::chrono::milliseconds stop_timeout)
    : certificate_(std::move(certificate)),
      review_settings_(std::move(review_settings)),
      stop_timeout_(stop_timeout),
      watchdog_(systemd::watchdog_timeout()) {
  block_handled_signals();
  systemd::notify(status_assignment("opening the store"));
  thread_ = std::jthread([this](const std::stop_token& ended) { watch_signals(ended); });
}

void Supervisor::report_ready(std::string_view status) {
  const MutexLock lock(mutex_);
  if (is_stopping()) return;
  was_ready_ = true;
  is_busy_ = false;
  systemd::notify("READY=1\n" + status_assignment(status));
  if (watchdog_.count() > 0) set_watchdog(watchdog_);
}

void Supervisor::report_busy(std::string_view status) {
  const MutexLock lock(mutex_);
  if (is_stopping()) return;
  is_busy_ = true;
  if (watchdog_.count() > 0) set_watchdog(std::max(watchdog_, kBusyWatchdog));
  systemd::notify(status_assignment(status));
}

void Supervisor::report_alive(std::string_view status) {
  const MutexLock lock(mutex_);
  const bool keeps_status = is_busy_ || is_stopping();
  systemd::notify(keeps_status ? "WATCHDOG=1" : "WATCHDOG=1\n" + status_assignment(status));
}

Async<void> Supervisor::feed_watchdog(std::function<std::string()> status) {
  const auto interval =
      watchdog_.count() > 0 ? std::min(kStatusInterval, watchdog_ / 3) : kStatusInterval;
  const Executor executor = co_await asio::this_coro::executor;
  asio::basic_waitable_timer<SteadyClock, asio::wait_traits<SteadyClock>, Executor> timer(executor);
  while (true) {
    report_alive(status());
    timer.expires_after(interval);
    co_await timer.async_wait(use_async);
  }
}

void Supervisor::watch_signals(const std::stop_token& ended) {
  const sigset_t signals = block_handled_signals();
  const std::stop_callback wake(ended, [self = ::pthread_self()] { ::pthread_kill(self, SIGHUP); });
  SteadyClock::time_point deadline = SteadyClock::time_point::max();
  while (SteadyClock::now() < deadline) {
    const int number = wait_for_signal(signals, deadline);
    if (ended.stop_requested()) return;
    if (number < 0 || is_stopping()) continue;
    if (number == SIGHUP) {
      reload();
    } else {
      deadline = SteadyClock::now() + stop_timeout_;
      begin_stop();
    }
  }
  spdlog::warn(
      "not stopped after {} ms: exiting without waiting any longer for the store or for running "
      "work. Nothing that was acknowledged is lost",
      stop_timeout_.count());
  std::_Exit(0);
}

void Supervisor::reload() {
  review_settings_();  // This comes before the lock, which the event loop needs too.
  const MutexLock lock(mutex_);
  // A reload ends with READY=1, which must not cut the start short. SteadyClock is CLOCK_MONOTONIC.
  const auto now =
      std::chrono::floor<std::chrono::microseconds>(SteadyClock::now().time_since_epoch());
  if (was_ready_) systemd::notify("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(now.count()));
  if (!certificate_) {
    spdlog::info("SIGHUP: there is no certificate to reload");
  } else if (const Result<> reloaded = certificate_->reload(); !reloaded) {
    spdlog::error("keeping the old certificate: {}", reloaded.error().message);
  } else {
    spdlog::info("the certificate was reloaded");
  }
  if (was_ready_) systemd::notify("READY=1");
}

/// Must be called only for a signal: systemd treats STOPPING=1 as final, and kills a process that
/// keeps running.
void Supervisor::begin_stop() {
  const MutexLock lock(mutex_);
  systemd::notify("STOPPING=1\n" + status_assignment("stopping"));
  if (!was_ready_) {
    spdlog::info("stopped while starting");
    std::_Exit(0);
  }
  stop_.request_stop();
}

}  // namespace vcp::daemon
