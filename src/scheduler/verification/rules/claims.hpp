// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "comparison.hpp"
#include "vcp/scheduler/reports.hpp"

/// Compares the claims on a stretch. They all begin at the task's verified state, but a node that
/// is stopped or slow pauses before the others do.
namespace vcp::scheduler {

[[nodiscard]] std::span<const Checkpoint> checkpoints_of(RunView run);

/// Returns how many intervals a run covers: one for each checkpoint, and one for an ending.
[[nodiscard]] std::size_t intervals_of(RunView run);

/// Returns the last checkpoint of a paused run and its state file. The run must have both.
[[nodiscard]] SavedState end_state_of(const TaskResult& paused);
[[nodiscard]] bool has_end_state(const TaskResult& run);

/// Returns whether `voter` claims all that `candidate` does. It may go on beyond a pause.
[[nodiscard]] bool confirms(RunView voter, RunView candidate);

/// Returns whether at least one of two runs is false.
[[nodiscard]] inline bool contradicts(RunView a, RunView b) {
  return !confirms(a, b) && !confirms(b, a);
}

/// Returns whether all open claims confirm `candidate`.
[[nodiscard]] bool all_confirm(const Task& task, RunView candidate);

/// Returns the results that have not been found wrong.
[[nodiscard]] std::vector<NodeResult> open_claims(const Task& task);
[[nodiscard]] bool has_open_claims(const Task& task);

/// Returns the rerun of a task that has one.
[[nodiscard]] const StretchRerun& rerun_of(const Task& task);

/// Returns with how many checkpoints all the claims begin alike. There must be at least one claim.
[[nodiscard]] std::size_t agreed_checkpoints(std::span<const NodeResult> claims);

/// Returns whether the task's leases only compute a state again, for the coordinator to start from.
[[nodiscard]] inline bool is_fetching_state(const Task& task) {
  return task.stretches && task.stretches->rerun && task.stretches->rerun->needs_state();
}

/// Describes how a range of intervals has passed its verification.
struct VerifiedRange {
  std::vector<NodeResult> vouchers = {};  ///< The claims that agree on it.
  /// The intervals of it that the coordinator ran, counted from 0 and without `rerun_end`.
  std::size_t rerun_begin = 0;
  std::size_t rerun_end = 0;

  [[nodiscard]] bool is_all_rerun(std::size_t intervals) const {
    return rerun_begin == 0 && rerun_end >= intervals;
  }
};

}  // namespace vcp::scheduler
