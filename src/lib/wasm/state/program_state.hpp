// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "call/call.hpp"
#include "kept_state.hpp"
#include "machine/machine.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// The engine's answers that a stretch needs beyond those of Call and Machine.
class StretchEngine {
 public:
  virtual ~StretchEngine() = default;

  [[nodiscard]] virtual std::uint64_t memory_bytes() const = 0;

  /// These access the note that the program has once asked for more memory than it may have.
  [[nodiscard]] virtual bool was_memory_refused() const = 0;
  virtual void note_refused_memory() = 0;

  /// Returns whether nobody wants the call's outcome any more.
  [[nodiscard]] virtual bool is_cancelled() const = 0;
};

/// Converts between a program with its host and the parts of a state.
class ProgramState {
 public:
  /// All arguments must outlive this object.
  ProgramState(Call& call, const Stretch& stretch, Machine& machine, StretchEngine& engine);

  /// Hashes the paused program. Returns nullopt if it has no state here, which every machine finds
  /// alike: it holds an exception, or a part would exceed its limit.
  [[nodiscard]] Result<std::optional<LiveState>> capture(const MayContinue& may_continue);

  /// Gives a program that has just been instantiated an untrusted state, or stops the call.
  void restore(const StartingState& from);

 private:
  [[nodiscard]] Result<> read(const StartingState& from);
  [[nodiscard]] Result<> read_machine(StateFile& file);
  [[nodiscard]] Result<> read_host(StateFile& file);
  [[nodiscard]] Result<> read_memory(StateFile& file);
  void write_pages(std::uint64_t address, std::string_view bytes, bool is_blank);
  [[nodiscard]] Result<> check_time();

  Call& call_;
  Machine& machine_;
  StretchEngine& engine_;
  Digest module_;
  Digest inputs_;
  // The parts of the last capture that exist nowhere else.
  std::string machine_bytes_;
  std::string host_bytes_;
};

}  // namespace vcp::wasm
