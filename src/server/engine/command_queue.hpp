// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

#include "commit_cycle.hpp"
#include "suspend.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// Collects steps from any thread, and passes all that have accumulated to one cycle on the
/// io_context. Two cycles never run concurrently. Thread-safe.
class CommandQueue {
 public:
  using RunCycle = std::move_only_function<void(std::vector<Step>)>;
  using Read = std::move_only_function<void()>;
  using OnStop = std::unique_ptr<std::stop_callback<std::function<void()>>>;

  CommandQueue(asio::io_context& io, std::size_t capacity, RunCycle run_cycle)
      : io_(io), capacity_(capacity), run_cycle_(std::move(run_cycle)) {}

  /// Queues a client's step. If the queue is full, the step fails with `unavailable`.
  void push(Step step);

  /// Queues a step of the server itself, even if the queue is full: no client would retry it.
  void push_internal(Step step);

  /// Queues a command of the server itself, which has a member `run(Transaction&)`. The command is
  /// dropped only if the store has failed, in which case the next start repeats the work.
  template <class Command>
  void send(Command command) {
    push_internal([command = std::move(command)](Result<CommitCycle*> cycle) mutable {
      if (cycle) command.run((*cycle)->transaction);
    });
  }

  /// Sends a command of the server itself when `token` is stopped, unless the result is destroyed
  /// before.
  template <class Command>
  [[nodiscard]] OnStop send_on_stop(const std::stop_token& token, Command command) {
    if (!token.stop_possible()) return nullptr;
    return std::make_unique<OnStop::element_type>(token, [this, command] { send(command); });
  }

  /// Queues a client's step that calls `begin(cycle, resume)`, and suspends the caller until
  /// `resume` is called, which may be many cycles later.
  template <class T, class Begin>
  [[nodiscard]] Async<Result<T>> wait_for(Begin begin) {
    return suspend<Result<T>>([this, begin = std::move(begin)](auto resume) mutable {
      push([begin = std::move(begin),
            resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
        if (!cycle) return resume(std::unexpected(cycle.error()));
        begin(**cycle, std::move(resume));
      });
    });
  }

  /// Queues a function that runs while no cycle does. Only one runs between two cycles, so that any
  /// number of readers delay a command no more than one does.
  void push_read(Read read);

  /// Destroys the queued steps and reads without running them.
  void discard_steps();

  /// Schedules a cycle even if there are no steps.
  void wake();

  [[nodiscard]] std::size_t size() const;

 private:
  void schedule() VCP_REQUIRES(mutex_);
  void run();

  asio::io_context& io_;
  const std::size_t capacity_;
  RunCycle run_cycle_;

  mutable Mutex mutex_;
  std::vector<Step> steps_ VCP_GUARDED_BY(mutex_);
  std::deque<Read> reads_ VCP_GUARDED_BY(mutex_);  // At most one for each request.
  /// Whether a cycle is running or has been posted.
  bool scheduled_ VCP_GUARDED_BY(mutex_) = false;
  bool woken_ VCP_GUARDED_BY(mutex_) = false;
};

}  // namespace vcp::server
