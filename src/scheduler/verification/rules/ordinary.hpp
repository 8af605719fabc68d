// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "next_step.hpp"

/// The rules for a task without checkpoints, in the order in which they apply.
namespace vcp::scheduler::ordinary {

/// Returns whether a quorum must get a referee, because it depends on nodes on probation.
[[nodiscard]] bool needs_referee(const Task& task, std::uint32_t rank);

/// Decides after the runs of a rank have ended. One failed rank is enough to conclude a gang.
[[nodiscard]] NextStep after_rank(const Task& task, const step::CloseRank& closed);

/// Returns whether the task takes part in the draw for audits, which it does at most once.
[[nodiscard]] bool may_be_audited(const Task& task);

/// Decides after the task's audit has been assigned or waived.
[[nodiscard]] NextStep after_assigning_audit(const Task& task);

/// Decides for results that are neither rerun nor audited.
[[nodiscard]] NextStep without_rerun(const Task& task);

/// Decides when the coordinator has done what it was asked for, or has given up.
[[nodiscard]] NextStep after_verdict(const Task& task, const Verdict& verdict);

/// Decides after rejected results have been added to the task's failures.
[[nodiscard]] NextStep after_rejections(const Task& task, bool retries_exhausted);

/// Decides after results have been accepted.
[[nodiscard]] NextStep after_acceptance(const Task& task);

}  // namespace vcp::scheduler::ordinary
