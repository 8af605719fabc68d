// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::cli {

/// The default for `--out-mb` when `--out` is given.
inline constexpr std::uint64_t kDefaultOutMb = 1024;

/// The names and values of the parameters of a task in a set.
using Parameters = std::vector<std::pair<std::string, std::string>>;

/// Describes a task of a set for messages, such as "task 7 (alpha=0.1, file=north.csv)".
[[nodiscard]] std::string describe(const Parameters& parameters, std::uint64_t index);

/// The task options of `vcp submit`. The server chooses defaults for any that are not set.
struct Submission {
  std::string module = {};   ///< a file, a name or an id
  std::string circuit = {};  ///< a circuit id: prove the input instead of running a module
  std::string input = {};    ///< a file, "-" for standard input, "" if not given
  std::string inputs = {};   ///< JSON
  std::string function = {};
  std::string args = {};  ///< JSON
  std::vector<std::string> argv = {};
  std::vector<std::string> env = {};  ///< K=V
  std::string verify = {};
  std::string proved_under = {};  ///< a circuit id: prove the call with this circuit
  bool keeps_private = false;     ///< require that circuit to keep arguments private
  std::string salt = {};          ///< in decimal; if empty, the server picks one
  std::optional<std::uint64_t> gas = {};
  std::optional<std::uint32_t> memory_mb = {};
  std::optional<std::uint64_t> output_bytes = {};
  std::optional<std::uint32_t> max_time_sec = {};
  std::uint32_t default_time_sec = 60;  ///< with checkpoints, the server's default applies instead
  std::uint32_t nodes = 1;
  bool gpu = false;
  std::vector<std::string> regions = {};
  std::string node_type = {};
  std::vector<std::string> labels = {};  ///< K=V
  std::optional<double> min_health = {};
  std::optional<double> min_bandwidth_mbps = {};
  std::optional<double> max_latency_ms = {};
  std::optional<double> min_memory_gb = {};
  std::string strategy = {};
  std::optional<std::uint32_t> priority = {};
  std::optional<std::uint32_t> max_retries = {};
  std::string name = {};
  std::vector<std::string> tags = {};   ///< K=V
  std::vector<std::string> after = {};  ///< ids of tasks and sets
  std::string after_failure = {};
  std::optional<std::uint64_t> seed = {};
  bool reuse = false;
  std::optional<std::uint32_t> segments = {};
  bool keep_state = false;
  bool checkpoints = false;
  std::optional<std::uint64_t> checkpoint_gas = {};
  std::vector<std::string> files = {};       ///< see map_files
  std::vector<std::string> files_from = {};  ///< [NAME=]TASK/PATH, or NAME=ID
  std::optional<std::uint64_t> out_mb = {};  ///< the size limit of /out; nullopt disables /out
  std::optional<std::uint64_t> scratch_mb = {};
  bool dev_null = false;
  std::vector<std::uint32_t> success_codes = {};
  bool running_clock = false;

  // Only for tasks in a set.
  std::string set_id = {};
  std::optional<std::uint64_t> set_index = {};
  Parameters parameters = {};

  [[nodiscard]] bool has_checkpoints() const { return checkpoints || checkpoint_gas.has_value(); }
};

void declare(CLI::App& app, Submission& submission);

/// Declares the options that `vcp submit` and `vcp sets submit` share.
void declare_options(CLI::App& app, Submission& submission);

/// Declares `--scratch-mb` and `--dev-null`.
void declare_scratch(CLI::App& app, std::optional<std::uint64_t>& scratch_mb, bool& dev_null);

/// Declares `--success-codes` and `--running-clock`.
void declare_codes_and_clock(CLI::App& app, std::vector<std::uint32_t>& success_codes,
                             bool& running_clock);

/// Validates the options that CLI11 cannot. Fails with `invalid`, naming the flag.
[[nodiscard]] Result<> check(const Submission& submission);

/// Refuses limits that only a task with checkpoints may have, before anything is uploaded. `option`
/// is how the user asks for checkpoints.
[[nodiscard]] Result<> check_length(const Submission& submission,
                                    std::string_view option = "--checkpoints");

/// A task's input in a submission: either inline bytes or a blob.
struct Input {
  std::optional<std::string> bytes = {};
  std::string blob_id = {};  ///< replaces `bytes` unless it is empty
};

/// One of a task's files in a submission: either inline bytes or a blob.
struct SentFile {
  std::string_view path;
  std::string_view bytes = {};
  std::string blob_id = {};  ///< replaces `bytes` unless it is empty
};

/// Follows the id of a run's first segment to name that segment, and not the whole run.
inline constexpr std::string_view kSegmentSuffix = "@segment";

/// Files that another task writes.
struct FilesFrom {
  std::string path;  ///< where the program finds them
  std::string from;
  std::string from_path;  ///< the path of one file, or empty for all files
};

/// Splits `[NAME=]ID/PATH` or `NAME=ID`.
[[nodiscard]] std::optional<FilesFrom> split_files_from(const std::string& text);

/// Returns the body for POST /tasks. `submission` must have passed check(). `module_id` is empty
/// for a circuit.
[[nodiscard]] std::string submission_body(const Submission& submission,
                                          const std::string& module_id, const Input& input,
                                          std::span<const SentFile> files = {});

}  // namespace vcp::cli
