// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"

namespace vcp::server {

struct FlOptions {
  std::size_t keep_models = 100;                ///< per job
  std::uint64_t keep_model_bytes = 4ULL << 30;  ///< per job; the newest model is always kept
  std::size_t threads = 2;                      ///< threads used to aggregate a round
};

/// Drives the rounds of learning jobs. It sends a command when a deadline passes, and when the pool
/// has aggregated a round. The next model, the round's record, the consumed updates and the privacy
/// spent are written in one commit, so even after a crash each update counts once and each round
/// closes once.
///
/// While any job has a deadline, it runs a cycle every second, which writes nothing. A longer gap
/// shows that the process was stopped or starved, and the deadlines then move as after a restart.
class FlRounds final : public Consumer {
 public:
  FlRounds(Services& services, CommandQueue& queue, const FlOptions& options)
      : services_(services), queue_(queue), options_(options), ids_(services.random) {}

  [[nodiscard]] const FlOptions& options() const { return options_; }
  [[nodiscard]] FlJobId next_id(Time now) { return ids_.next<FlJobId>(now); }

  /// Tells the consumer that a deadline may have become earlier.
  void watch_deadlines() { is_wake_outdated_ = true; }

  void start_aggregation(const FlJobEntry& entry);

  Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& changes) override;
  void before_commands(Transaction& transaction) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void on_clock_set(Transaction& transaction, Duration by) override;
  [[nodiscard]] std::optional<Time> next_wake() const override { return wakes_at_; }
  void close(CommitCycle& cycle) override;
  void roll_back(RecoveredState& stored) override;

 private:
  Services& services_;
  CommandQueue& queue_;
  const FlOptions options_;
  UuidSource ids_;
  std::optional<Time> wakes_at_;  ///< on the steady clock
  bool is_wake_outdated_ = false;
  std::optional<Time> ticked_at_;  ///< empty while no job has a deadline
  bool is_rewound_ = false;        ///< whether the store that was loaded has gone back in time
};

}  // namespace vcp::server
