// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "audits.hpp"
#include "draws/credits.hpp"
#include "inquiries.hpp"
#include "judge.hpp"
#include "placement/backlog.hpp"
#include "placement/refusals.hpp"
#include "planner.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/result_files.hpp"
#include "records/tasks.hpp"
#include "rules/quorum.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/reports.hpp"
#include "workflows/lifecycle.hpp"
#include "workflows/segments.hpp"

namespace vcp::scheduler {

/// Takes a task from its nodes' reports, through verification, to its end. No result is accepted
/// without the verification that the task requires.
class Verifier {
 public:
  struct Parts {
    Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Planner& planner;
    Judge& judge;
    Credits& credits;
    Backlog& backlog;
    Refusals& refusals;
    ResultFiles& files;
    Audits& audits;
    Lifecycle& lifecycle;
    Segments& segments;
    Inquiries& inquiries;
  };
  explicit Verifier(const Parts& parts) : parts_(parts) {}

  /// Applies a node's report. See Scheduler::report.
  [[nodiscard]] Result<TaskPtr> report(const Report& report);

  /// Asks the coordinator to verify a task whose status is `verifying`.
  void request_verification(const TaskId& id) { to_verify_.push_back(id); }

  /// Applies the verdict to a task in verification. Does nothing if the task has already ended.
  void verified(const TaskId& id, const Verdict& verdict);

  /// Re-evaluates a rank after the runs that count for it have changed.
  void settle(TaskEntry& entry, std::uint32_t rank);

  /// Concludes the quorums that can get no more runs to confirm them or to decide their gas.
  void settle_without_more_runs();

  /// Lets the coordinator do without the states that no node is left to supply.
  void advance();

  void publish(Changes& changes);

 private:
  void end_lease(TaskEntry& entry, Lease lease, const Report& report);
  void accept_rank(TaskEntry& entry, std::uint32_t rank, const Tally& current);
  void conclude(TaskEntry& entry);
  void begin_verification(TaskEntry& entry);
  void take(TaskEntry& entry, NextStep step);
  void do_without_referee(TaskEntry& entry);
  void retry_elsewhere(TaskEntry& entry, std::vector<Attempt> rejected);
  void finish(TaskEntry& entry);
  [[nodiscard]] TaskEntry* find_verifying(const TaskId& id);

  const Parts parts_;
  std::vector<TaskId> to_verify_;
};

}  // namespace vcp::scheduler
