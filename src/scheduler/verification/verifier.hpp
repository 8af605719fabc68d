// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "audits.hpp"
#include "disagreements.hpp"
#include "draws/credits.hpp"
#include "judge.hpp"
#include "placement/backlog.hpp"
#include "placement/prefetch.hpp"
#include "placement/refusals.hpp"
#include "planner.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/result_files.hpp"
#include "records/tasks.hpp"
#include "rules/next_step.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/reports.hpp"
#include "verified_work.hpp"
#include "workflows/lifecycle.hpp"
#include "workflows/segments.hpp"

namespace vcp::scheduler {

/// Takes a task from its nodes' reports, through verification, to its end. No result is accepted
/// without the verification that the task requires.
///
/// The functions in rules/ only decide. This class acts: each `take` performs one step and returns
/// the next. docs/internals/verification.md is a guide to both.
class Verifier {
 public:
  struct Parts {
    const StepClock& clock;
    Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Planner& planner;
    Judge& judge;
    Disagreements& disagreements;
    Draws& draws;
    Credits& credits;
    Prefetch& prefetch;
    Backlog& backlog;
    Refusals& refusals;
    ResultFiles& files;
    Audits& audits;
    Lifecycle& lifecycle;
    Segments& segments;
  };
  explicit Verifier(const Parts& parts) : parts_(parts) {}

  /// Applies a node's report. See Scheduler::report.
  [[nodiscard]] Result<TaskPtr> report(const Report& report);

  /// Resumes the verification of a task after a restart.
  void restore(const Task& task);

  /// Applies the verdict to a task in verification. Does nothing if the task has already ended.
  void verified(const TaskId& id, const Verdict& verdict);

  /// Re-evaluates a rank after the runs that count for it have changed.
  void settle(TaskEntry& entry, std::uint32_t rank) { run(entry, step::CountVotes{rank}); }

  /// Concludes the quorums that can get no more runs to confirm them or to decide their gas.
  void settle_without_more_runs();

  /// Lets the coordinator do without the states that no node is left to supply, and settle the
  /// disagreements that no node is left to decide.
  void advance();
  [[nodiscard]] std::optional<Time> next_event() const {
    return earlier(state_waits_.next(), parts_.disagreements.next_event());
  }

  void publish(Changes& changes);

 private:
  void end_lease(TaskEntry& entry, Lease lease, const Report& report);
  void add_result(TaskEntry& entry, const Node& node, Lease lease, const Report& report);
  [[nodiscard]] TaskEntry* find_verifying(const TaskId& id);
  [[nodiscard]] bool admit_team(Task& task);
  [[nodiscard]] NextStep await_verdict(TaskEntry& entry);

  // Defined in settlement.cpp.
  void review_disagreements();
  void call_referee_if_stuck(TaskEntry& entry);
  void trust_again(TaskEntry& entry);
  [[nodiscard]] NextStep leave_unsettled(TaskEntry& entry);

  void run(TaskEntry& entry, NextStep next);
  static NextStep take(TaskEntry&, const step::Stop& stop) { return stop; }

  // Defined in verifier.cpp.
  NextStep take(TaskEntry& entry, const step::CountVotes& count);
  NextStep take(TaskEntry& entry, const step::AwaitRuns&);
  NextStep take(TaskEntry& entry, const step::Rerun&);
  NextStep take(TaskEntry& entry, const step::Finish&);
  NextStep take(TaskEntry& entry, const step::Fail& failure);
  NextStep take(TaskEntry& entry, const step::FailUnchecked& failure);

  // Defined in ordinary_steps.cpp.
  NextStep take(TaskEntry& entry, const step::CloseRank& close);
  NextStep take(TaskEntry& entry, const step::AwaitOtherRanks& await);
  NextStep take(TaskEntry& entry, const step::DrawChecks&);
  NextStep take(TaskEntry& entry, const step::ReassignAudit&);
  NextStep take(TaskEntry& entry, const step::AcceptResults&);
  NextStep take(TaskEntry& entry, const step::CheckProof&);
  NextStep take(TaskEntry& entry, const step::AssembleOutputs&);
  NextStep take(TaskEntry& entry, const step::ApplyVerdict& apply);
  NextStep take(TaskEntry& entry, const step::RecordRejections& record);
  NextStep take(TaskEntry& entry, const step::Retry&);

  // Defined in checkpointed_steps.cpp.
  NextStep take(TaskEntry& entry, const step::CloseStretch&);
  NextStep take(TaskEntry& entry, const step::DrawRecheck&);
  NextStep take(TaskEntry& entry, const step::DrawAudit&);
  NextStep take(TaskEntry& entry, const step::AcceptMajority&);
  NextStep take(TaskEntry& entry, const step::OpenRerun& open);
  NextStep take(TaskEntry& entry, const step::RerunFrom& from);
  NextStep take(TaskEntry& entry, const step::RerunFromVerifiedState&);
  NextStep take(TaskEntry& entry, const step::JudgeClaims& judge);
  NextStep take(TaskEntry& entry, const step::Advance& to);
  NextStep take(TaskEntry& entry, const step::AcceptEnding& ending);
  NextStep take(TaskEntry& entry, const step::RepeatStretch& repeat);
  NextStep take(TaskEntry& entry, const step::ReplaceLostState&);

  const Parts parts_;
  VerifiedWork work_{parts_.clock, parts_.nodes};
  std::vector<TaskId> to_verify_;
  KeyedTimers<TaskId> state_waits_;  // The tasks whose reruns wait for a state from a node.
};

}  // namespace vcp::scheduler
