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

/// What a node and its coordinator tell one another, each member with its description
/// (vcp/base/description.hpp). The JSON of the REST API follows from it; the node inside vcpd
/// passes the values themselves.
namespace vcp::protocol {

/// More than any epoch or count has, and exact as a double.
inline constexpr std::uint64_t kMaxCount = std::uint64_t{1} << 62;

/// Receipts have no greater numbers (RFC 8785).
inline constexpr std::uint64_t kMaxClockNs = (std::uint64_t{1} << 53) - 1;

/// What one run may use.
struct Limits {
  std::uint64_t gas = 0;
  std::uint32_t memory_mb = 0;
  std::uint64_t output_bytes = 0;
  std::optional<std::uint64_t> files_bytes = {};  ///< below /out; none: the program has no /out
};

template <class Visitor>
void describe(Visitor& visit, Is<Limits> auto& r) {
  visit(r.gas, {.name = "gas", .required = true});
  visit(r.memory_mb, {.name = "memory_mb", .required = true});
  visit(r.output_bytes, {.name = "output_bytes", .required = true});
  visit(r.files_bytes, {.name = "files_bytes"});
}

/// What nodes say that they support in leases; release 0.1.0 says nothing.
inline constexpr std::string_view kFiles = "files";
inline constexpr std::string_view kOutputFiles = "output_files";  ///< Limits::files_bytes
inline constexpr std::string_view kSeed = "seed";
inline constexpr std::string_view kProvedCalls = "proved_calls";  ///< ProofOrder::signals
inline constexpr std::string_view kSegments = "segments";         ///< Lease::clock_ns
inline constexpr std::array kFeatures = {kFiles, kOutputFiles, kSeed, kProvedCalls, kSegments};

/// What a result is to be proved with: files of its circuit, which a lease need not name.
struct ProofOrder {
  std::string circuit_id = {};
  std::vector<std::string> bind = {};            ///< see mesh::ProofDemand
  std::optional<Digest> proving_key = {};        ///< snarkjs' `.zkey`
  std::optional<Digest> witness_generator = {};  ///< circom's `.wasm`
  /// A JSON object of the circuit's input signals; empty if the task's input is that.
  std::string signals = {};
  /// With `signals`: they lack `length` and `input`, which are the task's input and zeros up to so
  /// many bytes.
  std::optional<std::uint32_t> input_bytes = {};
};

/// All input signals of an order that has `signals`, for a task with that input.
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

/// The round of a federated learning job that the node trains for: its input is the global model,
/// its output the update, which goes to the round.
struct TrainingOrder {
  std::string job_id = {};
  std::uint64_t round = 0;
  std::string owner = {};  ///< whose module it is
};

template <class Visitor>
void describe(Visitor& visit, Is<TrainingOrder> auto& r) {
  visit(r.job_id, {.name = "job_id", .required = true});
  visit(r.round, {.name = "round", .required = true});
  visit(r.owner, {.name = "owner", .required = true, .schema = "Owner"});
}

/// A file that the program finds below `/`: a part of one of the lease's `file_contents`.
struct LeasedFile {
  std::string path = {};
  std::uint32_t content = 0;  ///< its position there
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

/// Bytes that come with a lease, or the blob that has them.
struct LeasedContent {
  std::optional<Digest> blob_id = {};
  std::string bytes = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<LeasedContent> auto& r) {
  visit(r.blob_id, {.name = "blob_id"});
  visit(r.bytes,
        {.name = "bytes", .help = "Without a `blob_id`: the content.", .text = Text::base64});
}

/// A task, or one rank of it, that is this node's until the deadline.
struct Lease {
  std::string task_id = {};
  Epoch epoch{};
  std::string task_type = "wasm_execution";
  std::string deadline = {};           ///< for people, and programs whose clock is right
  std::chrono::milliseconds lasts{0};  ///< unless it is renewed; 0: not told
  Digest module_id = {};
  std::string function = {};  ///< of a scalar call; empty for the other ABIs
  std::string args = {};      ///< a JSON array, exactly as submitted; empty if none
  std::vector<std::string> argv = {};
  std::vector<std::pair<std::string, std::string>> env = {};
  std::string input = {};                 ///< the bytes, unless they come as a blob
  std::optional<Digest> input_blob = {};  ///< where they are instead
  Limits limits = {};
  std::chrono::seconds max_execution_time{0};
  std::uint32_t rank = 0;
  std::uint32_t size = 1;
  std::uint64_t memory_mb = 0;           ///< that all of it takes, if more than its limit
  std::optional<ProofOrder> proof = {};  ///< the result counts only with a proof
  std::optional<TrainingOrder> training = {};
  std::string owner = {};  ///< whose task it is; empty if the coordinator is 0.1.0
  std::vector<LeasedFile> files = {};
  std::vector<LeasedContent> file_contents = {};
  std::optional<std::uint64_t> seed = {};  ///< of the program's random numbers; none: the task's id
  /// Only for a segment of a run: where the program's clock starts. It writes below /state instead
  /// of /out, and can change the files that it is given there.
  std::optional<std::uint64_t> clock_ns = {};

  /// Of a zk_proof task: the module is the witness generator itself.
  [[nodiscard]] bool proof_only() const { return task_type == "zk_proof"; }

  /// What it takes of the node's memory.
  [[nodiscard]] std::uint64_t needed_mb() const;

  /// All that has to be fetched before it can run.
  [[nodiscard]] std::vector<Digest> contents() const;
};

template <class Visitor>
void describe(Visitor& visit, Is<Lease> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true, .schema = "TaskId"});
  visit(r.epoch, {.name = "epoch", .required = true});
  visit(r.deadline, {.name = "deadline", .empty = Empty::written, .schema = "Time"});
  visit(r.owner, {.name = "owner", .empty = Empty::written, .schema = "Owner"});
  visit(r.lasts,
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
  visit(r.files,
        {.name = "files",
         .help =
             "Files that the program finds below `/`. Each has `size` bytes, from `offset` of the "
             "content at position `content` in `file_contents`. Left out if there are none."});
  visit(r.file_contents, {.name = "file_contents"});
  visit(r.seed, {.name = "seed",
                 .help = "What the program's random numbers follow from. Without it, use the "
                         "task's id."});
  visit(r.clock_ns, {.name = "clock_ns",
                     .help = "Only for a segment of a run: where the program's clock starts. The "
                             "program may write below `/state` instead of `/out`, and finds the "
                             "files there that it left."});
}

/// What a node that asks for work is given.
struct Leases {
  std::vector<Lease> leases = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Leases> auto& r) {
  visit(r.leases, {.name = "leases", .required = true, .schema = "Lease"});
}

/// How a lease ended. All but the last three are about the task; those are about this node.
enum class Status : std::uint8_t {
  ok,
  exit_code,         ///< a WASI program ended with another code than 0; its output counts
  trap,              ///< the program did what WebAssembly forbids
  stack_overflow,    ///< depends on the generated code, so a reason of its own
  timeout,           ///< max_execution_time passed
  out_of_gas,        ///< limits.gas was not enough
  out_of_memory,     ///< limits.memory_mb was not enough
  output_too_large,  ///< limits.output_bytes was not enough
  module_invalid,    ///< the module cannot run here, `detail` says why
  cancelled,         ///< stopped because the coordinator said so
  handed_back,       ///< not run to its end by this node's choice: place it again, no retry counted
  node_error,        ///< this node could not run it
};

[[nodiscard]] std::span<const std::string_view> names_of(Status);

/// The name on the wire, such as "out_of_gas".
[[nodiscard]] std::string_view to_string(Status status);

/// A file that a program left below /out.
struct WrittenFile {
  std::string path = {};  ///< there
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<WrittenFile> auto& r) {
  visit(r.path, {.name = "path", .least = 1, .greatest = 1'024, .required = true});
  visit(r.size, {.name = "size", .greatest = kMaxCount, .required = true});
}

/// Where the middle of a log that was too long is missing.
struct LogCut {
  std::uint32_t offset = 0;  ///< bytes of the log that come before the cut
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
                          .help = "How many bytes are missing there.",
                          .greatest = kMaxCount,
                          .required = true});
}

/// The result of a lease. Whose it is, task_id and node_id, may stand in the path instead.
struct Report {
  std::string task_id = {};
  Epoch epoch{};
  std::uint32_t rank = 0;
  Status status = Status::node_error;
  bool unfit = false;       ///< handed back, and this node can never run it
  std::string detail = {};  ///< a sentence; empty if ok
  std::string output = {};
  std::string log = {};  ///< standard error: at most 64 KiB, from its start and its end
  bool log_truncated = false;
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;
  std::chrono::milliseconds execution_time{0};
  std::string proof = {};                      ///< JSON on one line; empty if there is none
  std::string public_signals = {};             ///< likewise
  std::optional<std::uint64_t> clock_ns = {};  ///< if the lease has one
  std::vector<WrittenFile> files = {};         ///< in the order of their paths
  ByteSource file_bytes = {};  ///< theirs, one after another: not in the message, but behind it
  std::optional<LogCut> log_cut = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Report> auto& r) {
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.rank, {.name = "rank", .greatest = 1'000});
  visit(r.status, {.name = "status",
                   .help = "`node_error`: the node itself could not run the task. `handed_back`: "
                           "it gives the lease back unfinished. Both, and `timeout`, are retried.",
                   .required = true});
  visit(r.unfit, {.name = "unfit",
                  .help = "With `handed_back`: this node can never run the task, and does not get "
                          "it again until it registers again."});
  visit(r.detail, {.name = "detail",
                   .help = "A sentence for people; above 4096 bytes it loses its middle.",
                   .greatest = 4 << 20});
  visit(r.output, {.name = "output",
                   .help = "At most the task's `output_bytes`. Kept after `ok` and `exit_code`; "
                           "required with `ok`, unless there are `public_signals`.",
                   .text = Text::base64,
                   .empty = Empty::written});
  visit(r.log, {.name = "log",
                .help = "Standard error: at most 64 KiB, from its start and its end.",
                .greatest = 4 << 20});
  visit(r.log_truncated, {.name = "log_truncated"});
  visit(r.log_cut,
        {.name = "log_cut", .help = "With `log_truncated`: where the middle is missing."});
  visit(r.exit_code, {.name = "exit_code"});
  visit(r.gas_used, {.name = "gas_used", .greatest = kMaxCount});
  visit(r.execution_time, {.name = "execution_time_ms", .greatest = kMaxCount});
  visit(r.proof, {.name = "proof",
                  .help = "If the lease has `proof`: as for POST /proofs/verify. At most 16 KiB.",
                  .text = Text::json});
  visit(r.public_signals,
        {.name = "public_signals",
         .help = "With `proof`, except for programs of a zkVM, whose output is what is proved.",
         .text = Text::json_array});
  visit(r.clock_ns, {.name = "clock_ns",
                     .help = "If the lease has `clock_ns`: the program's clock at its end.",
                     .greatest = kMaxClockNs});
  visit(r.files, {.name = "files",
                  .help = "The files that the program left below `/out`, in the order of their "
                          "paths. Only for a result with files.",
                  .count = kMaxTaskFiles});
}

/// What became of a report.
enum class Settlement : std::uint8_t {
  accepted,  ///< it counts, or did already
  stale,     ///< the lease is no longer this node's; nothing more is to be done
  refused,   ///< the coordinator finds the report itself wrong
  deferred,  ///< cannot be taken now; send it again
};

/// What the refusal of a report means. `deferred` if that says nothing about the report itself.
[[nodiscard]] Settlement settlement_of(Code refusal);

/// What the machine says of itself. What cannot be measured is absent.
struct Telemetry {
  std::optional<double> bandwidth_mbps = {};
  std::optional<double> avg_latency_ms = {};
  std::optional<double> cpu_usage_percent = {};
  std::optional<double> memory_usage_percent = {};
  std::optional<double> temperature_c = {};
  std::optional<double> power_watts = {};
  std::string paused = {};  ///< why it takes no work now; empty if it does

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
                   .help = "Why the node takes no work now; left out if it does.",
                   .greatest = 256});
}

/// A lease that a heartbeat renews.
struct Renewal {
  std::string task_id = {};
  Epoch epoch{};
  std::optional<double> progress = {};  ///< 0 to 1: the share of its time limit that has passed
  bool preparing = false;  ///< what it needs is still fetched or compiled: its time has not begun
};

template <class Visitor>
void describe(Visitor& visit, Is<Renewal> auto& r) {
  visit(r.task_id, {.name = "task_id", .greatest = 64, .required = true});
  visit(r.epoch, {.name = "epoch", .greatest = kMaxCount, .required = true});
  visit(r.progress, {.name = "progress", .greatest = 1});
  visit(r.preparing, {.name = "preparing",
                      .help = "The node still downloads or compiles what the task needs. Its time "
                              "limit does not count yet."});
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

/// A lease by its names.
struct LeaseName {
  std::string task_id = {};
  Epoch epoch{};

  friend bool operator==(const LeaseName&, const LeaseName&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<LeaseName> auto& r) {
  visit(r.task_id, {.name = "task_id", .required = true});
  visit(r.epoch, {.name = "epoch", .required = true});
}

struct HeartbeatReply {
  double health_score = 0;
  std::string node_status = {};
  bool safe_mode = false;
  std::vector<LeaseName> cancelled = {};  ///< no longer this node's: stop them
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
                 .help = "How many bytes the program wrote before.",
                 .greatest = kMaxCount,
                 .required = true});
  visit(r.size, {.name = "size",
                 .help = "How many bytes this part has. `text` differs if they are not UTF-8.",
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

/// A lease whose log somebody follows.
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
  visit(r.from, {.name = "from", .help = "The byte to continue at.", .required = true});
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
  double memory_gb = 0;  ///< for tasks
  bool gpu_available = false;

  friend bool operator==(const Capabilities&, const Capabilities&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Capabilities> auto& r) {
  visit(r.bandwidth_mbps, {.name = "bandwidth_mbps", .greatest = 100'000, .required = true});
  visit(r.cpu_cores, {.name = "cpu_cores", .least = 1, .greatest = 65'536, .required = true});
  visit(r.memory_gb, {.name = "memory_gb",
                      .help = "Memory for tasks. Those that run at the same time share it.",
                      .least = 0.0625,
                      .greatest = 10'000,
                      .required = true});
  visit(r.gpu_available, {.name = "gpu_available", .required = true});
}

/// When a node is put into safe mode, as far as its owner says.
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

/// How a node enters the mesh.
struct Registration {
  std::string node_id = {};
  std::string region = {};
  std::string node_type = {};
  Capabilities capabilities = {};
  std::uint32_t slots = 1;    ///< leases that it may hold
  std::uint32_t threads = 1;  ///< of them, those that run at once
  std::map<std::string, std::string> labels = {};
  SafetyPolicy safety_policy = {};
  std::string engine = {};  ///< see wasm::Engine::name
  std::vector<std::string> features = {};
  bool leaving = false;  ///< the node is shutting down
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
                  .help = "How many leases it may hold; by default, as many as it has cores.",
                  .least = 1,
                  .greatest = 4'096});
  visit(r.threads, {.name = "threads",
                    .help = "How many of its leases run at the same time, at most `slots`, which "
                            "is the default. Waiting leases take no memory.",
                    .least = 1,
                    .greatest = 4'096});
  visit(r.labels,
        {.name = "labels", .greatest = 256, .count = 64, .key = 64, .empty = Empty::written});
  visit(r.safety_policy, {.name = "safety_policy", .schema = "SafetyPolicy"});
  visit(r.engine, {.name = "engine",
                   .help = "The name of its sandbox. Gas is compared only between equal names.",
                   .greatest = 512});
  visit(r.features,
        {.name = "features",
         .help =
             "What it supports in leases, such as `files`. Tasks that use more go to other nodes.",
         .greatest = 64,
         .count = 64});
  visit(r.leaving, {.name = "leaving",
                    .help = "The node is shutting down. It is `offline` from now on, until it "
                            "registers again or sends a heartbeat."});
}

}  // namespace vcp::protocol
