// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/checkpoint.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/kept_log.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/check_record.hpp"
#include "vcp/model/payload.hpp"

/// The record that a task with checkpoints holds between its stretches. None of it grows with
/// the length of the task. docs/internals/checkpoints.md describes how it is used.
namespace vcp {

template <class Visitor>
void describe(Visitor& visit, Is<KeptLog> auto& r) {
  visit(r.text, r.cut_at, r.omitted);
}

}  // namespace vcp

namespace vcp::model {

/// The most checkpoints that the coordinator asks of one stretch.
inline constexpr std::uint64_t kMaxStretchIntervals = 4'096;

/// The most nodes that a task remembers as having vouched for it.
inline constexpr std::size_t kMaxVouchers = 1'000;

/// A checkpoint and its state file.
struct SavedState {
  Checkpoint checkpoint;
  Payload file;  ///< Never inline. It has no `content` once the task has ended.

  friend bool operator==(const SavedState&, const SavedState&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<SavedState> auto& r) {
  visit(r.checkpoint, r.file);
}

/// The members that the result of a stretch has beyond those of any other run.
struct StretchClaim {
  std::vector<Checkpoint> checkpoints = {};  ///< The checkpoints after the run's starting state.
  Payload state = {};  ///< If the run is `paused`: the last one's state file, never inline.

  friend bool operator==(const StretchClaim&, const StretchClaim&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<StretchClaim> auto& r) {
  visit(r.checkpoints, r.state);
}

/// A node that has held a lease of the task.
struct Seat {
  NodeId node;
  Time held_at;  ///< When it registered, which tells it from other nodes of its name.
};

template <class Visitor>
void describe(Visitor& visit, Is<Seat> auto& r) {
  visit(r.node, r.held_at);
}

/// A node whose word was needed for a part of the task that the coordinator did not run.
struct Voucher {
  NodeId node;
  Time held_at;  ///< When it got its first lease, which tells it from other nodes of its name.
  std::optional<TokenId> joined_with = {};  ///< Set if the node is ephemeral.
  bool on_probation = false;                ///< Its word was taken while it was on probation.
};

template <class Visitor>
void describe(Visitor& visit, Is<Voucher> auto& r) {
  visit(r.node, r.held_at);
  visit(r.joined_with, {.since = 7});
  visit(r.on_probation, {.since = 7});
}

/// The distance between checkpoints that a run had before it was resumed with another.
struct EarlierInterval {
  std::uint64_t gas = 0;
  std::uint64_t last = 0;  ///< The number of the last checkpoint to which it applies.
};

template <class Visitor>
void describe(Visitor& visit, Is<EarlierInterval> auto& r) {
  visit(r.gas, r.last);
}

/// The part of a run that has passed the task's verification.
struct VerifiedPart {
  std::optional<SavedState> state = {};  ///< Unset at the beginning.
  CheckRecord checks = {};
  std::uint64_t stretches = 0;
  std::uint64_t time_used_ms = 0;  ///< It counts against the task's time limit.
  std::uint64_t leased_ms = 0;     ///< The same, with downloads and waits on the nodes.
  Time at = {};                    ///< When it last grew, or zero.
  KeptLog log = {};                ///< Moves to the task's result or `aborted_run` at the end.

  std::vector<Voucher> vouchers = {};                   ///< At most kMaxVouchers, oldest first.
  std::vector<EarlierInterval> earlier_intervals = {};  ///< In the order of the run.

  [[nodiscard]] std::uint64_t gas() const { return state ? state->checkpoint.gas : 0; }
};

template <class Visitor>
void describe(Visitor& visit, Is<VerifiedPart> auto& r) {
  visit(r.state, r.checks, r.stretches, r.time_used_ms, r.leased_ms, r.at, r.log, r.vouchers);
  visit(r.earlier_intervals, {.since = 7});
}

/// The reason why the coordinator runs a task itself, which decides how hard it tries.
enum class RerunPurpose : std::uint8_t {
  audit,    ///< The quorum stands without the run, and a further node can take its place.
  check,    ///< The task asks for the run.
  dispute,  ///< Nothing else can settle the quorum.
};

/// The coordinator's run of some intervals of the open claims.
struct StretchRerun {
  RerunPurpose purpose = RerunPurpose::check;
  std::uint64_t first = 0;  ///< How many intervals of the claims come before the first to check.
  /// The checkpoints before the next interval to run, on which all open claims agree.
  std::vector<Checkpoint> skipped = {};
  std::optional<SavedState> from = {};  ///< The last of these, once a node has supplied it.
  KeptLog log = {};                     ///< The program's log up to there.
  std::uint64_t until_gas = 0;
  std::vector<NodeId> asked = {};  ///< The nodes that were asked for that state.

  /// Returns whether the run has to wait for a node to compute its starting state again.
  [[nodiscard]] bool needs_state() const { return !skipped.empty() && !from; }
};

template <class Visitor>
void describe(Visitor& visit, Is<StretchRerun> auto& r) {
  visit(r.purpose, r.first, r.skipped, r.from, r.log, r.until_gas, r.asked);
}

/// The progress of a task with checkpoints. Its live leases and open results all begin at
/// `verified`.
struct Stretches {
  VerifiedPart verified = {};
  std::uint64_t until_gas = 0;       ///< Where the current stretch ends.
  std::uint64_t interval_ms = 0;     ///< How long the slowest replica takes for one.
  std::uint32_t started_before = 0;  ///< Task::started when `verified` last grew.
  std::vector<Seat> seats = {};      ///< The nodes for which the next leases wait.
  std::optional<StretchRerun> rerun = {};

  std::vector<NodeId> team = {};  ///< The nodes whose claims were judged last. Sorted.
  /// The point at which that team took over. The task returns to it if all of them are wrong.
  std::optional<VerifiedPart> rollback_point = {};
  std::uint32_t planned_teams = 0;  ///< For `automatic`: how many teams the task has had.
  double wrong = 0;                 ///< For `automatic`: the sum of their plans' risks.

  std::optional<Time> unfit_since = {};  ///< When it began to wait for a node that can continue it.
  std::vector<NodeId> slow_nodes = {};   ///< They held up the other replicas when they last ran.
  std::uint32_t lost_states = 0;  ///< How often the coordinator could not load one of its states.

  /// Set if the task was resumed: the task that began the run, and gave it its random numbers.
  std::optional<TaskId> first_task = {};
  /// The progress from which a retry can continue. It is set only in the cycle in which the task
  /// ends, for the coordinator to take. Not durable.
  std::shared_ptr<const Stretches> resumable = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<Stretches> auto& r) {
  visit(r.verified, r.until_gas, r.interval_ms, r.started_before, r.seats, r.rerun, r.team,
        r.rollback_point, r.planned_teams, r.wrong);
  visit(r.first_task, {.since = 7});
  visit(r.unfit_since, {.since = 7});
  visit(r.slow_nodes, {.since = 7});
  visit(r.lost_states, {.since = 7});
}

struct Task;

/// The part of a task that a node or the coordinator has to run.
struct StretchToRun {
  const SavedState* from = nullptr;  ///< Points into the task's record. Null for the beginning.
  std::uint64_t until_gas = 0;
  std::uint32_t time_limit_sec = 0;  ///< May exceed an hour, because an interval may.
  std::optional<TaskId> first_task = {};
};

/// Returns the stretch of a task's live leases. The task must have checkpoints.
[[nodiscard]] StretchToRun leased_stretch(const Task& task);

/// Returns the stretch that the coordinator must run for a task with checkpoints in verification.
/// If its time runs out after a checkpoint, the run may pause there, and is then asked to go on.
[[nodiscard]] StretchToRun stretch_to_rerun(const Task& task);

/// Returns the content that holds the task's verified state, if it has one.
[[nodiscard]] std::optional<Digest> verified_state_file(const Task& task);

/// Returns the state files that the record holds apart from those in its results. A file appears
/// once for each reference.
[[nodiscard]] std::vector<const Payload*> kept_states(const Task& task);

}  // namespace vcp::model
