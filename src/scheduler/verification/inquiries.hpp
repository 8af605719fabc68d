// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "audits.hpp"
#include "clock.hpp"
#include "judge.hpp"
#include "placement/backlog.hpp"
#include "planner.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "relay.hpp"
#include "timers.hpp"
#include "vcp/scheduler/reports.hpp"
#include "workflows/lifecycle.hpp"

namespace vcp::scheduler {

/// The next step of a task that has checkpoints.
enum class NextStep : std::uint8_t {
  nothing,
  settle,  ///< Its claims or its plan have changed.
  verify,  ///< The coordinator must run its rerun.
  finish,  ///< Its ending has been accepted.
};

/// Decides whether the claims on a stretch pass, and has the coordinator run those of their
/// intervals that are disputed or sampled. docs/internals/checkpoints.md has the reasons.
class Inquiries {
 public:
  struct Parts {
    const StepClock& clock;
    const Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Planner& planner;
    Judge& judge;
    Backlog& backlog;
    Audits& audits;
    Lifecycle& lifecycle;
    Relay& relay;
  };
  explicit Inquiries(const Parts& parts) : parts_(parts) {}

  void restore(const Task& task);

  /// Judges a task that gets no more claims on its stretch, and has at least one.
  [[nodiscard]] NextStep decide(TaskEntry& entry);

  /// Takes the state that the task's rerun has been waiting for.
  void take_state(TaskEntry& entry, const TaskResult& supplied);

  /// Returns the next task whose state no node is left to supply. Its rerun now begins at the
  /// verified state, and the caller must have it run.
  [[nodiscard]] TaskEntry* take_unsupplied();
  [[nodiscard]] std::optional<Time> next_event() const { return reviews_.next(); }

  [[nodiscard]] NextStep apply(TaskEntry& entry, const Verdict& verdict);

 private:
  /// Intervals of the open claims, counted from 0 and without `end`.
  struct Window {
    RerunPurpose purpose = RerunPurpose::check;
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  [[nodiscard]] bool admit_team(Task& task);
  [[nodiscard]] std::optional<Window> choose_window(const Task& task);
  [[nodiscard]] NextStep open(TaskEntry& entry, const Window& window);
  [[nodiscard]] NextStep do_without_run(TaskEntry& entry, const Verdict& verdict);
  [[nodiscard]] NextStep follow_conviction(TaskEntry& entry, const CoordinatorRun& truth,
                                           VerifiedRange range, std::vector<Attempt> refuted);
  [[nodiscard]] NextStep pass(TaskEntry& entry, const VerifiedRange& range);
  [[nodiscard]] NextStep advance_to(TaskEntry& entry, const TaskResult& paused,
                                    const VerifiedRange& range);
  std::vector<Attempt> convict(Task& task, RunView truth, bool by_votes);

  const Parts parts_;
  KeyedTimers<TaskId> reviews_;  // When to see whether a node may still supply a task's state.
};

}  // namespace vcp::scheduler
