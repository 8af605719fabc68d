// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/run_status.hpp"

/// The messages between a node and its coordinator. Each message lists its fields in a `describe`
/// function, which defines its JSON in the REST API. The node inside vcpd passes the structures
/// directly.
namespace vcp::protocol {

/// An upper bound on epochs and counts that a double represents exactly.
inline constexpr std::uint64_t kMaxCount = std::uint64_t{1} << 62;

/// The largest integer that a receipt can hold (RFC 8785).
inline constexpr std::uint64_t kMaxClockNs = (std::uint64_t{1} << 53) - 1;

/// The resource limits of one run.
struct Limits {
  std::uint64_t gas = 0;
  std::uint32_t memory_mb = 0;
  std::uint64_t output_bytes = 0;
  std::optional<std::uint64_t> files_bytes = {};  ///< Size limit for /out. Unset disables /out.
};

template <class Visitor>
void describe(Visitor& visit, Is<Limits> auto& r) {
  visit(r.gas, {.name = "gas", .required = true});
  visit(r.memory_mb, {.name = "memory_mb", .required = true});
  visit(r.output_bytes, {.name = "output_bytes", .required = true});
  visit(r.files_bytes, {.name = "files_bytes"});
}

/// Lease features that a node can declare support for. Nodes of release 0.1.0 declare none.
inline constexpr std::string_view kFiles = "files";
inline constexpr std::string_view kOutputFiles = "output_files";  ///< Limits::files_bytes
inline constexpr std::string_view kSeed = "seed";
inline constexpr std::string_view kProvedCalls = "proved_calls";  ///< ProofOrder::signals
inline constexpr std::string_view kSegments = "segments";         ///< Lease::clock_ns
inline constexpr std::array kFeatures = {kFiles, kOutputFiles, kSeed, kProvedCalls, kSegments};

/// Specifies the proof that a result requires. The circuit's proving files are optional.
struct ProofOrder {
  std::string circuit_id = {};
  std::vector<std::string> bind = {};            ///< See model::ProofRequirement.
  std::optional<Digest> proving_key = {};        ///< A `.zkey` file from snarkjs.
  std::optional<Digest> witness_generator = {};  ///< A `.wasm` file from circom.
  /// The circuit's input signals as a JSON object. If empty, the task's input holds the signals.
  std::string signals = {};
  /// If set, `signals` omits `length` and `input`. They are derived from the task's input, padded
  /// with zeros to this many bytes.
  std::optional<std::uint32_t> input_bytes = {};
};

/// Returns the complete input signals for a task's `input`. The order must have `signals`.
[[nodiscard]] std::string input_signals(const ProofOrder& order, std::string_view input);

template <class Visitor>
void describe(Visitor& visit, Is<ProofOrder> auto& r) {
  visit(r.circuit_id, {.name = "circuit_id", .empty = Empty::written, .schema = "Digest"});
  visit(r.bind, {.name = "bind", .empty = Empty::written, .schema = "Binding"});
  visit(r.proving_key, {.name = "proving_key"});
  visit(r.witness_generator, {.name = "witness_generator"});
  visit(r.signals, {.name = "signals", .text = Text::json});
  visit(r.input_bytes, {.name = "input_bytes"});
}

/// The federated learning round that a lease trains for. The lease's input is the global model, and
/// its output is the update that is submitted to the round.
struct TrainingOrder {
  std::string job_id = {};
  std::uint64_t round = 0;
  std::string owner = {};  ///< The owner of the module.
};

template <class Visitor>
void describe(Visitor& visit, Is<TrainingOrder> auto& r) {
  visit(r.job_id, {.name = "job_id", .required = true});
  visit(r.round, {.name = "round", .required = true});
  visit(r.owner, {.name = "owner", .required = true, .schema = "Owner"});
}

/// A file in the program's file system, stored as a byte range of one of `Lease::file_contents`.
struct LeasedFile {
  std::string path = {};
  std::uint32_t content = 0;  ///< Index into Lease::file_contents.
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<LeasedFile> auto& r) {
  visit(r.path, {.name = "path", .required = true});
  visit(r.content, {.name = "content", .required = true});
  visit(r.offset, {.name = "offset", .required = true});
  visit(r.size, {.name = "size", .required = true});
}

/// File content in a lease: either inline bytes or the id of a blob.
struct LeasedContent {
  std::optional<Digest> blob_id = {};
  std::string bytes = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LeasedContent> auto& r) {
  visit(r.blob_id, {.name = "blob_id"});
  visit(r.bytes,
        {.name = "bytes", .help = "The content, if there is no `blob_id`.", .text = Text::base64});
}

/// A task, or one rank of it, that is assigned to a node until the deadline.
struct Lease {
  std::string task_id = {};
  Epoch epoch{};
  std::string task_type = "wasm_execution";
  std::string deadline = {};                ///< Only meaningful if the reader's clock is correct.
  std::chrono::milliseconds expires_in{0};  ///< Time left unless renewed. 0 if not sent.
  Digest module_id = {};
  std::string function = {};  ///< The function of a scalar call. Empty for the other ABIs.
  std::string args = {};      ///< A JSON array, exactly as submitted, or empty.
  std::vector<std::string> argv = {};
  std::vector<std::pair<std::string, std::string>> env = {};
  std::string input = {};                 ///< The input, unless `input_blob` is set.
  std::optional<Digest> input_blob = {};  ///< The blob that holds the input.
  Limits limits = {};
  std::chrono::seconds max_execution_time{0};
  std::uint32_t rank = 0;
  std::uint32_t size = 1;
  std::uint64_t memory_mb = 0;           ///< Total memory needed, if above the module's limit.
  std::optional<ProofOrder> proof = {};  ///< If set, the result must include a proof.
  std::optional<TrainingOrder> training = {};
  std::string owner = {};  ///< The task's owner. Coordinators of release 0.1.0 omit it.
  std::vector<LeasedFile> files = {};
  std::vector<LeasedContent> file_contents = {};
  std::optional<std::uint64_t> seed = {};  ///< The random seed. If unset, the task's id is used.
  /// Set only for a segment: the initial value of the program's clock. A segment writes under
  /// /state instead of /out, and may modify the files that it receives there.
  std::optional<std::uint64_t> clock_ns = {};

  /// Returns whether this is a zk_proof task, whose module is the witness generator itself.
  [[nodiscard]] bool proof_only() const { return task_type == "zk_proof"; }

  /// Returns the memory that the lease needs on its node.
  [[nodiscard]] std::uint64_t needed_mb() const;

  /// Returns the digests of all content that must be downloaded before the lease can run.
  [[nodiscard]] std::vector<Digest> contents() const;
};

template <class Visitor>
void describe(Visitor& visit, Is<Lease> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true, .schema = "TaskId"});
  visit(r.epoch, {.name = "epoch", .required = true});
  visit(r.deadline, {.name = "deadline", .empty = Empty::written, .schema = "Time"});
  visit(r.owner, {.name = "owner", .empty = Empty::written, .schema = "Owner"});
  visit(r.expires_in,
        {.name = "expires_in_ms",
         .help = "The time until the deadline, for nodes whose clock differs from the server's."});
  visit(r.task_type, {.name = "task_type", .required = true, .schema = "TaskType"});
  visit(r.module_id, {.name = "module_id", .required = true});
  visit(r.function, {.name = "function", .empty = Empty::null});
  visit(r.args, {.name = "args", .text = Text::json_array, .empty = Empty::written});
  visit(r.argv, {.name = "argv", .empty = Empty::written});
  visit(r.env, {.name = "env", .empty = Empty::written});
  visit(r.input_blob, {.name = "input_blob"});
  visit(r.input, {.name = "input",
                  .text = Text::base64,
                  .empty = Empty::written,
                  .when = !r.input_blob.has_value()});
  visit(r.limits, {.name = "limits", .required = true, .schema = "TaskLimits"});
  visit(r.memory_mb, {.name = "memory_mb",
                      .help = "How much of the node's memory the task needs. Proving and training "
                              "can take more than the module's limit."});
  visit(r.max_execution_time, {.name = "max_execution_time_sec", .required = true});
  visit(r.rank, {.name = "rank", .required = true});
  visit(r.size, {.name = "size", .required = true});
  visit(r.proof, {.name = "proof",
                  .help = "The proof that the result needs, if any.",
                  .empty = Empty::null,
                  .schema = "ProofOrder"});
  visit(r.training, {.name = "fl", .empty = Empty::null, .schema = "TrainingOrder"});
  visit(
      r.files,
      {.name = "files",
       .help = "The program's input files, under `/`. Each consists of `size` bytes at `offset` in "
               "the entry of `file_contents` with index `content`. Omitted if there are none."});
  visit(r.file_contents, {.name = "file_contents"});
  visit(r.seed,
        {.name = "seed",
         .help = "The seed for the program's random numbers. If absent, use the task's id."});
  visit(r.clock_ns, {.name = "clock_ns",
                     .help = "Only for a segment of a run: the initial value of the program's "
                             "clock. The program may write under `/state` instead of `/out`, and "
                             "finds the previous segment's files there."});
}

/// The response to a node's request for work.
struct Leases {
  std::vector<Lease> leases = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Leases> auto& r) {
  visit(r.leases, {.name = "leases", .required = true, .schema = "Lease"});
}

/// The statuses that a node may report. The others are conclusions that only the coordinator draws.
inline constexpr auto kReportedStatuses = std::to_array<std::string_view>(
    {"ok", "exit_code", "trap", "stack_overflow", "timeout", "out_of_gas", "out_of_memory",
     "output_too_large", "module_invalid", "cancelled", "handed_back", "node_error"});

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
  ByteSource file_bytes = {};  ///< The concatenated contents of `files`, sent after the message.
  std::optional<LogCut> log_cut = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Report> auto& r) {
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.rank, {.name = "rank", .greatest = 1'000});
  visit(r.status, {.name = "status",
                   .help = "`node_error`: the node itself could not run the task. `handed_back`: "
                           "it gives the lease back unfinished. Both, and `timeout`, are retried.",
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

/// The measurements that a node reports about its machine. Unavailable values are unset.
struct Telemetry {
  std::optional<double> bandwidth_mbps = {};
  std::optional<double> avg_latency_ms = {};
  std::optional<double> cpu_usage_percent = {};
  std::optional<double> memory_usage_percent = {};
  std::optional<double> temperature_c = {};
  std::optional<double> power_watts = {};
  std::string paused = {};  ///< Why the node is not accepting work, or empty.

  friend bool operator==(const Telemetry&, const Telemetry&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Telemetry> auto& r) {
  visit(r.bandwidth_mbps, {.name = "bandwidth_mbps", .greatest = 1e12});
  visit(r.avg_latency_ms, {.name = "avg_latency_ms", .greatest = 1e12});
  visit(r.cpu_usage_percent, {.name = "cpu_usage_percent", .greatest = 100});
  visit(r.memory_usage_percent, {.name = "memory_usage_percent", .greatest = 100});
  visit(r.temperature_c, {.name = "temperature_c", .greatest = 1e12});
  visit(r.power_watts, {.name = "power_watts", .greatest = 1e12});
  visit(r.paused, {.name = "paused",
                   .help = "Why the node is not accepting work. Omitted unless it is paused.",
                   .greatest = 256});
}

/// A lease that a heartbeat renews.
struct Renewal {
  std::string task_id = {};
  Epoch epoch{};
  std::optional<double> progress = {};  ///< The elapsed fraction of the time limit, from 0 to 1.
  bool preparing = false;  ///< Still downloading or compiling; the time limit has not started.
};

template <class Visitor>
void describe(Visitor& visit, Is<Renewal> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .required = true});
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.progress, {.name = "progress", .greatest = 1});
  visit(r.preparing, {.name = "preparing",
                      .help = "The node is still downloading or compiling what the task needs. The "
                              "time limit has not started yet."});
}

struct Heartbeat {
  Telemetry telemetry = {};
  std::vector<Renewal> leases = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Heartbeat> auto& r) {
  visit(r.telemetry, {.name = "telemetry", .required = true});
  visit(r.leases, {.name = "leases",
                   .help = "The leases that the node holds. Each of them is renewed.",
                   .count = 4'096,
                   .empty = Empty::written});
}

/// Identifies a lease.
struct LeaseRef {
  std::string task_id = {};
  Epoch epoch{};

  friend bool operator==(const LeaseRef&, const LeaseRef&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<LeaseRef> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true});
  visit(r.epoch, {.name = "epoch", .required = true});
}

struct HeartbeatReply {
  double health_score = 0;
  std::string node_status = {};
  bool safe_mode = false;
  std::vector<LeaseRef> cancelled = {};  ///< Leases that the node has lost and should stop.
};

template <class Visitor>
void describe(Visitor& visit, Is<HeartbeatReply> auto& r) {
  visit(r.health_score, {.name = "health_score"});
  visit(r.node_status, {.name = "node_status", .empty = Empty::written, .schema = "NodeStatus"});
  visit(r.safe_mode, {.name = "safe_mode", .empty = Empty::written});
  visit(r.cancelled, {.name = "cancelled",
                      .help = "Leases that the heartbeat named but the node no longer holds. It "
                              "should stop running them.",
                      .empty = Empty::written});
}

/// The next part of what a program writes to standard error.
struct LogPart {
  std::string task_id = {};
  Epoch epoch{};
  std::uint64_t from = 0;
  std::uint64_t size = 0;
  std::string text = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LogPart> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .required = true});
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.from, {.name = "from",
                 .help = "How many bytes the program wrote before this part.",
                 .greatest = kMaxCount,
                 .required = true});
  visit(r.size, {.name = "size",
                 .help = "The size of this part in bytes. The size of `text` differs if the bytes "
                         "are not valid UTF-8.",
                 .greatest = 1 << 20,
                 .required = true});
  visit(r.text, {.name = "text", .greatest = 1 << 20, .required = true});
}

struct LogParts {
  std::vector<LogPart> parts = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LogParts> auto& r) {
  visit(r.parts, {.name = "parts", .count = 1'000, .empty = Empty::written});
}

/// A lease whose log a client is following.
struct FollowedLog {
  std::string task_id = {};
  Epoch epoch{};
  std::uint64_t from = 0;

  friend bool operator==(const FollowedLog&, const FollowedLog&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<FollowedLog> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true});
  visit(r.epoch, {.name = "epoch", .required = true});
  visit(r.from, {.name = "from", .help = "The byte offset to continue from.", .required = true});
}

struct FollowedLogs {
  std::vector<FollowedLog> followed = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<FollowedLogs> auto& r) {
  visit(r.followed, {.name = "followed", .required = true});
}

struct Capabilities {
  double bandwidth_mbps = 0;
  std::uint32_t cpu_cores = 1;
  double memory_gb = 0;  ///< Memory available to tasks.
  bool gpu_available = false;

  friend bool operator==(const Capabilities&, const Capabilities&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Capabilities> auto& r) {
  visit(r.bandwidth_mbps, {.name = "bandwidth_mbps", .greatest = 100'000, .required = true});
  visit(r.cpu_cores, {.name = "cpu_cores", .least = 1, .greatest = 65'536, .required = true});
  visit(r.memory_gb, {.name = "memory_gb",
                      .help = "Memory for tasks, shared by all that run at the same time.",
                      .least = 0.0625,
                      .greatest = 10'000,
                      .required = true});
  visit(r.gpu_available, {.name = "gpu_available", .required = true});
}

/// The owner's thresholds for putting a node into safe mode. Unset values use the defaults.
struct SafetyPolicy {
  std::optional<double> max_temperature_c = {};
  std::optional<double> max_latency_ms = {};
  std::optional<std::uint32_t> max_consecutive_errors = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<SafetyPolicy> auto& r) {
  visit(r.max_temperature_c,
        {.name = "max_temperature_c", .help = "Default: 85.", .greatest = 1'000});
  visit(r.max_latency_ms, {.name = "max_latency_ms", .help = "Default: 5000.", .greatest = 1e9});
  visit(r.max_consecutive_errors, {.name = "max_consecutive_errors",
                                   .help = "Default: 25.",
                                   .least = 1,
                                   .greatest = 1'000'000});
}

/// A node's request to join the mesh.
struct Registration {
  std::string node_id = {};
  std::string region = {};
  std::string node_type = {};
  Capabilities capabilities = {};
  std::uint32_t slots = 1;    ///< How many leases the node may hold.
  std::uint32_t threads = 1;  ///< How many of its leases run concurrently.
  std::map<std::string, std::string> labels = {};
  SafetyPolicy safety_policy = {};
  std::string engine = {};  ///< See wasm::Engine::name.
  std::vector<std::string> features = {};
  bool leaving = false;  ///< The node is shutting down.
};

template <class Visitor>
void describe(Visitor& visit, Is<Registration> auto& r) {
  visit(r.node_id, {.name = "node_id",
                    .help = "Required, except with a node's own token.",
                    .least = 1,
                    .greatest = 64});
  visit(r.region, {.name = "region", .least = 1, .greatest = 32, .required = true});
  visit(r.node_type,
        {.name = "node_type", .least = 1, .greatest = 64, .required = true, .schema = "NodeType"});
  visit(r.capabilities, {.name = "capabilities", .required = true, .schema = "Capabilities"});
  visit(r.slots, {.name = "slots",
                  .help = "How many leases the node may hold. Defaults to its number of cores.",
                  .least = 1,
                  .greatest = 4'096});
  visit(r.threads, {.name = "threads",
                    .help = "How many of its leases run at the same time. At most `slots`, which "
                            "is the default. Waiting leases use no memory.",
                    .least = 1,
                    .greatest = 4'096});
  visit(r.labels,
        {.name = "labels", .greatest = 256, .count = 64, .key = 64, .empty = Empty::written});
  visit(r.safety_policy, {.name = "safety_policy", .schema = "SafetyPolicy"});
  visit(r.engine, {.name = "engine",
                   .help = "The name of the node's sandbox engine. Gas counts are compared only "
                           "between engines with the same name.",
                   .greatest = 512});
  visit(r.features,
        {.name = "features",
         .help = "The lease features that the node supports, such as `files`. Tasks that need "
                 "other features go to other nodes.",
         .greatest = 64,
         .count = 64});
  visit(r.leaving, {.name = "leaving",
                    .help = "The node is shutting down. It is `offline` from now on, until it "
                            "registers again or sends a heartbeat."});
}

}  // namespace vcp::protocol
