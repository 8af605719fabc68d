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

#include "vcp/wasm/files.hpp"

namespace vcp::wasm {

/// The limits of a call. All are in force before the module's first instruction.
struct CallLimits {
  std::uint64_t gas = 10'000'000'000;  ///< at most 2^62
  std::uint64_t memory_bytes = std::uint64_t{256} << 20;
  std::size_t output_bytes = std::size_t{1} << 20;  ///< output of exactly this size is allowed
  std::size_t log_bytes = std::size_t{64} << 10;    ///< standard error keeps half of it at each end
  std::chrono::milliseconds time{60'000};           ///< wall-clock time
};

/// A directory on this machine that a command can read, with everything in it.
struct Directory {
  std::string name;            ///< as the program sees it, such as "/data"; not empty
  std::filesystem::path path;  ///< on this machine
};

/// A call of a module. Views must outlive the call.
struct Invocation {
  std::string_view function = {};      ///< empty: the ABI's entry point
  std::string_view args = {};          ///< for scalar calls: a JSON array
  std::vector<std::string> argv = {};  ///< for commands, without the program name
  std::vector<std::pair<std::string, std::string>> env = {};  ///< for commands
  std::vector<Directory> directories = {};                    ///< for commands
  std::span<const InputFile> files = {};                      ///< for commands
  std::optional<OutputDirectory> output_directory = {};       ///< for commands
  std::string_view input = {};             ///< standard input, or the bytes for `run`
  std::array<std::uint8_t, 32> seed = {};  ///< determines all of the program's randomness
  std::uint64_t clock_ns = 0;              ///< where the program's clock starts
  CallLimits limits = {};
  std::stop_token stop = {};  ///< cancels the call within about a tenth of a second
  /// Called with the first half of `log_bytes` as the program writes it. May be empty.
  std::function<void(std::string_view)> on_log = {};
};

/// How a call ended.
enum class Status : std::uint8_t {
  ok,
  exit_code,  ///< a command exited with a code other than 0
  trap,
  stack_overflow,  ///< the stack depth at which this happens depends on the machine code
  timeout,
  out_of_gas,
  out_of_memory,  ///< the program failed after it reached its memory limit
  output_too_large,
  module_invalid,
  host_failure,  ///< this machine's fault, not the program's
  cancelled,
};

/// The name in the API, such as "out_of_gas".
[[nodiscard]] std::string_view to_string(Status status);

struct Outcome {
  Status status = Status::ok;
  std::string detail;                        ///< a message for people; empty after success
  std::string output;                        ///< empty unless the status is `ok` or `exit_code`
  std::shared_ptr<const OutputFiles> files;  ///< set if `output` is, with an output directory
  std::string log;                           ///< standard error
  bool log_truncated = false;
  std::size_t log_cut_at = 0;     ///< If truncated, the bytes of `log` before the missing middle.
  std::uint64_t log_omitted = 0;  ///< The size of that middle.
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;  ///< never more than the limit
  std::uint64_t clock_ns = 0;  ///< where the program's clock ended
  std::chrono::microseconds execution_time{0};
};

}  // namespace vcp::wasm
