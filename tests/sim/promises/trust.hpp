// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>

#include "vcp/scheduler/scheduler.hpp"

namespace vcp::sim {

/// Returns which promise of docs/internals/verification.md an ended task breaks, if any. Compares
/// the results with the ground truth, without using the coordinator's comparison functions.
[[nodiscard]] std::optional<std::string> broken_trust(const model::Task& task,
                                                      const std::set<NodeId>& liars);

/// Performs the same check for a task that is reusing the result of `original`. `original` is null
/// if it cannot be read.
[[nodiscard]] std::optional<std::string> broken_reuse(const model::Task& task,
                                                      const model::TaskPtr& original,
                                                      const scheduler::Scheduler& scheduler);

}  // namespace vcp::sim
