// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "audits.hpp"
#include "clock.hpp"
#include "lifecycle.hpp"
#include "placement/backlog.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "relay.hpp"
#include "replication/judge.hpp"
#include "replication/planner.hpp"
#include "timers.hpp"
#include "vcp/scheduler/reports.hpp"

namespace vcp::scheduler {

/// The next step of a task that has checkpoints.
enum class NextStep : std::uint8_t {
  nothing,
  settle,  ///< Its claims or its plan have changed.
  verify,  ///< The coordinator must run its inquiry.
  finish,  ///< Its ending has been accepted.
};

/// Decides whether the claims on a stretch pass, and has the coordinator run those of their
/// intervals that are disputed or sampled. docs/internals/checkpoints.md has the reasons.
class Inquiries {
 public:
  Inquiries(const StepClock& clock, const Nodes& nodes, Tasks& tasks, Leases& leases,
            Planner& planner, Judge& judge, Backlog& backlog, Audits& audits, Lifecycle& lifecycle,
            Relay& relay)
      : clock_(clock),
        nodes_(nodes),
        tasks_(tasks),
        leases_(leases),
        planner_(planner),
        judge_(judge),
        backlog_(backlog),
        audits_(audits),
        lifecycle_(lifecycle),
        relay_(relay) {}

  void restore(const Task& task);

  /// Judges a task that gets no more claims on its stretch, and has at least one.
  [[nodiscard]] NextStep decide(TaskEntry& entry);

  /// Takes the state that the task's inquiry has been waiting for.
  void take_state(TaskEntry& entry, const TaskResult& supplied);

  /// Returns the next task whose state no node is left to supply. Its inquiry now begins at the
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
                                           Passage passage, std::vector<Attempt> refuted);
  [[nodiscard]] NextStep pass(TaskEntry& entry, const Passage& passage);
  [[nodiscard]] NextStep advance_to(TaskEntry& entry, const TaskResult& paused,
                                    const Passage& passage);
  std::vector<Attempt> convict(Task& task, RunView truth, bool by_votes);

  const StepClock& clock_;
  const Nodes& nodes_;
  Tasks& tasks_;
  Leases& leases_;
  Planner& planner_;
  Judge& judge_;
  Backlog& backlog_;
  Audits& audits_;
  Lifecycle& lifecycle_;
  Relay& relay_;
  KeyedTimers<TaskId> reviews_;  // When to see whether a node may still supply a task's state.
};

}  // namespace vcp::scheduler
