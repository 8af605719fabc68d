// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "commit_cycle.hpp"

namespace vcp::server {

/// Collects steps from any thread, and passes all that have accumulated to one cycle on the
/// io_context. Two cycles never run concurrently. Thread-safe.
class CommandQueue {
 public:
  using RunCycle = std::move_only_function<void(std::vector<Step>)>;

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

  /// Schedules a cycle even if there are no steps.
  void wake();

  [[nodiscard]] std::size_t size() const;

 private:
  void schedule();
  void run();

  asio::io_context& io_;
  const std::size_t capacity_;
  RunCycle run_cycle_;

  mutable std::mutex mutex_;
  std::vector<Step> steps_;
  bool scheduled_ = false;  ///< whether a cycle is running or has been posted
  bool woken_ = false;
};

}  // namespace vcp::server
