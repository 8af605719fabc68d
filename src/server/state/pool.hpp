// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <stop_token>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "event_loop.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"

namespace vcp::server {

/// A thread pool with a bounded queue, for computation and blocking disk I/O.
class Pool {
 public:
  /// Starts the threads. If `threads` is 0, jobs run only when `step` is called.
  Pool(asio::io_context& io, std::size_t threads, std::size_t max_queued);

  /// Runs `work`, which returns a Result, on the pool, and resumes the caller on the io_context
  /// with it. Fails immediately with `unavailable` if the queue is full.
  ///
  /// `work` is a lambda that captures by reference. It may use whatever the calling coroutine may,
  /// because an Assembly joins its pools before it destroys any coroutine or any part.
  template <class Work>
  [[nodiscard]] Async<std::invoke_result_t<Work&>> run(Work work) {
    static_assert(std::is_trivially_destructible_v<Work>, "capture by reference");
    return queue<std::invoke_result_t<Work&>>(work, load_, max_queued_);
  }

  /// Works like `run`, but is never refused, and does not count towards the limit. It is for the
  /// next step of a request that is under way, where a refusal would cut off a response or waste an
  /// upload. The number of connections bounds such jobs.
  template <class Work>
  [[nodiscard]] Async<std::invoke_result_t<Work&>> carry_on(Work work) {
    static_assert(std::is_trivially_destructible_v<Work>, "capture by reference");
    return queue<std::invoke_result_t<Work&>>(work, carried_on_, SIZE_MAX);
  }

  /// Calls `work` on this thread. Logs an exception, and turns it into the error `internal`.
  template <class Work>
  [[nodiscard]] static std::invoke_result_t<Work&> guarded(Work& work) {
    try {
      return work();
    } catch (const std::exception& thrown) {
      return std::unexpected(caught(thrown));
    }
  }

  /// Queues `work` even if the queue is full. Use this for the server's internal work.
  void post(std::move_only_function<void()> work);

  [[nodiscard]] std::size_t threads() const { return threads_.size(); }

  /// Returns the number of queued and running jobs.
  [[nodiscard]] std::size_t load() const {
    return load_.load(std::memory_order_relaxed) + carried_on_.load(std::memory_order_relaxed);
  }

  /// Runs one job on the calling thread. Returns false if there is none.
  bool step() { return queue_.poll_one() > 0; }

  /// Waits for the running jobs, and starts no more.
  void join() {
    queue_.stop();
    threads_.clear();
  }

  /// Destroys the queued jobs, after `join`.
  void discard_work() { queue_.discard_work(); }

 private:
  template <class Outcome>
  [[nodiscard]] Async<Outcome> queue(std::move_only_function<Outcome()> work,
                                     std::atomic<std::size_t>& count, std::size_t limit);

  [[nodiscard]] static Error caught(const std::exception& thrown);

  asio::io_context& io_;
  std::size_t max_queued_;
  std::atomic<std::size_t> load_ = 0;
  std::atomic<std::size_t> carried_on_ = 0;
  EventLoop queue_;
  asio::executor_work_guard<Executor> open_{queue_.get_executor()};
  std::vector<std::jthread> threads_;
};

template <class Outcome>
Async<Outcome> Pool::queue(std::move_only_function<Outcome()> work, std::atomic<std::size_t>& count,
                           std::size_t limit) {
  using Work = std::move_only_function<Outcome()>;
  const auto start = [this, &count, limit](auto handler, Work job) {
    using Handler = decltype(handler);
    auto resume = [this, &count](Handler resumed, Outcome result) {
      count.fetch_sub(1, std::memory_order_relaxed);
      asio::post(io_, [handler = std::move(resumed), result = std::move(result)]() mutable {
        std::move(handler)(std::move(result));
      });
    };
    if (count.fetch_add(1, std::memory_order_relaxed) >= limit) {
      resume(std::move(handler), fail(Code::unavailable, "the server is busy; try again soon"));
      return;
    }
    asio::post(queue_, [job = std::move(job), handler = std::move(handler),
                        resume = std::move(resume)]() mutable {
      resume(std::move(handler), guarded(job));
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<Executor>, void(Outcome)>(
      start, use_async, std::move(work));
}

/// Thread pools for work that must not block the writer, separated by how long the work takes.
struct Pools {
  Pool quick;
  Pool slow;    ///< for jobs that take seconds, so that short jobs do not wait behind them
  Pool reruns;  ///< for reruns, which may take as long as the task's time limit
  Pool checks;  ///< for the reruns that no task has asked for; see RerunQueue
  Pool backup;  ///< one thread, which lowers its priority
  Pool bucket;  ///< for jobs that wait for a bucket; has no threads without one
  bool has_bucket = false;
  std::stop_source stopping = {};  ///< asks long jobs to end early

  /// Returns the pool for short jobs that store content, or read content that may not be at hand.
  [[nodiscard]] Pool& for_content() { return has_bucket ? bucket : quick; }

  [[nodiscard]] std::array<Pool*, 6> all() {
    return {&quick, &slow, &reruns, &checks, &backup, &bucket};
  }
};

}  // namespace vcp::server
