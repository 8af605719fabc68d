// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "retries/repair.hpp"
#include "retries/stages.hpp"
#include "step.hpp"

namespace vcp::server {

/// Takes one step of a round of repair; see retries/repair.hpp. Submits the repairs that are due in
/// a stage, and in its readers `with_dependents`. Pauses unless the round is over.
[[nodiscard]] Async<Result<RepairReport>> continue_round(RetryStep& step, const OwnedStage& first,
                                                         bool with_dependents);

/// Gives the stages of a round that is over back to retention. If they exceed its limit, they stay
/// until their marks lapse, so that the client can still collect the results.
[[nodiscard]] Async<Result<>> finish_round(const RetryStep& step, const RepairReport& report);

/// Takes a step of the repair of a set without its dependents, and finishes the round if it is
/// over.
[[nodiscard]] Async<Result<RepairReport>> repair_set_alone(RetryStep& step, const OwnedStage& set);

/// Pauses the round, and leaves in its report only what a step that is not the last one tells.
void pause_round(RetryStep& step, RepairReport& report);

}  // namespace vcp::server
