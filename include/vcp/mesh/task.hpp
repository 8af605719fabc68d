// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/rare.hpp"
#include "vcp/base/time.hpp"
#include "vcp/mesh/task_spec.hpp"

namespace vcp::mesh {

enum class TaskStatus : std::uint8_t { pending, running, verifying, completed, failed, cancelled };

/// How the run of a task on a node ended.
enum class Outcome : std::uint8_t {
  ok,
  exit_code,
  trap,
  stack_overflow,
  timeout,
  out_of_gas,
  out_of_memory,
  output_too_large,
  module_invalid,
  node_error,   ///< the node could not run it: its own fault, not the program's
  node_lost,    ///< the lease ran out without a word
  handed_back,  ///< the node gave the lease back unfinished
  cancelled,
  no_agreement,   ///< as many nodes as were allowed gave answers too different
  refuted,        ///< the coordinator ran it again, and something else came out
  proof_invalid,  ///< its proof does not hold, or is of something else
};

[[nodiscard]] std::span<const std::string_view> names_of(TaskStatus);
[[nodiscard]] std::span<const std::string_view> names_of(Outcome);

[[nodiscard]] std::string_view to_string(TaskStatus status);
[[nodiscard]] std::optional<TaskStatus> parse_task_status(std::string_view text);
[[nodiscard]] std::string_view to_string(Outcome outcome);
[[nodiscard]] std::optional<Outcome> parse_outcome(std::string_view text);

/// Whether a task in this state has come to its end.
[[nodiscard]] constexpr bool is_final(TaskStatus status) { return status >= TaskStatus::completed; }

/// Whether another node would end the same way, so that a retry is for nothing.
[[nodiscard]] bool is_deterministic(Outcome outcome);

/// Whether the run met a limit that engines reach at different points: the size of a stack frame
/// and the gas of an instruction are each engine's own.
[[nodiscard]] constexpr bool depends_on_engine(Outcome outcome) {
  return outcome == Outcome::stack_overflow || outcome == Outcome::out_of_gas;
}

/// The right of one node to run one rank of a task, fenced by its epoch. The deadline is the
/// core's own: it moves with every renewal and is not part of the record.
struct Lease {
  NodeId node;
  Epoch epoch{};
  std::uint32_t rank = 0;
  Time granted_at;
  bool trusted = false;  ///< of an adaptive quorum: its answer may be accepted by itself

  friend bool operator==(const Lease&, const Lease&) = default;
};

/// A lease that ended without a result that counts.
struct Attempt {
  NodeId node;
  Epoch epoch{};
  Outcome outcome = Outcome::node_lost;
  std::string detail;

  friend bool operator==(const Attempt&, const Attempt&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Attempt> auto& r) {
  visit(r.node, {.name = "node_id"});
  visit(r.epoch, {.name = "epoch"});
  visit(r.outcome, {.name = "reason",
                    .help = "`ok` if the run succeeded but no other node agreed with its result."});
  visit(r.detail, {.name = "detail"});
}

/// A proof as a node sent it.
struct Evidence {
  Digest id;         ///< the SHA-256 of the document
  Payload document;  ///< JSON (RFC 8785): circuit_id, proof and, but for a zkVM, public_signals

  friend bool operator==(const Evidence&, const Evidence&) = default;
};

/// The files that a program left below /out.
struct WrittenFiles {
  TaskFiles files;
  Digest sha256;  ///< files.sha256(), which is compared often

  friend bool operator==(const WrittenFiles&, const WrittenFiles&) = default;
};

/// What a run gave.
struct TaskResult {
  Payload output;
  Digest output_sha256;
  std::string log;
  bool log_truncated = false;
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;
  std::uint64_t execution_time_ms = 0;
  std::optional<Evidence> proof = {};
  Rare<WrittenFiles> written = {};  ///< there if the task keeps files, be it none
  Rare<Segment> segment = {};       ///< where it ended, if the task is one
  Rare<protocol::LogCut> log_cut = {};

  /// Whether the other run gave the same bytes and exit code.
  [[nodiscard]] bool gave_same(const TaskResult& other) const;

  /// Everything in it that is a file of the content store.
  [[nodiscard]] std::vector<const Payload*> payloads() const;

  friend bool operator==(const TaskResult&, const TaskResult&) = default;
};

/// What the coordinator thinks of an answer.
enum class Judgement : std::uint8_t {
  open,
  accepted,
  disputed,      ///< It is wrong, and counts against its node.
  inconclusive,  ///< It was not confirmed, but an honest node could have given it.
};

[[nodiscard]] std::span<const std::string_view> names_of(Judgement);
[[nodiscard]] std::string_view to_string(Judgement judgement);

/// What a node says came of a run that ended by itself.
struct Answer {
  Lease lease;
  Outcome outcome = Outcome::ok;
  std::string detail;
  std::shared_ptr<const TaskResult> result;
  Judgement judgement = Judgement::open;

  /// Whether it is accepted or may still be.
  [[nodiscard]] bool stands() const { return judgement <= Judgement::accepted; }

  friend bool operator==(const Answer& a, const Answer& b) {
    return a.lease == b.lease && a.outcome == b.outcome && a.detail == b.detail &&
           a.judgement == b.judgement && *a.result == *b.result;
  }
};

/// What came of the coordinator's own run of a rank. The result has hashes, but no bytes.
struct OwnRun {
  std::uint32_t rank = 0;
  Outcome outcome = Outcome::ok;
  std::shared_ptr<const TaskResult> result;

  friend bool operator==(const OwnRun& a, const OwnRun& b) {
    return a.rank == b.rank && a.outcome == b.outcome && *a.result == *b.result;
  }
};

/// Whose answers a task was given instead of being run.
struct Reused {
  TaskId task;
  Digest receipt;
  std::string engine;                      ///< that it ran on
  std::optional<std::uint64_t> seed = {};  ///< see TaskSpec::randomness()

  friend bool operator==(const Reused&, const Reused&) = default;
};

/// A task as the coordinator knows it. Records that others can see never change; a change makes a
/// new record.
struct Task {
  TaskId id;
  std::shared_ptr<const TaskSpec> spec;
  TaskStatus status = TaskStatus::pending;
  std::uint32_t started = 0;  ///< leases that were ever granted
  Time created_at;
  Time updated_at;
  Time not_before;              ///< back-off: not placed before
  std::vector<Lease> leases;    ///< live ones
  std::vector<Answer> answers;  ///< those that count, and those that are disputed
  std::vector<Attempt> failures;
  Rare<Plan> plan;                              ///< of `automatic`, once its first node is known
  bool recheck = false;                         ///< in verification: it is to be run again
  bool rechecked = false;                       ///< it was, and the same came out
  bool recounted = false;                       ///< its gas is the count of that run
  std::optional<Outcome> reason;                ///< why it failed
  std::shared_ptr<const TaskResult> assembled;  ///< of a gang: its ranks' answers as one
  std::string detail;
  /// Of the last run that wrote a log and gave no answer: that log, what it used, and no output.
  std::shared_ptr<const TaskResult> cut_off;
  Rare<Digest> receipt;                 ///< SHA-256 of its receipt, once it has completed
  Rare<NodeId> handed_back_by;          ///< passed over for a while; not durable
  Rare<std::vector<Attempt>> refusals;  ///< of nodes that can never run it
  Rare<Reused> reused;
  Rare<TaskId> next;               ///< the segment that continues this one, and has its files
  std::optional<double> progress;  ///< of the run under way, 0 to 1; not durable
  /// Kept until the task ends, so that no node can make the coordinator run a rank twice.
  Usual<std::vector<OwnRun>> own_runs;

  std::uint64_t commit = 0;  ///< the commit that wrote it

  /// What holds for it: as asked, or as planned.
  [[nodiscard]] const Verification& verification() const {
    return plan ? plan->verification : spec->verification;
  }

  /// The answer that was accepted for a rank, or null.
  [[nodiscard]] const Answer* accepted(std::uint32_t rank) const;

  /// As `accepted`, or the one that is to be checked still.
  [[nodiscard]] const Answer* believed(std::uint32_t rank) const;

  /// The coordinator's own run of a rank, or null.
  [[nodiscard]] const OwnRun* own_run(std::uint32_t rank) const;

  /// What it gave: of one rank its accepted answer, of a gang what was assembled. Null if nothing.
  [[nodiscard]] const TaskResult* result() const;

  /// The file that it left at that path below /out, or null.
  [[nodiscard]] const TaskFile* written_file(std::string_view path) const;

  /// What is known of its run: its result, or of a task that failed without one what was cut off.
  [[nodiscard]] const TaskResult* last_run() const;

  /// Whether it was a segment that wants another one.
  [[nodiscard]] bool wants_next() const;

  /// The proof that its answer was accepted with, or null.
  [[nodiscard]] const Evidence* evidence() const;
};

using TaskPtr = std::shared_ptr<const Task>;

}  // namespace vcp::mesh
