// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "claims.hpp"
#include "vcp/scheduler/reports.hpp"

/// Lists everything that verification can do with a task. The rules in this folder
/// choose a step, and Verifier takes it.
namespace vcp::scheduler {
namespace step {

// --- Steps of any task

struct Stop {};       ///< Does nothing until the next report, verdict or timer.
struct AwaitRuns {};  ///< Queues the task for the runs that it still needs.
struct Rerun {};      ///< Asks the coordinator to run the task, or the intervals in question.
struct Finish {};     ///< Ends the task according to its accepted results.

struct CountVotes {
  std::uint32_t rank = 0;
};

struct Fail {
  RunStatus reason = RunStatus::no_agreement;
  std::string detail;
  std::vector<Attempt> failures = {};  ///< Added to the task's failures.
};

/// Fails a task because the coordinator cannot do a rerun that the task depends on.
struct FailUnchecked {
  Verdict verdict;
};

// --- Steps of an ordinary task

/// Ends the runs of a rank that has a winner.
struct CloseRank {
  std::uint32_t rank = 0;
  const NodeResult* winner = nullptr;  ///< Points into the task's record.
  bool is_fallback = false;            ///< It wins because no further node can confirm it.
  bool is_failure = false;             ///< It is a failure that no other result contests.
};

struct AwaitOtherRanks {
  bool was_seeking_node = false;  ///< The task may be queued for the rank that has just closed.
};

struct DrawChecks {};       ///< Draws whether the results are rechecked or audited.
struct ReassignAudit {};    ///< Gives the coordinator's audit to a node, or waives it.
struct AcceptResults {};    ///< Accepts the winning results without a rerun.
struct CheckProof {};       ///< Asks the coordinator to verify the result's proof.
struct AssembleOutputs {};  ///< Asks the coordinator to join the accepted outputs of a gang.
struct Retry {};            ///< Queues the task again after a back-off.

/// Judges the open results by the coordinator's runs, or by its check of a proof.
struct ApplyVerdict {
  Verdict verdict;
  bool has_rerun = false;
};

/// Counts as failures the results whose rejection has left a rank without any.
struct RecordRejections {
  std::vector<Attempt> rejected;
};

// --- Steps of a task with checkpoints

struct CloseStretch {};    ///< Ends the runs of a stretch that gets no more claims.
struct DrawRecheck {};     ///< Draws the intervals to recheck, if any.
struct DrawAudit {};       ///< Draws the interval to audit, if any.
struct AcceptMajority {};  ///< Accepts the claim with the most votes, and convicts the outvoted.

/// Prepares a rerun, and asks a node for its starting state if it needs one.
struct OpenRerun {
  StretchRerun rerun;
};

/// Continues the rerun from the end of a paused run that began at the verified state.
struct RerunFrom {
  std::shared_ptr<const TaskResult> paused;
};

struct RerunFromVerifiedState {};  ///< Starts the rerun without a state from a node.

/// Convicts the claims that contradict the coordinator's run.
struct JudgeClaims {
  Verdict verdict;
  CoordinatorRun truth;  ///< That run, as a claim that begins at the verified state.
};

/// Makes the end of a paused run the verified state.
struct Advance {
  std::shared_ptr<const TaskResult> paused;
  VerifiedRange range;
  std::string timeout_hint = {};      ///< the node's detail, which matters only if the time is up
  std::vector<Attempt> refuted = {};  ///< the claims that this run of the coordinator has convicted
};

/// Accepts the open claims, which agree on how the program ended.
struct AcceptEnding {
  VerifiedRange range;
};

/// Counts convictions as failures, because the nodes have made no progress.
struct RepeatStretch {
  std::vector<Attempt> refuted;
  bool rolls_back = false;  ///< The task first returns to its rollback point.
};

/// Repeats the work that led to a state whose file the coordinator cannot load.
struct ReplaceLostState {};

}  // namespace step

using NextStep =
    std::variant<step::Stop, step::AwaitRuns, step::Rerun, step::Finish, step::CountVotes,
                 step::Fail, step::FailUnchecked, step::CloseRank, step::AwaitOtherRanks,
                 step::DrawChecks, step::ReassignAudit, step::AcceptResults, step::CheckProof,
                 step::AssembleOutputs, step::Retry, step::ApplyVerdict, step::RecordRejections,
                 step::CloseStretch, step::DrawRecheck, step::DrawAudit, step::AcceptMajority,
                 step::OpenRerun, step::RerunFrom, step::RerunFromVerifiedState, step::JudgeClaims,
                 step::Advance, step::AcceptEnding, step::RepeatStretch, step::ReplaceLostState>;

}  // namespace vcp::scheduler
