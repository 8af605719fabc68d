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

#include "vcp/base/boxed.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/run_status.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/check_state.hpp"
#include "vcp/model/rules.hpp"
#include "vcp/model/stretches.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::model {

enum class TaskStatus : std::uint8_t { pending, running, verifying, completed, failed, cancelled };

[[nodiscard]] std::span<const std::string_view> names_of(TaskStatus);

[[nodiscard]] std::string_view to_string(TaskStatus status);

/// Returns whether a task with this status has ended.
[[nodiscard]] constexpr bool is_final(TaskStatus status) { return status >= TaskStatus::completed; }

/// The ephemeral node that held a lease. Its own record may be gone before its result is judged.
struct Holder {
  Time registered_at;  ///< Tells the node from a later one with the same name.
  std::string owner;
  TokenId joined_with;
  std::string host;
  std::string engine;

  friend bool operator==(const Holder&, const Holder&) = default;
};

/// The right of one node to run one rank of a task, fenced by its epoch. The deadline changes with
/// every renewal, so the scheduler keeps it outside the record.
struct Lease {
  NodeId node;
  Epoch epoch{};
  std::uint32_t rank = 0;
  Time granted_at;
  bool trusted = false;  ///< In an adaptive quorum: its result may be accepted unconfirmed.
  bool copy = false;     ///< Granted because another run was slow. It never uses up a retry.
  bool spare = false;    ///< A copy that does not count yet as one of the runs that the task needs.
  /// Probation and audits apply to its result. They do not for leases of releases up to 0.3.0.
  bool screened = false;
  bool audit = false;  ///< Granted to audit a quorum. This is a secret until the task has ended.
  BoxedOptional<Holder> holder = {};  ///< Set if the node is ephemeral.

  friend bool operator==(const Lease&, const Lease&) = default;
};

/// A lease that ended without a usable result.
struct Attempt {
  NodeId node;
  Epoch epoch{};
  RunStatus outcome = RunStatus::node_lost;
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

/// A lease that has left no result in its task.
struct EndedLease {
  Lease lease;
  Time ended_at;
  RunStatus outcome = RunStatus::cancelled;
  std::string detail;
};

/// The log of a lease that has left no result in its task, or is still live.
struct AttemptLog {
  Epoch epoch{};
  std::string text;
  std::optional<protocol::LogCut> cut = {};
  bool is_partial = false;  ///< The program may have written more after `text`.
  bool hit_limit = false;   ///< It was shortened to fit the limit on a task's logs.
  bool hit_quota = false;   ///< It was shortened to fit the owner's quota.
};

/// The record of a task's attempts, apart from their results. No decision depends on it.
struct TaskHistory {
  std::vector<EndedLease> leases = {};  ///< In the order in which they ended.
  std::vector<AttemptLog> logs = {};    ///< Sorted by epoch.
  std::uint64_t counted_bytes = 0;      ///< The logs' share of the owner's usage.
};

/// A node that took the task and let go of it, in ways that use up no retry.
struct Drop {
  NodeId node;
  std::uint32_t count = 0;
  std::uint32_t losses = 0;  ///< How often of these it was a transient node that could not go on.

  friend bool operator==(const Drop&, const Drop&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Drop> auto& r) {
  visit(r.node, r.count, r.losses);
}

/// The time that a node must have left to get a task, after an attempt was cut short.
struct TimeNeed {
  std::uint32_t seconds = 0;
  std::vector<std::string> parties = {};  ///< Sorted. Unless empty, it applies only to their nodes.

  [[nodiscard]] bool is_met_by(const Node& node) const;

  friend auto operator<=>(const TimeNeed&, const TimeNeed&) = default;
};

/// A proof as received from a node.
struct Evidence {
  Digest id;         ///< The SHA-256 of the document.
  Payload document;  ///< JSON (RFC 8785): circuit_id, proof and, except for a zkVM, public_signals.

  friend bool operator==(const Evidence&, const Evidence&) = default;
};

/// The files that a program wrote under /out.
struct WrittenFiles {
  TaskFiles files;
  Digest sha256;  ///< Caches files.sha256(), which is compared often.

  friend bool operator==(const WrittenFiles&, const WrittenFiles&) = default;
};

/// The output and resource usage of a run.
struct TaskResult {
  Payload output;
  Digest output_sha256;
  std::string log;
  bool log_truncated = false;
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;
  std::uint64_t execution_time_ms = 0;
  std::optional<Evidence> proof = {};
  BoxedOptional<WrittenFiles> written = {};  ///< Set if the task keeps files, even zero files.
  BoxedOptional<Segment> segment = {};       ///< For a segment: the position where it ended.
  BoxedOptional<protocol::LogCut> log_cut = {};
  BoxedOptional<StretchClaim> claim = {};  ///< Only with checkpoints, and only until it is judged.

  [[nodiscard]] RunResult run_result() const;

  /// Returns whether both runs agree; see RunResult.
  [[nodiscard]] bool matches(const TaskResult& other) const;

  /// Returns the result's payloads that are held in the content store.
  [[nodiscard]] std::vector<const Payload*> payloads() const;

  friend bool operator==(const TaskResult&, const TaskResult&) = default;
};

/// The coordinator's assessment of a node's result.
enum class Judgement : std::uint8_t {
  open,
  accepted,
  disputed,      ///< The result is wrong and counts against its node.
  inconclusive,  ///< The result was not confirmed, but an honest node could have produced it.
};

[[nodiscard]] std::span<const std::string_view> names_of(Judgement);
[[nodiscard]] std::string_view to_string(Judgement judgement);

/// A node's result for a run that ended with a deterministic outcome.
struct NodeResult {
  Lease lease;
  RunStatus outcome = RunStatus::ok;
  std::string detail;
  std::shared_ptr<const TaskResult> result;
  Judgement judgement = Judgement::open;
  /// Set if a quorum accepted the result as a vote, and took the task's result from another node.
  bool only_confirms = false;
  Rules rules = {};           ///< As the node declared them when it reported.
  bool on_probation = false;  ///< The result does not count unless others confirm it.
  Duration took{0};           ///< From the lease to the report. Not durable.
  Time reported_at = {};      ///< Zero for the results of releases up to 0.3.0.

  /// Returns whether the result has been accepted or still can be.
  [[nodiscard]] bool is_viable() const { return judgement <= Judgement::accepted; }

  friend bool operator==(const NodeResult& a, const NodeResult& b) {
    return a.lease == b.lease && a.outcome == b.outcome && a.detail == b.detail &&
           a.judgement == b.judgement && a.only_confirms == b.only_confirms && a.rules == b.rules &&
           a.on_probation == b.on_probation && *a.result == *b.result;
  }
};

/// The outcome of the coordinator's own run of a rank. The result holds hashes but no content.
struct CoordinatorRun {
  std::uint32_t rank = 0;
  RunStatus outcome = RunStatus::ok;
  std::shared_ptr<const TaskResult> result;
  Rules rules = kCurrentRules;  ///< Stored, because the run may outlast an upgrade.

  friend bool operator==(const CoordinatorRun& a, const CoordinatorRun& b) {
    return a.rank == b.rank && a.outcome == b.outcome && a.rules == b.rules &&
           *a.result == *b.result;
  }
};

/// Identifies the earlier task whose results a task reused instead of running.
struct Reused {
  TaskId task;
  Digest receipt;
  std::string engine;                      ///< The engine that the earlier task ran on.
  std::optional<std::uint64_t> seed = {};  ///< See TaskSpec::randomness().

  friend bool operator==(const Reused&, const Reused&) = default;
};

/// The copies of a task, which are started when it takes much longer than its siblings.
struct TaskCopies {
  std::uint32_t started = 0;
  bool won = false;              ///< They decided the result, so the slow run was not awaited.
  std::uint64_t typical_ms = 0;  ///< How long its siblings took, for use after a restart, or 0.

  friend bool operator==(const TaskCopies&, const TaskCopies&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaskCopies> auto& r) {
  visit(r.started, r.won, r.typical_ms);
}

enum class CheckOutcome : std::uint8_t { right, wrong, not_compared };

[[nodiscard]] std::span<const std::string_view> names_of(CheckOutcome);

/// The outcome of a run that the coordinator made after the task had completed.
struct LaterCheck {
  Time at = {};
  CheckOutcome outcome = CheckOutcome::not_compared;
  std::string detail = {};

  friend bool operator==(const LaterCheck&, const LaterCheck&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<LaterCheck> auto& r) {
  visit(r.at, {.name = "at"});
  visit(r.outcome, {.name = "outcome"});
  visit(r.detail, {.name = "detail", .help = "How it differs, or why it was not compared."});
}

/// The coordinator's record of a task. Published records are immutable; a change creates a new
/// record.
struct Task {
  TaskId id;
  std::shared_ptr<const TaskSpec> spec;
  TaskStatus status = TaskStatus::pending;
  std::uint32_t started = 0;  ///< Total number of leases granted.
  Time created_at;
  Time updated_at;
  Time not_before;                       ///< The end of the retry back-off.
  std::vector<Lease> leases;             ///< Live leases only.
  std::vector<NodeResult> node_results;  ///< Includes rejected results.
  std::vector<Attempt> failures;
  BoxedOptional<Plan> plan;  ///< For `automatic`: chosen with the first node.
  CheckState checks;
  std::uint8_t transient_losses = 0;  ///< Transient nodes that could not finish it.
  std::uint8_t excused_losses = 0;    ///< Leases that were lost to pre-emption, and used no retry.
  std::optional<RunStatus> reason;    ///< Why the task failed.
  std::shared_ptr<const TaskResult> assembled;  ///< The combined result of a gang's ranks.
  std::string detail;
  /// The log and resource usage of the last run that wrote a log but produced no result.
  std::shared_ptr<const TaskResult> aborted_run;
  BoxedOptional<Digest> receipt;                 ///< SHA-256 of the receipt, once completed.
  BoxedOptional<NodeId> handed_back_by;          ///< Temporarily avoided. Not durable.
  BoxedOptional<std::vector<Attempt>> refusals;  ///< From nodes that can never run the task.
  BoxedOptional<Reused> reused;
  BoxedOptional<TaskId> next;      ///< The next segment, which inherits this one's files.
  std::optional<double> progress;  ///< Progress of the current run, from 0 to 1. Not durable.
  /// Kept until the task ends, so that no node can make the coordinator run a rank twice.
  BoxedDefault<std::vector<CoordinatorRun>> coordinator_runs;
  BoxedDefault<TaskCopies> copies;
  BoxedDefault<std::vector<Drop>> drops;
  BoxedDefault<TimeNeed> time_need;
  std::shared_ptr<const TaskHistory> history;  ///< Null if there is nothing to keep.
  BoxedOptional<Stretches> stretches;          ///< Set if the task has checkpoints.
  BoxedOptional<LaterCheck> later_check;       ///< It changes neither the result nor the receipt.

  std::uint64_t commit = 0;  ///< The commit that wrote this record.

  /// Returns the effective verification: the plan's if there is a plan, otherwise the spec's.
  [[nodiscard]] const Verification& verification() const {
    return plan ? plan->verification : spec->verification;
  }

  /// Returns whether the task has had a later check with this outcome.
  [[nodiscard]] bool was_found(CheckOutcome outcome) const {
    return later_check && later_check->outcome == outcome;
  }

  /// Returns the accepted result that stands for a rank, or null.
  [[nodiscard]] const NodeResult* accepted(std::uint32_t rank) const;

  /// Returns the accepted result for a rank, otherwise one that awaits verification, or null.
  [[nodiscard]] const NodeResult* accepted_or_open(std::uint32_t rank) const;

  /// Returns the coordinator's own run of a rank, or null.
  [[nodiscard]] const CoordinatorRun* coordinator_run(std::uint32_t rank) const;

  /// Returns the accepted result, or the combined result of a gang. Returns null if there is none.
  [[nodiscard]] const TaskResult* result() const;

  /// Returns the file that the task wrote at `path` under /out, or null.
  [[nodiscard]] const TaskFile* written_file(std::string_view path) const;

  /// Returns the result, or `aborted_run` if the task failed without a result. May return null.
  [[nodiscard]] const TaskResult* last_run() const;

  /// Returns whether the task is a segment that asked to be continued.
  [[nodiscard]] bool wants_next() const;

  /// Returns the proof of the accepted result, or null.
  [[nodiscard]] const Evidence* evidence() const;
};

using TaskPtr = std::shared_ptr<const Task>;

}  // namespace vcp::model
