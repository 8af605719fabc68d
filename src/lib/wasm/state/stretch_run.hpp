// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "program_state.hpp"

namespace vcp::wasm {

/// Runs one stretch of a command on any engine. To hand over, the engine stops the call as
/// `paused`. Not thread-safe, apart from `pause_at_once`.
class StretchRun {
 public:
  /// All arguments must outlive the run, and the stretch must have passed check_preconditions.
  StretchRun(Call& call, const Stretch& stretch, Machine& machine, StretchEngine& engine);

  /// Opens the tree, starts or restores the program, and runs it until the stretch ends.
  void run();

  /// Ends the stretch with one more checkpoint, at the next pause site. Any thread may call this.
  void pause_at_once();

  /// Adds the checkpoints to the result of Call::finish. If the call was interrupted, turns the
  /// outcome back to the newest of them.
  [[nodiscard]] Outcome conclude(Outcome outcome);

 private:
  [[nodiscard]] std::uint64_t next_pause() const;
  [[nodiscard]] Result<> take_checkpoint();
  [[nodiscard]] bool ends_at_checkpoint(std::optional<RunStatus> status) const;

  Call& call_;
  const Stretch& stretch_;
  Machine& machine_;
  StretchEngine& engine_;
  ProgramState program_;
  std::atomic<bool> pauses_at_once_ = false;
  std::vector<Checkpoint> checkpoints_;
  // These three belong to the newest checkpoint.
  std::optional<KeptState> kept_;
  LogBuffer log_;
  std::uint64_t clock_ns_ = 0;
};

}  // namespace vcp::wasm
