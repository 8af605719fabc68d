// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/model/run.hpp"

/// The message with which a coordinator gives a task to a node.
namespace vcp::protocol {

using model::kFeatures;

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

  /// Returns whether the order names both files that a node needs for proving.
  [[nodiscard]] bool has_files() const { return proving_key && witness_generator; }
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

/// The state from which a stretch continues.
struct LeasedState {
  std::uint64_t gas = 0;
  Digest hash = {};     ///< The hash of the state, as in its checkpoint.
  Digest blob_id = {};  ///< The SHA-256 of the state's file.
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, Is<LeasedState> auto& r) {
  visit(r.gas, {.name = "gas", .required = true});
  visit(r.hash, {.name = "hash", .help = "The hash that the state must have.", .required = true});
  visit(r.blob_id, {.name = "blob_id", .help = "The state's file.", .required = true});
  visit(r.size, {.name = "size", .help = "The size of that file.", .required = true});
}

/// The part of a task with checkpoints that one lease runs. The lease's time limit is for this
/// part, whereas its other limits are for the whole task.
struct StretchOrder {
  std::uint64_t until_gas = 0;
  std::optional<LeasedState> from = {};  ///< If unset, the program starts.
  BoxedOptional<TaskId> first_task_id = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<StretchOrder> auto& r) {
  visit(r.until_gas, {.name = "until_gas",
                      .help = "Pause at the first checkpoint whose gas count reaches this.",
                      .required = true});
  visit(r.from, {.name = "from", .help = "The state to continue from. Absent at the start."});
  visit(r.first_task_id,
        {.name = "first_task_id",
         .help = "Only for a resumed task: the id to use for random numbers, if there is no "
                 "`seed`. The node must then have the feature `resume`."});
}

/// A task, or one rank of it, that is assigned to a node until the deadline. It holds the
/// parameters of the run, and either its content or the ids under which to download that.
struct Lease : model::RunParameters {
  std::string task_id = {};
  Epoch epoch{};
  std::string task_type = "wasm_execution";
  std::string deadline = {};                ///< Only meaningful if the reader's clock is correct.
  std::chrono::milliseconds expires_in{0};  ///< Time left unless renewed. 0 if not sent.
  std::string input = {};                   ///< The input, unless `input_blob` is set.
  std::optional<Digest> input_blob = {};    ///< The blob that holds the input.
  std::chrono::seconds max_execution_time{0};
  std::uint32_t rank = 0;
  std::uint64_t memory_mb = 0;           ///< Total memory needed, if above the module's limit.
  std::optional<ProofOrder> proof = {};  ///< If set, the result must include a proof.
  std::optional<TrainingOrder> training = {};
  std::string owner = {};  ///< The task's owner. Coordinators of release 0.1.0 omit it.
  std::optional<std::uint32_t> priority = {};  ///< Coordinators up to 0.6.0 omit it.
  std::vector<LeasedFile> files = {};
  std::vector<LeasedContent> file_contents = {};
  std::optional<StretchOrder> stretch = {};  ///< Set if the task has checkpoints.

  /// Returns whether this is a zk_proof task, whose module is the witness generator itself.
  [[nodiscard]] bool proof_only() const { return task_type == "zk_proof"; }

  /// Returns the memory that the lease needs on its node.
  [[nodiscard]] std::uint64_t needed_mb() const;

  /// Returns the digests of all content that must be downloaded before the lease can run,
  /// apart from a state.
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
  visit(r.stretch, {.name = "stretch",
                    .help = "Only with checkpoints: the part of the task to run, to which "
                            "`max_execution_time_sec` applies. Gas counts may exceed 2^53."});
  visit(r.priority, {.name = "priority",
                     .help = "A node with the feature `recall` starts its waiting leases with the "
                             "highest first."});
  // The parameters of release 0.1.0 have fixed places above. All later ones follow here.
  const auto visit_later = [&visit](const model::RunField& field, auto& parameter) {
    if (!field.feature.empty()) visit(parameter, {.name = field.name, .help = field.help});
  };
  model::RunParameters::for_each_member(visit_later, r);
}

/// The response to a node's request for work.
struct Leases {
  std::vector<Lease> leases = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Leases> auto& r) {
  visit(r.leases, {.name = "leases", .required = true, .schema = "Lease"});
}

}  // namespace vcp::protocol
