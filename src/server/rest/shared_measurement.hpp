// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/co_spawn.hpp>
#include <chrono>
#include <exception>
#include <memory>
#include <utility>

#include "state/latch.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp::rest {

/// Up to this many unfinished tasks, a request measures them for itself.
inline constexpr std::uint64_t kMaxTasksMeasuredAfresh = 10'000;

/// A slow measurement that all requests share. It runs only on request, and for at most a tenth of
/// the time however often they ask. Thread-safe.
template <class T>
class SharedMeasurement {
 public:
  using Outcome = Result<std::shared_ptr<const T>>;

  SharedMeasurement(asio::io_context& io, const Clock& clock) : io_(io), clock_(clock) {}

  /// Starts `measure` if a new measurement is due. It may outlive the request.
  void refresh(Async<Outcome> measure) {
    const Time start = clock_.steady();
    {
      const MutexLock lock(mutex_);
      if (running_ || start < due_) return;
      if (start > due_ + kMaxOverdue) last_ = not_ready();
      running_ = std::make_shared<server::Latch>(io_.get_executor(),
                                                 std::chrono::steady_clock::now() + kMaxWait);
    }
    asio::co_spawn(io_, std::move(measure),
                   [this, start](const std::exception_ptr& thrown, Outcome outcome) {
                     if (thrown) outcome = fail(Code::internal, "the tasks could not be counted");
                     finish(start, std::move(outcome));
                   });
  }

  /// Waits briefly for a running measurement, and returns the outcome of the last complete one.
  /// Fails with `unavailable` if there is no recent one.
  [[nodiscard]] Async<Outcome> latest() const {
    if (const auto latch = running()) co_await server::Latch::wait(latch);
    co_return last();
  }

 private:
  static constexpr int kRestPerWork = 9;
  static constexpr std::chrono::seconds kMaxWait{3};  // Prometheus gives up after ten.
  static constexpr std::chrono::minutes kMaxOverdue{5};

  [[nodiscard]] static Outcome not_ready() {
    return fail(Code::unavailable, "the tasks are still being counted; try again soon");
  }

  [[nodiscard]] std::shared_ptr<server::Latch> running() const {
    const MutexLock lock(mutex_);
    return running_;
  }

  [[nodiscard]] Outcome last() const {
    const MutexLock lock(mutex_);
    return last_;
  }

  void finish(Time start, Outcome outcome) {
    const Time now = clock_.steady();
    const MutexLock lock(mutex_);
    last_ = std::move(outcome);
    due_ = now + kRestPerWork * (now - start);
    std::exchange(running_, nullptr)->open();
  }

  asio::io_context& io_;
  const Clock& clock_;
  mutable Mutex mutex_;
  std::shared_ptr<server::Latch> running_ VCP_GUARDED_BY(mutex_);
  Outcome last_ VCP_GUARDED_BY(mutex_) = not_ready();
  Time due_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::rest
