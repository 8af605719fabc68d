// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "vcp/scheduler/model.hpp"

/// Compares a completed task with a run that the coordinator has made since.
namespace vcp::scheduler {

/// The coordinator's run of a whole task, with the task's inputs and random numbers.
struct OwnResult {
  std::vector<CoordinatorRun> ranks = {};
  std::optional<CheckpointHash> checkpoints = {};  ///< It is set if the run had checkpoints.
};

/// A node whose accepted answer differs from that run.
struct Culprit {
  Lease lease;
  bool is_doubt = false;  ///< See Offence.
};

struct Finding {
  TaskId task;
  CheckOutcome outcome = CheckOutcome::not_compared;
  std::string detail = {};
  bool is_doubt = false;  ///< The result is wrong, but a difference in rules may explain that.
  /// A wrong result has none if several nodes took turns, and any of them may have spoilt it.
  std::vector<Culprit> culprits = {};
};

/// Judges the ranks that `own` has. It blames an answer exactly as a recheck would.
[[nodiscard]] Finding judge_completed(const Task& task, const OwnResult& own);

}  // namespace vcp::scheduler
