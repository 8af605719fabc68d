// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/rare.hpp"
#include "vcp/mesh/node.hpp"
#include "vcp/mesh/set.hpp"

/// What a task is asked to be, each member with its description (vcp/base/description.hpp). A new
/// member comes last in the `describe` of its structure, as its place there is that in stored
/// records.
namespace vcp::mesh {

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

/// What nodes make a proof with.
struct ProvingFiles {
  Digest proving_key;           ///< snarkjs' `.zkey`
  Digest witness_generator;     ///< circom's `.wasm`
  std::uint32_t memory_mb = 0;  ///< that proving takes

  friend bool operator==(const ProvingFiles&, const ProvingFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvingFiles> auto& r) {
  visit(r.proving_key, r.witness_generator, r.memory_mb);
}

/// The call that a proof is of, where the circuit was made of the function. Only the submitter, the
/// coordinator and the node may see the private arguments and the salt.
struct ProvedCall {
  std::string signals;  ///< JSON: the circuit's input signals, with the salt
  /// Of a function of bytes: the signals lack its input, for which there is so much room.
  std::optional<std::uint32_t> input_bytes = {};
  /// To the salt and the private arguments, in decimal; empty if all are public.
  std::string commitment = {};
  std::string private_args = {};  ///< as TaskSpec::args, which has null for the private ones
  Digest r1cs = {};               ///< the constraints that the owner says the circuit has
  bool salt_is_given = false;     ///< the submitter chose the salt, so a retry keeps it

  [[nodiscard]] bool is_private() const { return !commitment.empty(); }

  friend bool operator==(const ProvedCall&, const ProvedCall&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvedCall> auto& r) {
  visit(r.signals, r.input_bytes, r.commitment, r.private_args, r.r1cs);
  visit(r.salt_is_given, {.since = 5});
}

/// What an answer is to be proved by: a proof under this circuit, tied to the task by `bind`, or by
/// the call itself.
struct ProofDemand {
  Digest circuit;
  std::vector<std::string> bind;  ///< for each public signal what it must be; of a zkVM empty
  std::optional<ProvingFiles> files = {};  ///< none: only nodes that have their own can prove
  Rare<ProvedCall> call = {};

  friend bool operator==(const ProofDemand&, const ProofDemand&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProofDemand> auto& r) {
  visit(r.circuit, {.name = "circuit_id",
                    .help = "proof: the circuit that the proof is verified against.",
                    .required = true});
  visit(r.bind, {.name = "bind",
                 .help = "What each public signal must be.",
                 .least = 1,
                 .count = 4'096,
                 .schema = "Binding"});
  visit(r.files);
  visit(r.call, {.since = 3});
}

/// What an answer needs to be believed.
struct Verification {
  VerificationMode mode = VerificationMode::none;
  std::uint32_t agree = 2;         ///< quorum: so many equal answers ...
  std::uint32_t max_replicas = 5;  ///< ... among at most so many
  bool adaptive = true;            ///< quorum: one answer of a node that has proved itself may do
  double probability = 1;          ///< recheck: how often it is done
  double max_wrong = 1e-4;         ///< automatic: the chance of a wrong answer that is put up with
  Rare<ProofDemand> proof = {};    ///< proof: of what
  bool distinct_owners = false;    ///< quorum, automatic: no two answers from nodes of one owner
  bool referee = false;            ///< quorum: the coordinator's own run settles a disagreement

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
                     .help = "quorum: accept the answer of a single node with a good record, "
                             "except for spot checks.",
                     .when = r.mode == quorum});
  visit(r.probability, {.name = "probability",
                        .help = "recheck: how often the coordinator runs the task again.",
                        .greatest = 1,
                        .when = r.mode == recheck});
  visit(r.max_wrong, {.name = "max_wrong",
                      .help = "auto: the highest acceptable probability of a wrong answer.",
                      .greatest = 1,
                      .above = true,
                      .below = true,
                      .when = r.mode == automatic});
  visit(r.proof, Flat{.when = r.mode == proof});
  visit(r.distinct_owners, {.name = "distinct_owners",
                            .help = "quorum, auto: count only one answer for each owner of nodes. "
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

/// A way to verify an answer, as `automatic` chooses one.
struct Plan {
  Verification verification;  ///< not automatic itself
  double wrong = 0;           ///< the chance that an answer which it accepts is wrong
  double cost = 0;            ///< expected, in runs

  friend bool operator==(const Plan&, const Plan&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Plan> auto& r) {
  visit(r.verification, r.wrong, r.cost);
}

/// Labels that a node must have, with this value or any.
using WantedLabels = std::vector<std::pair<std::string, std::optional<std::string>>>;

inline constexpr About kWantedLabels{
    .name = "labels",
    .help = "Labels that a node must have: the value, or `true` for any value.",
    .greatest = 256,
    .count = 64,
    .key = 64,
    .example = R"({"zone": "b", "ssd": true})"};

/// What a node must have to run a task.
struct Constraints {
  bool require_gpu = false;
  std::optional<NodeType> node_type = {};
  std::vector<std::string> regions = {};  ///< any of them; empty: everywhere
  WantedLabels labels = {};
  std::optional<double> min_health_score = {};
  std::optional<double> min_bandwidth_mbps = {};
  std::optional<double> max_latency_ms = {};
  std::optional<double> min_memory_gb = {};
  std::vector<std::string> features = {};  ///< that it supports: follows from the task

  friend bool operator==(const Constraints&, const Constraints&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Constraints> auto& r) {
  visit(r.require_gpu, {.name = "require_gpu"});
  bool require_proof = false;  // only checked: the verification has the proof
  visit(require_proof, {.name = "require_proof",
                        .help = "Only valid with `verification` in the mode `proof`.",
                        .stored = false});
  visit(r.regions, {.name = "regions",
                    .help = "The node must be in one of them; empty: anywhere.",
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

/// Which nodes may run a task, how many of them, and for how long.
struct Requirements {
  std::uint32_t min_nodes = 1;
  std::uint32_t max_execution_time_sec = 60;
  Usual<Constraints> constraints;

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

/// More gas than any time limit lets a task use: no limit of its own.
inline constexpr std::uint64_t kNoGasLimit = 1'000'000'000'000'000;

inline constexpr std::uint64_t kMaxOutputBytes = 64 << 20;

/// Nodes fetch no larger content, and a task's files may become another one's.
inline constexpr std::uint64_t kMaxFilesBytes = std::uint64_t{16} << 30;

struct Limits {
  std::uint64_t gas = kNoGasLimit;
  std::uint32_t memory_mb = 256;
  std::uint64_t output_bytes = kMaxOutputBytes;
  std::uint64_t files_bytes = 0;  ///< of all files below /out together; 0: it has no /out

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
                        .help = "How much the program may write to files below `/out`, which are "
                                "then part of its result. By default, it has no such folder.",
                        .greatest = kMaxFilesBytes,
                        .since = 3});
}

/// Bytes in the record itself while they are few, else the digest of a file of the content store.
struct Payload {
  std::string bytes;
  Rare<Digest> content;
  std::uint64_t size = 0;

  friend bool operator==(const Payload&, const Payload&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Payload> auto& r) {
  visit(r.bytes, r.content, r.size);
}

/// A file that the program finds below `/`: a part of one of the contents that come with it.
struct TaskFile {
  std::string path;
  std::uint32_t content = 0;  ///< its position in TaskFiles::contents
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

/// The files that a task is given, or leaves. Small ones share a content.
struct TaskFiles {
  std::vector<TaskFile> list;  ///< in the order of their paths
  std::vector<Payload> contents;

  /// What stands for them in a receipt: see to_json(std::span<const ListedFile>).
  [[nodiscard]] Digest sha256() const;
  [[nodiscard]] std::uint64_t size() const;

  /// The file at that path; null if there is none.
  [[nodiscard]] const TaskFile* find(std::string_view path) const;

  friend bool operator==(const TaskFiles&, const TaskFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskFiles> auto& r) {
  visit(r.list, r.contents);
}

/// Files that the program finds below `/`, and that other tasks leave below their /out.
struct BorrowedFiles {
  std::string path;
  WorkId from;            ///< a task, or a set: its tasks have folders named by their indexes
  std::string from_path;  ///< of one file there; empty: all of them, in a folder at `path`

  friend bool operator==(const BorrowedFiles&, const BorrowedFiles&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<BorrowedFiles> auto& r) {
  visit(r.path, r.from, r.from_path);
}

/// A round of a federated learning job. Each of `clients` nodes trains with data of its own, so no
/// answer is compared with another, and a node that fails is replaced by the next.
struct Training {
  FlJobId job;
  std::uint64_t round = 0;
  Payload model;  ///< the global one, which they train from; the job's content, not the task's
  std::uint32_t clients = 1;
  std::vector<NodeId> excluded = {};  ///< not to be asked: their updates are there already
  bool anonymous = false;             ///< who took part is not to be told

  friend bool operator==(const Training&, const Training&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Training> auto& r) {
  visit(r.job, r.round, r.model, r.clients, r.excluded, r.anonymous);
}

/// The exit code by which a program with segments asks to be started again.
inline constexpr std::int32_t kNextSegment = 75;

/// Seconds that the segments of one run may take together.
inline constexpr std::uint64_t kMaxRunSeconds = 30ULL * 24 * 3'600;

/// How far a run is where a segment of it starts or ends, beside the state in its files.
struct Segment {
  std::uint64_t clock_ns = 0;  ///< how long the program has run, by its own clock
  std::string progress = {};   ///< what it says of how far it is

  friend bool operator==(const Segment&, const Segment&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Segment> auto& r) {
  visit(r.clock_ns, r.progress);
}

/// An earlier task that a task's result depends on.
struct Link {
  TaskId task;
  std::optional<Digest> receipt = {};  ///< A task that failed can leave files, but has no receipt.

  friend bool operator==(const Link&, const Link&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Link> auto& r) {
  visit(r.task, r.receipt);
}

/// The earlier tasks that a receipt names.
struct Lineage {
  std::optional<Link> previous = {};  ///< the segment before this one
  std::vector<Link> sources = {};     ///< the tasks whose files it reads, in the order of their ids
  std::uint64_t sources_omitted = 0;  ///< further ones, beyond the limit on that list

  friend bool operator==(const Lineage&, const Lineage&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Lineage> auto& r) {
  visit(r.previous, r.sources, r.sources_omitted);
}

using Pairs = std::vector<std::pair<std::string, std::string>>;

/// What has to end before a task may run.
struct After {
  std::vector<WorkId> work = {};
  AfterFailure on_failure = AfterFailure::cancel;

  friend bool operator==(const After&, const After&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<After> auto& r) {
  visit(r.work, r.on_failure);
}

/// Receipts have no greater numbers (RFC 8785).
inline constexpr std::uint64_t kMaxSeed = (std::uint64_t{1} << 53) - 1;

/// What was submitted. Never changes, but for `borrowed` and `lineage`.
struct TaskSpec {
  TaskType type = TaskType::wasm_execution;
  std::uint8_t priority = 5;
  std::optional<Strategy> strategy;  ///< none: the server's default
  std::uint32_t max_retries = 3;
  std::string owner;
  Digest module;
  std::string function;  ///< empty: the ABI's own entry
  std::string args;      ///< JSON array, as sent; empty if none
  std::vector<std::string> argv;
  Pairs env;
  Payload input;
  Requirements requirements;
  Limits limits;
  Verification verification;
  Rare<Training> training = {};
  Usual<std::string> name = {};
  Usual<Pairs> tags = {};  ///< sorted
  Rare<SetPlace> set = {};
  Usual<Pairs> parameters = {};  ///< sorted
  Usual<After> after = {};
  bool reuse = false;  ///< the answer of an equal task will do
  Rare<TaskFiles> files = {};
  /// Until the tasks that write them have ended, which are in `after`; then they are in `files`.
  Rare<std::vector<BorrowedFiles>> borrowed = {};
  std::optional<std::uint64_t> seed = {};      ///< see randomness()
  std::optional<std::uint32_t> segments = {};  ///< that its run may have, if it is a segment
  Rare<Segment> segment = {};                  ///< where that starts
  bool keep_state = false;  ///< A segment keeps its state after the next one has taken it over.
  Usual<Lineage> lineage = {};

  /// Whether some of its arguments, or its input, are for its nodes alone.
  [[nodiscard]] bool is_private() const {
    return verification.proof && verification.proof->call && verification.proof->call->is_private();
  }

  /// What the program reads from standard input.
  [[nodiscard]] const Payload& standard_input() const { return training ? training->model : input; }

  /// What a run takes of its node's memory.
  [[nodiscard]] std::uint64_t memory_mb() const;

  /// Calls `visit` with the digest of all content that its nodes fetch.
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

  /// Everything of its own that is a file of the content store.
  [[nodiscard]] std::vector<const Payload*> payloads() const;

  /// What the program's random numbers follow from; none: the task's id.
  [[nodiscard]] std::optional<std::uint64_t> randomness() const {
    return reuse && !seed ? std::optional<std::uint64_t>(0) : seed;
  }

  /// Whether this is a segment after which there may be another one.
  [[nodiscard]] bool may_continue() const { return segments && set && set->index + 1 < *segments; }

  /// Whether the files that the program writes are part of its result.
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
  visit(r.strategy, {.name = "strategy",
                     .help = "How to choose among suitable nodes; by default, as the server is "
                             "configured."});
  visit(r.priority, {.name = "priority", .help = "Higher runs first.", .greatest = 9});
  visit(r.max_retries, {.name = "max_retries", .greatest = 100});
  visit(r.training);
  visit(r.name, {.name = "name",
                 .help = "A name for people, which need not be unique. Lists can filter by it.",
                 .least = 1,
                 .greatest = 128,
                 .text = Text::one_line,
                 .since = 2,
                 .shown = true});
  visit(r.tags, {.name = "tags",
                 .help = "Any text under names of your choice. Lists can filter by it.",
                 .greatest = 128,
                 .count = 16,
                 .key = 64,
                 .text = Text::one_line,
                 .since = 2,
                 .shown = true,
                 .example = R"({"experiment": "7", "team": "vision"})"});
  visit(r.set, {.since = 2});
  visit(r.parameters, {.name = "parameters",
                       .help = "What the task was made from, to tell it from others of its set.",
                       .greatest = 4'096,
                       .count = 64,
                       .key = 64,
                       .text = Text::one_line,
                       .since = 2,
                       .shown = true,
                       .example = R"({"alpha": "0.1", "file": "north.csv"})"});
  visit(r.after, {.since = 2});
  visit(r.reuse, {.name = "reuse",
                  .help = "Accept the result of an equal task that has completed, if there is one.",
                  .since = 2});
  visit(r.files, {.since = 2});
  visit(r.borrowed, {.since = 3});
  visit(r.seed, {.name = "seed",
                 .help = "What the program's random numbers follow from: equal seeds give equal "
                         "ones. By default, the task's id, or 0 with `reuse`.",
                 .greatest = kMaxSeed,
                 .since = 3,
                 .shown = true,
                 .when = runs_module});
  visit(r.segments, {.name = "segments",
                     .help = "Run the program in up to this many parts, one after another. It "
                             "keeps its state below `/state`, and exits with 75 to be started "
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

}  // namespace vcp::mesh
