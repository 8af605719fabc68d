// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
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
#include "vcp/model/payload.hpp"
#include "vcp/model/repetition.hpp"
#include "vcp/model/requirements.hpp"
#include "vcp/model/run.hpp"
#include "vcp/model/set.hpp"
#include "vcp/model/verification.hpp"

/// The specification of a task. Each structure lists its fields in a `describe` function. Always
/// add new fields at the end of that function, because it defines the order in stored records.
namespace vcp::model {

enum class TaskType : std::uint8_t { wasm_execution, computation, zk_proof, federated_learning };
enum class Strategy : std::uint8_t { weighted, round_robin, least_loaded, latency_aware, spread };

[[nodiscard]] std::span<const std::string_view> names_of(TaskType);
[[nodiscard]] std::span<const std::string_view> names_of(Strategy);

[[nodiscard]] std::string_view to_string(TaskType type);
[[nodiscard]] std::string_view to_string(Strategy strategy);
[[nodiscard]] std::optional<Strategy> parse_strategy(std::string_view text);

/// Effectively unlimited: more gas than a task can use within any time limit.
inline constexpr std::uint64_t kNoGasLimit = 1'000'000'000'000'000;

/// The same for a task with checkpoints, which may run for kMaxRunSeconds.
inline constexpr std::uint64_t kMaxCheckpointedGas = std::uint64_t{1} << 62;

/// A state is hashed after this much gas for each byte of the memory limit.
inline constexpr std::uint64_t kIntervalGasPerByte = 1'024;

inline constexpr std::uint32_t kMaxMemoryMb = 4'096;
inline constexpr std::uint64_t kMaxOutputBytes = 64 << 20;

/// The largest content that nodes download. One task's files may become another task's input.
inline constexpr std::uint64_t kMaxFilesBytes = std::uint64_t{16} << 30;

struct Limits {
  std::uint64_t gas = kNoGasLimit;
  std::uint32_t memory_mb = 256;
  std::uint64_t output_bytes = kMaxOutputBytes;
  std::uint64_t files_bytes = 0;    ///< Total size of the files under /out. 0 disables /out.
  std::uint64_t scratch_bytes = 0;  ///< Room for files elsewhere. 0 leaves the rest read-only.
  /// 1 if /dev/null exists. It is a number because the checkers of receipts compare limits as such.
  std::uint32_t dev_null = 0;

  friend bool operator==(const Limits&, const Limits&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Limits> auto& r) {
  visit(r.gas, {.name = "gas",
                .help = "About one per instruction. The default is more than any task can use. "
                        "More than 10^15 needs `checkpoints`.",
                .least = 1,
                .greatest = kMaxCheckpointedGas});
  visit(r.memory_mb, {.name = "memory_mb", .least = 1, .greatest = kMaxMemoryMb});
  visit(r.output_bytes, {.name = "output_bytes", .greatest = kMaxOutputBytes});
  visit(r.files_bytes, {.name = "files_bytes",
                        .help = "How many bytes the program may write to files under `/out`, which "
                                "become part of its result. By default, there is no `/out`.",
                        .greatest = kMaxFilesBytes,
                        .since = 3});
  visit(r.scratch_bytes,
        {.name = "scratch_bytes",
         .help = "How many bytes the program may write outside `/out`: to `/tmp`, to its working "
                 "directory and to its input files. They are discarded. By default, none.",
         .greatest = kMaxFilesBytes,
         .since = 5});
  visit(r.dev_null, {.name = "dev_null",
                     .help = "1 gives a WASI program `/dev/null`, and needs a node of release "
                             "0.4.0 or later.",
                     .greatest = 1,
                     .since = 6});
}

/// Input files that come from the /out directory of other tasks.
struct BorrowedFiles {
  std::string path;
  WorkId from;            ///< A task, or a set. A set's tasks get folders named by index.
  std::string from_path;  ///< The file to borrow, or a set's folder. If empty, all files.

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
  /// The files as they were requested, so that a retry or a repair can collect them anew. Release
  /// 0.5.0 kept them only if a source had not completed, and earlier releases never did.
  std::vector<BorrowedFiles> borrowed = {};
  bool all_completed = false;  ///< Whether every source had. Meaningful only with `borrowed`.

  [[nodiscard]] bool has_incomplete_source() const { return !borrowed.empty() && !all_completed; }

  friend bool operator==(const Lineage&, const Lineage&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Lineage> auto& r) {
  visit(r.previous, r.sources, r.sources_omitted);
  visit(r.borrowed, {.since = 7});
  visit(r.all_completed, {.since = 8});
}

/// A task's predecessors: the tasks and sets that must end before it can run.
struct After {
  std::vector<WorkId> work = {};
  AfterFailure on_failure = AfterFailure::cancel;
  /// The sets in `work` of which the task needs only some tasks. Their other tasks may fail.
  std::vector<WorkId> partly_needed = {};

  /// Returns whether the task is cancelled if this predecessor does not complete.
  [[nodiscard]] bool needs_success_of(const WorkId& id) const {
    return on_failure == AfterFailure::cancel &&
           std::ranges::find(partly_needed, id) == partly_needed.end();
  }

  friend bool operator==(const After&, const After&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<After> auto& r) {
  visit(r.work, r.on_failure);
  visit(r.partly_needed, {.since = 5});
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
  bool keep_state = false;   ///< A segment keeps its state after the next segment inherits it.
  bool checkpoints = false;  ///< See has_checkpoints().
  bool running_clock = false;
  BoxedDefault<Lineage> lineage = {};
  /// If not empty, the task is copied when it is much slower than its owner's other tasks of this
  /// group. A set with copies gives its tasks its own id.
  BoxedDefault<std::string> copy_group = {};
  BoxedDefault<std::string> program = {};            ///< The module's name at submission.
  BoxedOptional<std::uint64_t> checkpoint_gas = {};  ///< If unset, the scheduler sizes stretches.
  SuccessCodes success_codes = {};
  BoxedDefault<Repetition> repetition = {};

  /// Returns the result that this task repairs, or null.
  [[nodiscard]] const Repair* repair() const {
    if (repetition.is_default()) return nullptr;
    const std::optional<Repair>& wanted = repetition->repair;
    return wanted ? &*wanted : nullptr;
  }

  /// Returns whether the task repairs a row of its set. A run is repaired in a new set instead.
  [[nodiscard]] bool repairs_row() const { return repair() != nullptr && set && !is_set_a_run(); }

  /// Returns whether the task runs in stretches, between which its state is saved.
  [[nodiscard]] bool has_checkpoints() const { return checkpoints || checkpoint_gas; }

  /// Returns the gas between two checkpoints of such a task. `checkpoint_gas` is rounded down to a
  /// whole number of these.
  [[nodiscard]] std::uint64_t checkpoint_interval() const;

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

  /// Returns the number of this segment in its run, from 0. The task must be in a set.
  [[nodiscard]] std::uint32_t segment_index() const { return set->segment.value_or(set->index); }

  /// Returns whether this is a segment of a run that has a set to itself.
  [[nodiscard]] bool is_set_a_run() const { return segments && set && !set->segment; }

  /// Returns whether this is a segment that may be followed by another.
  [[nodiscard]] bool may_continue() const {
    return segments && set && segment_index() + 1 < *segments;
  }

  /// Returns whether the files that the program writes are part of its result.
  [[nodiscard]] bool keeps_files() const { return limits.files_bytes > 0; }

  /// Returns whether the program can write files that are not part of its result.
  [[nodiscard]] bool has_scratch() const { return limits.scratch_bytes > 0; }

  /// Returns everything that determines the task's result.
  [[nodiscard]] RunInputsView run_inputs() const {
    const RunLimits run_limits{
        .gas = limits.gas,
        .memory_mb = limits.memory_mb,
        .output_bytes = limits.output_bytes,
        .files_bytes = keeps_files() ? std::optional(limits.files_bytes) : std::nullopt,
        .scratch_bytes = has_scratch() ? std::optional(limits.scratch_bytes) : std::nullopt,
        .dev_null = limits.dev_null > 0 ? std::optional<std::uint64_t>(1) : std::nullopt,
        .checkpoint_interval =
            has_checkpoints() ? std::optional(checkpoint_interval()) : std::nullopt};
    return {{.module_id = module,
             .function = function,
             .args = is_private() ? verification.proof->call->private_args : args,
             .argv = argv,
             .env = env,
             .limits = run_limits,
             .size = requirements.min_nodes,
             .seed = randomness(),
             .clock_ns = segment ? std::optional(segment->clock_ns) : std::nullopt,
             .success_codes = success_codes,
             .running_clock = running_clock,
             .random_from = repetition.is_default() ? std::nullopt : repetition->random_from},
            standard_input(),
            files};
  }

  friend bool operator==(const TaskSpec&, const TaskSpec&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskSpec> auto& r) {
  visit(r.type, {.name = "task_type",
                 .help = "`wasm_execution` and `computation` are the same. A `zk_proof` has a "
                         "`circuit_id` instead of a module and its call. Its input is the "
                         "circuit's input signals, its output the public signals. Default: "
                         "`wasm_execution`.",
                 .greatest = static_cast<double>(TaskType::zk_proof)});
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
  visit(r.requirements, {.name = "requirements", .schema = "Requirements"});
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
  visit(r.copy_group,
        {.name = "copy_group",
         .help = "Start copies of the task on idle nodes if it takes much longer than your other "
                 "tasks with the same `copy_group`. In a set with `copies`, it is the set's id.",
         .least = 1,
         .greatest = 64,
         .text = Text::one_line,
         .since = 5,
         .shown = true});
  visit(r.program, {.since = 6});
  visit(r.checkpoints,
        {.name = "checkpoints",
         .help = "Save the state of a WASI command about every ten minutes, so that it survives "
                 "the loss of its node and may run for up to 30 days.",
         .since = 6,
         .when = runs_module});
  visit(r.checkpoint_gas, {.name = "checkpoint_gas",
                           .help = "Save the state after this much gas instead. Implies "
                                   "`checkpoints`.",
                           .least = 1,
                           .greatest = kMaxCheckpointedGas,
                           .since = 6,
                           .shown = true,
                           .when = runs_module});
  visit(r.success_codes, {.name = "success_codes",
                          .help = "The exit codes besides 0 with which a WASI command succeeds. "
                                  "Needs a node of release 0.5.0 or later.",
                          .greatest = kMaxSuccessCode,
                          .count = kMaxSuccessCode + 1,
                          .since = 7,
                          .shown = true,
                          .example = "[10, 20]"});
  visit(r.running_clock,
        {.name = "running_clock",
         .help = "Advance the program's clock by a nanosecond for each unit of gas, from a start "
                 "that follows from the seed. Needs a node of release 0.5.0 or later.",
         .since = 7,
         .shown = true});
  visit(r.repetition, {.since = 8});
}

/// Restricts the task to nodes that support the features it uses. Nodes ignore unknown members of a
/// lease, so a 0.1.0 node would run the task without its files, or prove the wrong statement.
void require_features(TaskSpec& spec);

}  // namespace vcp::model
