// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <stop_token>
#include <string_view>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/checkpoint.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// Running a command in stretches, each of which may continue on another machine.
/// docs/internals/checkpoints.md describes the state file.
namespace vcp::wasm {

struct Invocation;

/// The most that a state file holds beyond the program's memory, output and written files.
inline constexpr std::uint64_t kMaxStateExtraBytes = std::uint64_t{512} << 20;

/// The state from which a stretch continues. The file need not be trusted. A call whose state does
/// not have this hash, is malformed or belongs to another run ends as `node_error`.
struct StartingState {
  ByteSource file;
  Digest hash;
};

/// A part of a command's run. It needs the pausable variant of the module. A checkpoint is the
/// state at the first pause site whose gas count has reached the next multiple of the interval.
///
/// All other members of the Invocation must be the same for every stretch, except the limits on
/// time, gas and output. `limits.gas` and `Outcome::gas_used` count from the program's beginning,
/// whereas `limits.time` and the log belong to this call alone.
struct Stretch {
  Digest module = {};  ///< the SHA-256 of the module's original binary
  /// A state records the paths and sizes of the input files. A caller who cannot be sure that their
  /// contents stay the same adds a hash of them here. A mesh leaves it zero.
  Digest file_contents = {};
  std::uint64_t interval_gas = 0;          ///< must not be 0
  std::uint64_t until_gas = UINT64_MAX;    ///< the first checkpoint that reaches it ends the call
  std::optional<StartingState> from = {};  ///< without it, the program starts at its beginning
  std::filesystem::path storage = {};      ///< host directory that holds the newest state
  /// Optional callback that is asked, before each checkpoint is stored, whether the state may take
  /// this much disk space in all. If not, the call ends as `paused` at the checkpoint before, or
  /// else as `handed_back`. `from` is never read after its first call.
  std::function<bool(std::uint64_t bytes)> make_room = {};
  /// Ends the call promptly as `paused` at its newest checkpoint, as the time limit does too. If
  /// the call has passed none, it ends as `cancelled`, or as `timeout`.
  std::stop_token hand_over = {};
  /// Makes `hand_over` take one more checkpoint at the next pause site. No work is lost, but no
  /// other machine would choose that point, so this suits only runs that nobody compares.
  bool pauses_at_once = false;
  /// Optional callback that receives each checkpoint as it is passed, on the program's thread.
  std::function<void(const Checkpoint&)> on_checkpoint = {};
};

/// Returns a hash of all that a program can learn from its invocation. A state continues only in a
/// call with the same one.
[[nodiscard]] Digest inputs_hash(const Invocation& invocation);

/// Checks the form of a state file and all its hashes, and returns its checkpoint. Reads the whole
/// file in small parts. Fails with `malformed`, or with the error of the source.
[[nodiscard]] Result<Checkpoint> check_state(const ByteSource& file);

/// Returns a source for a state in memory, which must outlive it.
[[nodiscard]] ByteSource state_in_memory(std::string_view bytes);

/// Returns a source for the state in a file, from `offset` to the end. It stays readable after the
/// file has been removed. Unlike a mapping, it adds nothing to the memory of the process.
[[nodiscard]] Result<ByteSource> open_state(const std::filesystem::path& path,
                                            std::uint64_t offset = 0);

}  // namespace vcp::wasm
