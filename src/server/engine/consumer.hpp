// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "commit_cycle.hpp"

namespace vcp::server {

struct RecoveredState;

/// Follows the changes of each commit on behalf of one feature, and owns the state that this takes.
/// The writer calls each hook on all consumers in the order in which it was given them, and never
/// calls two hooks concurrently.
class Consumer {
 public:
  Consumer() = default;
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;
  virtual ~Consumer() = default;

  /// Rebuilds the consumer's state at startup. It may move the records that only it needs.
  [[nodiscard]] virtual Result<> load(RecoveredState& /*stored*/) { return {}; }

  /// Resumes the work that the last shutdown interrupted. `changes` are those of recovery.
  virtual void start(const scheduler::Changes& /*changes*/) {}

  /// Acts on the time that has passed since the last cycle, before any command can.
  virtual void before_commands(Transaction& /*transaction*/) {}

  /// Handles the changes of a cycle before its batch is committed. The consumer may add to the
  /// batch and to the cycle's callbacks, and may move the changes that only it needs.
  virtual void on_commit(scheduler::Changes& /*changes*/, CommitCycle& /*cycle*/) {}

  /// Starts housekeeping. Called once an hour, before `on_commit`.
  virtual void sweep(Transaction& /*transaction*/) {}

  /// Handles an adjustment of the wall clock.
  virtual void on_clock_set(Transaction& /*transaction*/, Duration /*by*/) {}

  /// Returns the steady clock time at which the consumer needs a cycle even if no command arrives.
  [[nodiscard]] virtual std::optional<Time> next_wake() const { return std::nullopt; }

  /// Ends all current and future waits, because the server is shutting down.
  virtual void close(CommitCycle& /*cycle*/) {}

  /// Resets the state that readers see to `stored`, after a commit has failed.
  virtual void roll_back(RecoveredState& /*stored*/) {}

  /// Fails all waits, after a commit has failed. No further cycle will run.
  virtual void on_failure(const Error& /*failure*/) {}

  /// Destroys all waits without resuming them. No further cycle will run.
  virtual void discard_waits() {}
};

}  // namespace vcp::server
