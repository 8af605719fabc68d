// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/run_status.hpp"
#include "vcp/wasm/checkpoints.hpp"
#include "vcp/wasm/files.hpp"

namespace vcp::wasm {

/// The limits of a call. All take effect before the module's first instruction.
struct CallLimits {
  std::uint64_t gas = 10'000'000'000;  ///< at most 2^62
  std::uint64_t memory_bytes = std::uint64_t{256} << 20;
  std::size_t output_bytes = std::size_t{1} << 20;  ///< output of exactly this size is allowed
  std::size_t log_bytes = std::size_t{64} << 10;    ///< a longer log loses its middle
  std::chrono::milliseconds time{60'000};           ///< wall-clock time
};

/// A host directory that a command can read, including everything under it.
struct Directory {
  std::string name;            ///< the path that the program sees, such as "/data"; not empty
  std::filesystem::path path;  ///< the path on the host
};

/// A call to a module. The data that its views refer to must outlive the call.
struct Invocation {
  std::string_view function = {};      ///< if empty, the ABI's entry point
  std::string_view args = {};          ///< for scalar calls: a JSON array
  std::vector<std::string> argv = {};  ///< for commands, without the program name
  std::vector<std::pair<std::string, std::string>> env = {};  ///< for commands
  std::vector<Directory> directories = {};                    ///< for commands
  std::span<const InputFile> files = {};                      ///< for commands
  std::optional<OutputDirectory> output_directory = {};       ///< for commands
  std::optional<ScratchSpace> scratch = {};                   ///< for commands
  std::string_view input = {};             ///< standard input, or the bytes for `run`
  std::array<std::uint8_t, 32> seed = {};  ///< determines all of the program's randomness
  std::uint64_t clock_ns = 0;              ///< initial value of the program's clock
  CallLimits limits = {};
  std::stop_token stop = {};  ///< cancels the call within about a tenth of a second
  /// Optional callback that receives the log as it is written, up to half of `log_bytes`.
  std::function<void(std::string_view)> on_log = {};
  bool dev_null = false;                          ///< for commands: whether /dev/null exists
  std::optional<Stretch> stretch = {};            ///< for commands: run with checkpoints
  std::vector<std::uint32_t> success_codes = {};  ///< the exit codes besides 0 that end with `ok`
  bool running_clock = false;  ///< whether the clock advances with gas, from a start set by `seed`
  /// Whether the outcome has the output and files however the call ends. They may then depend on
  /// the machine, so a node never asks for them.
  bool keeps_partial = false;
};

struct Outcome {
  RunStatus status = RunStatus::ok;
  /// A human-readable message, which is empty on success. After a pause, it is empty or a clause
  /// to append to the message if the whole run is out of time.
  std::string detail;
  std::string output;  ///< empty unless the status is `ok` or `exit_code`, or `keeps_partial`
  /// Set under the same condition, if the call had an output directory.
  std::shared_ptr<const OutputFiles> files;
  std::string log;  ///< standard error
  bool log_truncated = false;
  std::size_t log_cut_at = 0;     ///< if truncated, the offset in `log` at which the middle was cut
  std::uint64_t log_omitted = 0;  ///< number of bytes cut
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;  ///< never more than the limit
  std::uint64_t clock_ns = 0;  ///< final value of the program's clock
  std::chrono::microseconds execution_time{0};
  std::vector<Checkpoint> checkpoints;  ///< those that this call has passed, in order
  /// Set if the status is `paused`: the state file of the last checkpoint. Thread-safe. The state
  /// stays on disk as long as a copy of the source exists.
  std::optional<ByteSource> state;
  std::size_t files_omitted = 0;  ///< with `keeps_partial`: how many are missing from `files`
};

}  // namespace vcp::wasm
