// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/scheduler/demand.hpp"

namespace vcp::server {

struct Statistics {
  scheduler::Counts active;
  EndedCounts ended;
};

/// Counts the ended tasks, and publishes those counts together with the scheduler's.
class TaskStatistics final : public Consumer {
 public:
  TaskStatistics(const Views& views, const scheduler::Scheduler& scheduler, CommandQueue& queue,
                 asio::io_context& io)
      : views_(views), scheduler_(scheduler), queue_(queue), io_(io) {}

  /// Returns the statistics as of the last cycle. Thread-safe.
  [[nodiscard]] Statistics read() const;

  /// Has the writer measure the demand. Unlike a command, this does not wait for the disk, so that
  /// metrics are served while it stalls. Thread-safe.
  [[nodiscard]] Async<Result<scheduler::Demand>> demand(const scheduler::PoolOffer& pool) const;

  /// Returns the current counts of ended tasks. Only for the writer.
  [[nodiscard]] const EndedCounts& ended() const { return ended_; }

  Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& changes) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void roll_back(RecoveredState& stored) override;

 private:
  void publish(const scheduler::Counts& active);

  const Views& views_;
  const scheduler::Scheduler& scheduler_;
  CommandQueue& queue_;
  asio::io_context& io_;
  EndedCounts ended_;

  mutable Mutex mutex_;
  Statistics published_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
