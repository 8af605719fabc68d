// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/model/node.hpp"
#include "vcp/model/set.hpp"

/// The specification of a task. Each structure lists its fields in a `describe` function. Always
/// add new fields at the end of that function, because it defines the order in stored records.
namespace vcp::model {

enum class TaskType : std::uint8_t { wasm_execution, computation, zk_proof, federated_learning };
enum class Strategy : std::uint8_t { weighted, round_robin, least_loaded, latency_aware, spread };
enum class VerificationMode : std::uint8_t { none, quorum, recheck, automatic, proof };

[[nodiscard]] std::span<const std::string_view> names_of(TaskType);
[[nodiscard]] std::span<const std::string_view> names_of(Strategy);
[[nodiscard]] std::span<const std::string_view> names_of(VerificationMode);

[[nodiscard]] std::string_view to_string(TaskType type);
[[nodiscard]] std::optional<TaskType> parse_task_type(std::string_view text);
[[nodiscard]] std::string_view to_string(Strategy strategy);
[[nodiscard]] std::optional<Strategy> parse_strategy(std::string_view text);
[[nodiscard]] std::string_view to_string(VerificationMode mode);

/// The files that a node needs to generate a proof.
struct ProvingFiles {
  Digest proving_key;           ///< A `.zkey` file from snarkjs.
  Digest witness_generator;     ///< A `.wasm` file from circom.
  std::uint32_t memory_mb = 0;  ///< Memory needed for proving.

  friend bool operator==(const ProvingFiles&, const ProvingFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvingFiles> auto& r) {
  visit(r.proving_key, r.witness_generator, r.memory_mb);
}

/// The function call to prove, for a circuit that was compiled from that function. Only the
/// submitter, the coordinator and the node may see the private arguments and the salt.
struct ProvedCall {
  std::string signals;  ///< The circuit's input signals as JSON, including the salt.
  /// For a function that takes bytes: the maximum size of its input, which `signals` omits.
  std::optional<std::uint32_t> input_bytes = {};
  /// The commitment to the salt and private arguments, in decimal. Empty if all are public.
  std::string commitment = {};
  std::string private_args = {};  ///< Like TaskSpec::args, where private arguments are null.
  Digest r1cs = {};               ///< The circuit's constraints, as declared by its owner.
  bool salt_is_given = false;     ///< The submitter chose the salt, so a retry keeps it.

  [[nodiscard]] bool is_private() const { return !commitment.empty(); }

  friend bool operator==(const ProvedCall&, const ProvedCall&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvedCall> auto& r) {
  visit(r.signals, r.input_bytes, r.commitment, r.private_args, r.r1cs);
  visit(r.salt_is_given, {.since = 5});
}

/// The proof that a result requires: a proof for `circuit`, bound to the task by either `bind` or
/// `call`.
struct ProofRequirement {
  Digest circuit;
  std::vector<std::string> bind;  ///< The required value of each public signal. Empty for a zkVM.
  std::optional<ProvingFiles> files = {};  ///< If unset, nodes need their own proving files.
  BoxedOptional<ProvedCall> call = {};

  friend bool operator==(const ProofRequirement&, const ProofRequirement&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProofRequirement> auto& r) {
  visit(r.circuit, {.name = "circuit_id",
                    .help = "proof: the circuit that the proof is verified against.",
                    .required = true});
  visit(r.bind, {.name = "bind",
                 .help = "The required value of each public signal.",
                 .least = 1,
                 .count = 4'096,
                 .schema = "Binding"});
  visit(r.files);
  visit(r.call, {.since = 3});
}

/// Specifies how a result is verified before it is accepted.
struct Verification {
  VerificationMode mode = VerificationMode::none;
  std::uint32_t agree = 2;         ///< quorum: the number of matching results required.
  std::uint32_t max_replicas = 5;  ///< quorum: the maximum number of runs.
  bool adaptive = true;            ///< quorum: one result from a trusted node may be enough.
  double probability = 1;          ///< recheck: the probability of a recheck.
  double max_wrong = 1e-4;         ///< automatic: acceptable probability of a wrong result.
  BoxedOptional<ProofRequirement> proof = {};  ///< proof: what must be proved.
  bool distinct_owners = false;  ///< quorum, automatic: at most one result per node owner.
  bool referee = false;          ///< quorum: the coordinator's run settles disagreements.

  friend bool operator==(const Verification&, const Verification&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Verification> auto& r) {
  using enum VerificationMode;
  visit(r.mode, {.name = "mode", .required = true});
  visit(r.agree, {.name = "agree",
                  .help = "quorum: how many nodes must return the same output hash and exit code.",
                  .least = 1,
                  .greatest = 100,
                  .when = r.mode == quorum});
  visit(r.max_replicas, {.name = "max_replicas",
                         .help = "quorum: how many nodes may run the task in total.",
                         .least = 1,
                         .greatest = 100,
                         .when = r.mode == quorum});
  visit(r.adaptive, {.name = "adaptive",
                     .help = "quorum: accept the result of a single node with a good record, "
                             "except for spot checks.",
                     .when = r.mode == quorum});
  visit(r.probability, {.name = "probability",
                        .help = "recheck: how often the coordinator runs the task again.",
                        .greatest = 1,
                        .when = r.mode == recheck});
  visit(r.max_wrong, {.name = "max_wrong",
                      .help = "auto: the highest acceptable probability of a wrong result.",
                      .greatest = 1,
                      .above = true,
                      .below = true,
                      .when = r.mode == automatic});
  visit(r.proof, Flat{.when = r.mode == proof});
  visit(r.distinct_owners, {.name = "distinct_owners",
                            .help = "quorum, auto: count only one result per node owner. "
                                    "Only for tasks with `min_nodes` 1.",
                            .since = 2,
                            .empty = Empty::left_out,
                            .when = r.mode == quorum || r.mode == automatic});
  visit(r.referee, {.name = "referee",
                    .help = "quorum: if any two nodes disagree, the coordinator runs the task "
                            "itself and votes do not count. Such a quorum is not adaptive.",
                    .since = 5,
                    .empty = Empty::left_out,
                    .when = r.mode == quorum});
}

/// The verification method that the `automatic` mode chose for a task.
struct Plan {
  Verification verification;  ///< Its mode is never `automatic`.
  double wrong = 0;           ///< The probability that an accepted result is wrong.
  double cost = 0;            ///< The expected cost, in runs.

  friend bool operator==(const Plan&, const Plan&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Plan> auto& r) {
  visit(r.verification, r.wrong, r.cost);
}

/// Labels that a node must have. A label without a value matches any value.
using WantedLabels = std::vector<std::pair<std::string, std::optional<std::string>>>;

inline constexpr FieldSpec kWantedLabels{
    .name = "labels",
    .help = "Labels that a node must have: the value, or `true` for any value.",
    .greatest = 256,
    .count = 64,
    .key = 64,
    .example = R"({"zone": "b", "ssd": true})"};

/// The conditions that a node must meet to run a task.
struct Constraints {
  bool require_gpu = false;
  std::optional<NodeType> node_type = {};
  std::vector<std::string> regions = {};  ///< Allowed regions. Empty allows all.
  WantedLabels labels = {};
  std::optional<double> min_health_score = {};
  std::optional<double> min_bandwidth_mbps = {};
  std::optional<double> max_latency_ms = {};
  std::optional<double> min_memory_gb = {};
  std::vector<std::string> features = {};  ///< Required lease features, derived from the task.

  friend bool operator==(const Constraints&, const Constraints&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Constraints> auto& r) {
  visit(r.require_gpu, {.name = "require_gpu"});
  bool require_proof = false;  // Only validated; the proof itself is in `verification`.
  visit(require_proof, {.name = "require_proof",
                        .help = "Only valid if the `verification` mode is `proof`.",
                        .stored = false});
  visit(r.regions, {.name = "regions",
                    .help = "The node must be in one of these regions. Empty allows any region.",
                    .least = 1,
                    .greatest = 32,
                    .count = 64});
  visit(r.node_type, {.name = "node_type", .schema = "NodeType"});
  visit(r.labels, kWantedLabels);
  visit(r.min_health_score, {.name = "min_health_score", .greatest = 100});
  visit(r.min_bandwidth_mbps, {.name = "min_bandwidth_mbps"});
  visit(r.max_latency_ms,
        {.name = "max_latency_ms", .help = "Excludes nodes that have not measured their latency."});
  visit(r.min_memory_gb, {.name = "min_memory_gb"});
  visit(r.features, {.since = 2});
}

/// Specifies which nodes may run a task, how many it needs, and how long it may run.
struct Requirements {
  std::uint32_t min_nodes = 1;
  std::uint32_t max_execution_time_sec = 60;
  BoxedDefault<Constraints> constraints;

  friend bool operator==(const Requirements&, const Requirements&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Requirements> auto& r) {
  visit(r.min_nodes, {.name = "min_nodes",
                      .help = "How many different nodes run the task, each with its own rank. They "
                              "all start together.",
                      .least = 1,
                      .greatest = 1'000,
                      .required = true});
  visit(r.max_execution_time_sec,
        {.name = "max_execution_time_sec", .least = 1, .greatest = 3'600, .required = true});
  visit(r.constraints, Flat{});
}

/// Effectively unlimited: more gas than a task can use within any time limit.
inline constexpr std::uint64_t kNoGasLimit = 1'000'000'000'000'000;

inline constexpr std::uint64_t kMaxOutputBytes = 64 << 20;

/// The largest content that nodes download. One task's files may become another task's input.
inline constexpr std::uint64_t kMaxFilesBytes = std::uint64_t{16} << 30;

struct Limits {
  std::uint64_t gas = kNoGasLimit;
  std::uint32_t memory_mb = 256;
  std::uint64_t output_bytes = kMaxOutputBytes;
  std::uint64_t files_bytes = 0;  ///< Total size of the files under /out. 0 disables /out.

  friend bool operator==(const Limits&, const Limits&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Limits> auto& r) {
  visit(r.gas, {.name = "gas",
                .help = "About one per instruction. The default is more than any task can use.",
                .least = 1,
                .greatest = kNoGasLimit});
  visit(r.memory_mb, {.name = "memory_mb", .least = 1, .greatest = 4'096});
  visit(r.output_bytes, {.name = "output_bytes", .greatest = kMaxOutputBytes});
  visit(r.files_bytes, {.name = "files_bytes",
                        .help = "How many bytes the program may write to files under `/out`, which "
                                "become part of its result. By default, there is no `/out`.",
                        .greatest = kMaxFilesBytes,
                        .since = 3});
}

/// A byte string. Small ones are stored inline, and large ones by digest in the content store.
struct Payload {
  std::string bytes;
  BoxedOptional<Digest> content;
  std::uint64_t size = 0;

  friend bool operator==(const Payload&, const Payload&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Payload> auto& r) {
  visit(r.bytes, r.content, r.size);
}

/// A file in the program's file system, stored as a byte range of one of `TaskFiles::contents`.
struct TaskFile {
  std::string path;
  std::uint32_t content = 0;  ///< Index into TaskFiles::contents.
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  Digest sha256;

  friend bool operator==(const TaskFile&, const TaskFile&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskFile> auto& r) {
  visit(r.path, {.name = "path"});
  visit(r.content, r.offset);
  visit(r.size, {.name = "size"});
  visit(r.sha256, {.name = "sha256"});
}

/// The input or output files of a task. Small files are packed into a shared payload.
struct TaskFiles {
  std::vector<TaskFile> list;  ///< Sorted by path.
  std::vector<Payload> contents;

  /// Returns the hash that represents the files in a receipt. See
  /// to_json(std::span<const ListedFile>).
  [[nodiscard]] Digest sha256() const;
  [[nodiscard]] std::uint64_t size() const;

  /// Returns the file at `path`, or null.
  [[nodiscard]] const TaskFile* find(std::string_view path) const;

  friend bool operator==(const TaskFiles&, const TaskFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskFiles> auto& r) {
  visit(r.list, r.contents);
}

/// Input files that come from the /out directory of other tasks.
struct BorrowedFiles {
  std::string path;
  WorkId from;            ///< A task, or a set. A set's tasks get folders named by index.
  std::string from_path;  ///< The file to borrow. If empty, all files go into the folder `path`.

  friend bool operator==(const BorrowedFiles&, const BorrowedFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<BorrowedFiles> auto& r) {
  visit(r.path, r.from, r.from_path);
}

/// A round of a federated learning job. Each of the `clients` nodes trains on its own data, so
/// results are never compared. A node that fails is replaced by another node.
struct Training {
  FlJobId job;
  std::uint64_t round = 0;
  Payload model;  ///< The global model to start from. The job owns this content, not the task.
  std::uint32_t clients = 1;
  std::vector<NodeId> excluded = {};  ///< Nodes that have already submitted an update.
  bool anonymous = false;             ///< The participants must not be revealed.

  friend bool operator==(const Training&, const Training&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Training> auto& r) {
  visit(r.job, r.round, r.model, r.clients, r.excluded, r.anonymous);
}

/// The exit code with which a segment asks to be continued.
inline constexpr std::int32_t kNextSegment = 75;

/// The limit on the total time of all segments of a run.
inline constexpr std::uint64_t kMaxRunSeconds = 30ULL * 24 * 3'600;

/// The position of a run at the start or end of a segment. The program's state is in its files.
struct Segment {
  std::uint64_t clock_ns = 0;  ///< How long the program has run, by its own clock.
  std::string progress = {};   ///< The program's own description of its progress.

  friend bool operator==(const Segment&, const Segment&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Segment> auto& r) {
  visit(r.clock_ns, r.progress);
}

/// An earlier task that a task's result depends on.
struct Link {
  TaskId task;
  std::optional<Digest> receipt = {};  ///< A failed task can have files but no receipt.

  friend bool operator==(const Link&, const Link&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Link> auto& r) {
  visit(r.task, r.receipt);
}

/// The earlier tasks that a receipt names.
struct Lineage {
  std::optional<Link> previous = {};  ///< The previous segment.
  std::vector<Link> sources = {};     ///< The tasks whose files this task reads, sorted by id.
  std::uint64_t sources_omitted = 0;  ///< The number of sources beyond the list's size limit.

  friend bool operator==(const Lineage&, const Lineage&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Lineage> auto& r) {
  visit(r.previous, r.sources, r.sources_omitted);
}

using Pairs = std::vector<std::pair<std::string, std::string>>;

/// A task's predecessors: the tasks and sets that must end before it can run.
struct After {
  std::vector<WorkId> work = {};
  AfterFailure on_failure = AfterFailure::cancel;

  friend bool operator==(const After&, const After&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<After> auto& r) {
  visit(r.work, r.on_failure);
}

/// The largest integer that a receipt can hold (RFC 8785).
inline constexpr std::uint64_t kMaxSeed = (std::uint64_t{1} << 53) - 1;

/// A task as submitted. Immutable, except when borrowed files are resolved, `lineage` is filled in
/// or a segment's state is dropped.
struct TaskSpec {
  TaskType type = TaskType::wasm_execution;
  std::uint8_t priority = 5;
  std::optional<Strategy> strategy;  ///< If unset, the server's default applies.
  std::uint32_t max_retries = 3;
  std::string owner;
  Digest module;
  std::string function;  ///< If empty, the ABI's entry point is called.
  std::string args;      ///< A JSON array, exactly as submitted, or empty.
  std::vector<std::string> argv;
  Pairs env;
  Payload input;
  Requirements requirements;
  Limits limits;
  Verification verification;
  BoxedOptional<Training> training = {};
  BoxedDefault<std::string> name = {};
  BoxedDefault<Pairs> tags = {};  ///< Sorted.
  BoxedOptional<SetPosition> set = {};
  BoxedDefault<Pairs> parameters = {};  ///< Sorted.
  BoxedDefault<After> after = {};
  bool reuse = false;  ///< The result of an identical task is acceptable.
  BoxedOptional<TaskFiles> files = {};
  /// Files from predecessors in `after`. They move to `files` once the predecessors have ended.
  BoxedOptional<std::vector<BorrowedFiles>> borrowed = {};
  std::optional<std::uint64_t> seed = {};      ///< See randomness().
  std::optional<std::uint32_t> segments = {};  ///< The maximum number of segments in the run.
  BoxedOptional<Segment> segment = {};         ///< The position where this segment starts.
  bool keep_state = false;  ///< A segment keeps its state after the next segment inherits it.
  BoxedDefault<Lineage> lineage = {};

  /// Returns whether any arguments or the input are private to the nodes that run the task.
  [[nodiscard]] bool is_private() const {
    return verification.proof && verification.proof->call && verification.proof->call->is_private();
  }

  /// Returns the program's standard input.
  [[nodiscard]] const Payload& standard_input() const { return training ? training->model : input; }

  /// Returns the memory that a run needs on its node.
  [[nodiscard]] std::uint64_t memory_mb() const;

  /// Calls `visit` with the digest of each piece of content that a node must download.
  void for_each_content(auto visit) const {
    visit(module);
    if (standard_input().content) visit(*standard_input().content);
    if (files) {
      for (const Payload& file : files->contents) {
        if (file.content) visit(*file.content);
      }
    }
    if (verification.proof && verification.proof->files) {
      visit(verification.proof->files->proving_key);
      visit(verification.proof->files->witness_generator);
    }
  }

  /// Returns the payloads that the task owns in the content store.
  [[nodiscard]] std::vector<const Payload*> payloads() const;

  /// Returns the seed for the program's random numbers, or nullopt to use the task's id.
  [[nodiscard]] std::optional<std::uint64_t> randomness() const {
    return reuse && !seed ? std::optional<std::uint64_t>(0) : seed;
  }

  /// Returns whether this is a segment that may be followed by another.
  [[nodiscard]] bool may_continue() const { return segments && set && set->index + 1 < *segments; }

  /// Returns whether the files that the program writes are part of its result.
  [[nodiscard]] bool keeps_files() const { return limits.files_bytes > 0; }

  friend bool operator==(const TaskSpec&, const TaskSpec&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskSpec> auto& r) {
  visit(r.type, {.name = "task_type",
                 .help = "`wasm_execution` and `computation` are the same. A `zk_proof` has a "
                         "`circuit_id` instead of a module and its call. Its input is the "
                         "circuit's input signals, its output the public signals.",
                 .greatest = static_cast<double>(TaskType::zk_proof),
                 .required = true});
  const bool runs_module = r.type != TaskType::zk_proof;
  visit(r.owner);
  visit(r.module, {.name = "module_id", .when = runs_module});
  visit(r.function, {.name = "function",
                     .help = "The exported function to call; by default, the module's entry point.",
                     .greatest = 4'096,
                     .shown = true,
                     .when = runs_module});
  visit(r.args, {.name = "args",
                 .help = "The arguments of `function`. Integers are exact; floats can also be "
                         "\"NaN\", \"Infinity\" and \"-Infinity\".",
                 .count = 1'024,
                 .text = Text::json_array,
                 .shown = true,
                 .when = runs_module});
  visit(r.argv, {.name = "argv",
                 .help = "The program's arguments, after its name, which is always `task`.",
                 .count = 1'024,
                 .text = Text::no_nul,
                 .shown = true,
                 .when = runs_module});
  visit(r.env,
        {.name = "env", .count = 1'024, .text = Text::no_nul, .shown = true, .when = runs_module});
  visit(r.input);
  visit(r.requirements, {.name = "requirements", .required = true, .schema = "Requirements"});
  visit(r.limits, {.name = "limits", .schema = "TaskLimits"});
  visit(r.verification, {.name = "verification", .schema = "Verification"});
  visit(r.strategy,
        {.name = "strategy",
         .help = "How to choose among suitable nodes. Defaults to the server's setting."});
  visit(r.priority, {.name = "priority", .help = "Higher runs first.", .greatest = 9});
  visit(r.max_retries, {.name = "max_retries", .greatest = 100});
  visit(r.training);
  visit(r.name, {.name = "name",
                 .help = "A human-readable name, which need not be unique. Lists can filter by it.",
                 .least = 1,
                 .greatest = 128,
                 .text = Text::one_line,
                 .since = 2,
                 .shown = true});
  visit(r.tags, {.name = "tags",
                 .help = "Key-value pairs of your choice. Lists can filter by them.",
                 .greatest = 128,
                 .count = 16,
                 .key = 64,
                 .text = Text::one_line,
                 .since = 2,
                 .shown = true,
                 .example = R"({"experiment": "7", "team": "vision"})"});
  visit(r.set, {.since = 2});
  visit(r.parameters, {.name = "parameters",
                       .help = "The values that distinguish this task from the others in its set.",
                       .greatest = 4'096,
                       .count = 64,
                       .key = 64,
                       .text = Text::one_line,
                       .since = 2,
                       .shown = true,
                       .example = R"({"alpha": "0.1", "file": "north.csv"})"});
  visit(r.after, {.since = 2});
  visit(r.reuse, {.name = "reuse",
                  .help = "Reuse the result of an identical completed task, if there is one.",
                  .since = 2});
  visit(r.files, {.since = 2});
  visit(r.borrowed, {.since = 3});
  visit(r.seed, {.name = "seed",
                 .help = "The seed for the program's random numbers. The same seed produces the "
                         "same numbers. By default, the task's id, or 0 with `reuse`.",
                 .greatest = kMaxSeed,
                 .since = 3,
                 .shown = true,
                 .when = runs_module});
  visit(r.segments, {.name = "segments",
                     .help = "Run the program in up to this many parts, one after another. It "
                             "keeps its state under `/state`, and exits with 75 to be started "
                             "again from there. `limits.files_bytes` is then 1 GiB by default.",
                     .least = 1,
                     .greatest = 100'000,
                     .since = 4,
                     .shown = true,
                     .when = runs_module});
  visit(r.segment, {.since = 4});
  visit(r.keep_state, {.name = "keep_state",
                       .help = "With `segments`: keep the state of every segment for as long as "
                               "the segment is kept, so that each can be replayed.",
                       .since = 5,
                       .shown = true,
                       .when = runs_module});
  visit(r.lineage, {.since = 5});
}

/// Restricts the task to nodes that support the features it uses. Nodes ignore unknown members of a
/// lease, so a 0.1.0 node would run the task without its files, or prove the wrong statement.
void require_features(TaskSpec& spec);

}  // namespace vcp::model
