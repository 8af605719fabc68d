// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "clock.hpp"
#include "command_queue.hpp"
#include "consumer.hpp"
#include "gate.hpp"
#include "state/services.hpp"
#include "vcp/store/committer.hpp"

namespace vcp::server {

/// Runs the commit cycles. A cycle runs the queued steps against the scheduler, shows the changes
/// to the consumers, and hands the batch to the committer. The next cycle can start while that
/// batch is being written.
class SingleWriter {
 public:
  struct Options {
    std::size_t max_queued_commands;
    bool stepped;  ///< whether the caller runs commits and timers, as a simulation does
    std::function<void(const store::Committer::Sample&)> committed;
  };

  SingleWriter(Services& services, asio::io_context& io, store::Backend& backend,
               std::uint64_t last_commit, const Options& options);

  /// Recovers the state of the scheduler and of the consumers, which every cycle will then call.
  [[nodiscard]] Result<> load(std::span<Consumer* const> consumers);

  /// Resumes interrupted work, and schedules the first cycle.
  void start();

  /// Ends all waits, starting with the next cycle. Thread-safe.
  void close();

  /// Waits for the commits that have begun. No cycle may run afterwards.
  void join() { committer_.reset(); }

  /// Destroys every callback that waits for a cycle, a commit or a consumer, after `join`.
  void discard_waits();

  [[nodiscard]] CommandQueue& queue() { return queue_; }
  [[nodiscard]] DurableGate& gate() { return gate_; }
  [[nodiscard]] store::Committer& committer() { return *committer_; }

  /// Returns the scheduler, which consumers may read while the writer is calling them.
  [[nodiscard]] const scheduler::Scheduler& scheduler() const { return scheduler_; }

  /// Returns the steady clock time at which the next cycle is due even if no command arrives.
  [[nodiscard]] std::optional<Time> wakes_at() const { return wakes_at_; }

 private:
  void run_cycle(std::vector<Step> steps);
  void follow_clock(Transaction& transaction);
  void decide(std::vector<Step>& steps, CommitCycle& cycle);
  void consume_changes(CommitCycle& cycle);
  void commit(store::Batch batch);
  void set_timer();
  void refuse(std::vector<Step>& steps, const Error& failure);
  void roll_back(const Error& failure);

  Services& services_;
  store::Backend& backend_;
  const bool stepped_;
  CommandQueue queue_;
  DurableGate gate_;
  std::atomic<bool> closing_ = false;

  // --- Accessed by one cycle at a time.
  std::span<Consumer* const> consumers_;
  scheduler::Scheduler scheduler_;
  ClockFollower clock_;
  WakeTimer timer_;
  UuidSource ids_;
  std::uint64_t last_commit_;
  bool rolled_back_ = false;
  Time next_sweep_;  ///< on the steady clock
  std::optional<Time> wakes_at_;

  /// Declared last, because its thread uses the queue and the gate.
  std::optional<store::Committer> committer_;
};

}  // namespace vcp::server
