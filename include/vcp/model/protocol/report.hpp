// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/checkpoint.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/run_status.hpp"

/// The message with which a node returns the result of a lease.
namespace vcp::protocol {

/// An upper bound on epochs and counts that a double represents exactly.
inline constexpr std::uint64_t kMaxCount = std::uint64_t{1} << 62;

/// The largest integer that a receipt can hold (RFC 8785).
inline constexpr std::uint64_t kMaxClockNs = (std::uint64_t{1} << 53) - 1;

/// The statuses that a node may report. The others are conclusions that only the coordinator draws.
inline constexpr auto kReportedStatuses = std::to_array<std::string_view>(
    {"ok", "exit_code", "trap", "stack_overflow", "timeout", "out_of_gas", "out_of_memory",
     "output_too_large", "module_invalid", "cancelled", "handed_back", "node_error", "paused"});

/// The most checkpoints that one report may list.
inline constexpr std::uint32_t kMaxReportedCheckpoints = 16'384;

/// A file that a program wrote under /out.
struct WrittenFile {
  std::string path = {};  ///< Relative to /out.
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<WrittenFile> auto& r) {
  visit(r.path, {.name = "path", .least = 1, .greatest = 1'024, .required = true});
  visit(r.size, {.name = "size", .greatest = kMaxCount, .required = true});
}

/// Describes the part that was removed from the middle of an overlong log.
struct LogCut {
  std::uint32_t offset = 0;  ///< The number of log bytes before the cut.
  std::uint64_t omitted_bytes = 0;

  friend bool operator==(const LogCut&, const LogCut&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<LogCut> auto& r) {
  visit(r.offset, {.name = "offset",
                   .help = "How many bytes of `log`, in UTF-8, come before the cut.",
                   .greatest = 4 << 20,
                   .required = true});
  visit(r.omitted_bytes, {.name = "omitted_bytes",
                          .help = "How many bytes were omitted at the cut.",
                          .greatest = kMaxCount,
                          .required = true});
}

/// The result of a lease. The request's path may supply task_id and node_id.
struct Report {
  std::string task_id = {};
  Epoch epoch{};
  std::uint32_t rank = 0;
  RunStatus status = RunStatus::node_error;
  bool unfit = false;       ///< The node handed the task back and can never run it.
  std::string detail = {};  ///< A human-readable explanation. Empty if the status is `ok`.
  std::string output = {};
  std::string log = {};  ///< Standard error: at most 64 KiB, taken from its start and end.
  bool log_truncated = false;
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;
  std::chrono::milliseconds execution_time{0};
  std::string proof = {};                      ///< Single-line JSON, or empty.
  std::string public_signals = {};             ///< Single-line JSON, or empty.
  std::optional<std::uint64_t> clock_ns = {};  ///< Set if the lease has `clock_ns`.
  std::vector<WrittenFile> files = {};         ///< Sorted by path.
  /// Sent after the message: the concatenated contents of `files`, or with `paused` the state file.
  ByteSource file_bytes = {};
  std::optional<LogCut> log_cut = {};
  std::vector<Checkpoint> checkpoints = {};      ///< The checkpoints that the stretch passed.
  std::optional<std::uint64_t> state_size = {};  ///< Set with `paused`.

  /// Returns whether `file_bytes` follow the message, which must then be sent on its own.
  [[nodiscard]] bool has_bytes() const { return !files.empty() || state_size.has_value(); }
};

template <class Visitor>
void describe(Visitor& visit, Is<Report> auto& r) {
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.rank, {.name = "rank", .greatest = 1'000});
  visit(r.status, {.name = "status",
                   .help = "`node_error`: the node itself could not run the task. `handed_back`: "
                           "it gives the lease back unfinished. Both, and `timeout`, are retried. "
                           "`paused`: a stretch ended at the last of its `checkpoints`.",
                   .names = kReportedStatuses,
                   .required = true});
  visit(r.unfit, {.name = "unfit",
                  .help = "With `handed_back`: this node can never run the task, and does not get "
                          "it again until it registers again."});
  visit(r.detail, {.name = "detail",
                   .help = "A human-readable explanation. If it is longer than 4096 bytes, the "
                           "middle is removed.",
                   .greatest = 4 << 20});
  visit(r.output, {.name = "output",
                   .help = "At most the task's `output_bytes`. Kept after `ok` and `exit_code`; "
                           "required with `ok`, unless there are `public_signals`.",
                   .text = Text::base64,
                   .empty = Empty::written});
  visit(r.log, {.name = "log",
                .help = "Standard error: at most 64 KiB, taken from its start and end.",
                .greatest = 4 << 20});
  visit(r.log_truncated, {.name = "log_truncated"});
  visit(r.log_cut,
        {.name = "log_cut", .help = "With `log_truncated`: which part of the log was removed."});
  visit(r.exit_code, {.name = "exit_code"});
  visit(r.gas_used, {.name = "gas_used", .greatest = kMaxCount});
  visit(r.execution_time, {.name = "execution_time_ms", .greatest = kMaxCount});
  visit(r.proof, {.name = "proof",
                  .help = "If the lease has `proof`: the proof, in the same format as for POST "
                          "/proofs/verify. At most 16 KiB.",
                  .text = Text::json});
  visit(r.public_signals,
        {.name = "public_signals",
         .help = "Sent with `proof`, except for zkVM programs, where the proof covers the output.",
         .text = Text::json_array});
  visit(r.clock_ns, {.name = "clock_ns",
                     .help = "If the lease has `clock_ns`: the program's clock when it ended.",
                     .greatest = kMaxClockNs});
  visit(r.files, {.name = "files",
                  .help = "The files that the program wrote under `/out`, sorted by path. Only for "
                          "a result with files.",
                  .count = kMaxTaskFiles});
  visit(r.checkpoints, {.name = "checkpoints",
                        .help = "If the lease has `stretch`: the checkpoints that the program "
                                "passed, in order, without the one that it continued from.",
                        .count = kMaxReportedCheckpoints,
                        .schema = "TaskCheckpoint"});
  visit(r.state_size, {.name = "state_size",
                       .help = "With `paused`: the size of the last checkpoint's state file.",
                       .least = 1,
                       .greatest = kMaxCount});
}

/// How the coordinator handled a report.
enum class Settlement : std::uint8_t {
  accepted,  ///< The report was applied, now or earlier.
  stale,     ///< The node no longer holds the lease. No further action is needed.
  refused,   ///< The coordinator rejected the report as invalid.
  deferred,  ///< The report cannot be processed now. Send it again later.
};

/// Classifies the error response to a report. Returns `deferred` if the report is not the cause.
[[nodiscard]] Settlement settlement_of(Code refusal);

}  // namespace vcp::protocol
