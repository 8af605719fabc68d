// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>

#include "retries/steps/pipeline.hpp"
#include "sim/promises/promises.hpp"

namespace vcp::sim {

[[nodiscard]] bool is_in_doubt(const server::Views& views, const model::Task& task);

/// Checks what a repair with dependents has left if it found nothing to do, and no task is running:
/// no doubt that it could remove, and no row or stage that a refuted result has cancelled. It may
/// leave what it says that it refuses, and the rows of the sets that their owners have `reopened`.
void check_idle_repair(Promises& promises, const server::Views& views,
                       const server::OwnedStage& first, const server::RetriedPipeline& outcome,
                       const std::set<model::WorkId>& reopened);

}  // namespace vcp::sim
