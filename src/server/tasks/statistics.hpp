// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>

#include "engine/consumer.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

struct Statistics {
  scheduler::Counts active;
  EndedCounts ended;
};

/// Counts the ended tasks, and publishes those counts together with the scheduler's.
class TaskStatistics final : public Consumer {
 public:
  TaskStatistics(const Views& views, const scheduler::Scheduler& scheduler)
      : views_(views), scheduler_(scheduler) {}

  /// Returns the statistics as of the last cycle. Thread-safe.
  [[nodiscard]] Statistics read() const;

  /// Returns how many tasks have failed for this reason since the start. Thread-safe.
  [[nodiscard]] std::uint64_t failures(RunStatus reason) const;

  /// Returns the current counts of ended tasks. Only for the writer.
  [[nodiscard]] const EndedCounts& ended() const { return ended_; }

  Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& changes) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void roll_back(RecoveredState& stored) override;

 private:
  void count_failure(const model::Task& task);
  void publish(const scheduler::Counts& active);

  const Views& views_;
  const scheduler::Scheduler& scheduler_;
  EndedCounts ended_;

  mutable Mutex mutex_;
  Statistics published_ VCP_GUARDED_BY(mutex_);
  std::map<RunStatus, std::uint64_t> failures_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
