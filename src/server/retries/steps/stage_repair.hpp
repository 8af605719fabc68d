// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "retries/repair.hpp"
#include "step.hpp"

namespace vcp::server {

/// Submits the repairs that are due in the stage of `report`, one page per commit, and then the
/// rows that a false failure has cancelled. Counts the stage's results in `report`.
[[nodiscard]] Async<Result<>> repair_stage(const RetryStep& step, const RetryOptions& options,
                                           const RepairRound& round, RepairedStage& report);

}  // namespace vcp::server
