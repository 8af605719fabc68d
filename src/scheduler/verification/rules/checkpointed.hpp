// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "next_step.hpp"

/// The rules for a stretch of a task with checkpoints, in the order in which they apply.
/// docs/internals/checkpoints.md has the reasons.
namespace vcp::scheduler::checkpointed {

/// Decides on a stretch that gets no more claims, and has at least one.
[[nodiscard]] NextStep after_claims(const Task& task);

/// Plans a rerun of the best claim's intervals [begin, end), which are counted from 0.
[[nodiscard]] NextStep rerun_intervals(const Task& task, RerunPurpose purpose, std::size_t begin,
                                       std::size_t end);

/// Decides when the coordinator has done the task's rerun, or has given up.
[[nodiscard]] NextStep after_verdict(const Task& task, const Verdict& verdict);

/// Returns whether the coordinator paused before the end of the task's rerun.
[[nodiscard]] bool has_stopped_early(const Task& task, const CoordinatorRun& truth);

/// Decides after such a run has convicted nobody. It continues only if it has made progress.
[[nodiscard]] NextStep after_early_stop(const Task& task, const CoordinatorRun& truth);

/// Decides after the claims have been compared with the coordinator's run. If it has convicted
/// some, the later intervals of the others stay open, because the run says nothing about them.
[[nodiscard]] NextStep after_rerun(const Task& task, const CoordinatorRun& truth,
                                   VerifiedRange range, std::vector<Attempt> refuted);

/// Returns whether a recheck has refuted some nodes, and the verified state holds work of others.
[[nodiscard]] bool has_work_of_sound_nodes(const Task& task);

/// Decides after convictions have been added to the task's failures.
[[nodiscard]] NextStep after_convictions(const Task& task, bool retries_exhausted);

/// Returns the step that accepts the shortest open claim, which all others must confirm.
[[nodiscard]] NextStep accept(const Task& task, VerifiedRange range);

/// Decides after the verified state has advanced.
[[nodiscard]] NextStep after_advance(const Task& task, const std::string& timeout_hint);

}  // namespace vcp::scheduler::checkpointed
