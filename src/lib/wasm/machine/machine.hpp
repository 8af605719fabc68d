// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "call/call.hpp"
#include "machine_engine.hpp"
#include "machine_state.hpp"
#include "site_catalog.hpp"
#include "slots.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// Runs the pausable variant of a WASI command on any engine: its start function, and then
/// `_start`. Not thread-safe, apart from `pause_soon`.
///
/// To pause, each active function hands its live values to the machine and returns. The machine
/// continues the innermost frame first, and its caller when it has returned, so no call is made
/// twice.
class Machine {
 public:
  /// All arguments must outlive the machine.
  Machine(Call& call, const PausePlan& plan, MachineEngine& engine);

  /// Creates the instance, with its initial memory, and charges for that. It must come first, also
  /// before `restore`. Returns false if it has stopped the call.
  [[nodiscard]] bool instantiate();

  /// Runs to the first pause site at which the gas count has reached `until_gas`, and is above the
  /// present one. Returns false if the program has returned or the call is stopped instead.
  [[nodiscard]] bool run(std::uint64_t until_gas);

  /// Makes the present or the next `run` pause at whichever site comes next. Any thread may call
  /// this.
  void pause_soon();

  /// Returns the state of a paused program apart from its memory: the gas count, frames, globals,
  /// changed tables and dropped segments. The bytes are the same on every engine, whatever pauses
  /// came before. So is a result of nullopt, which means that the program holds an exception or
  /// that the state exceeds kMaxMachineStateBytes. The program can run on in either case.
  [[nodiscard]] std::optional<std::string> save();

  /// Gives a new instance a state from `save`, including its gas count. The bytes need not be
  /// trusted. Fails with `invalid` if they do not fit the module or the gas limit, and with
  /// `unavailable` if the call has been stopped.
  [[nodiscard]] Result<> restore(std::string_view bytes);

  /// Enlarges the program's memory to `pages`. Returns false if it is larger already or cannot
  /// grow that far, in which case the call may have been stopped.
  [[nodiscard]] bool grow_memory(std::uint32_t pages);

 private:
  bool step();
  bool enter(std::uint32_t link, std::uint32_t function);
  bool resume(const Frame& frame);
  bool end_phase();
  void take_frame(std::uint32_t offset);
  void count_frame(const FrameShape& shape);
  void keep_unwound_frames();

  Call& call_;
  const PausePlan& plan_;
  MachineEngine& engine_;
  SiteCatalog sites_;
  Slots slots_;

  Phase phase_;
  bool has_entered_phase_ = false;
  std::vector<Frame> frames_;        ///< outermost first
  std::vector<Frame> unwound_;       ///< those of the pause in progress, innermost first
  std::size_t frame_words_ = 0;      ///< the values of both
  std::size_t catching_frames_ = 0;  ///< those of both that have handlers
  std::uint64_t paused_gas_ = 0;
  Words results_;  ///< of the frame that has just returned
  bool has_thrown_ = false;
  std::atomic<bool> pauses_soon_ = false;
};

}  // namespace vcp::wasm
