// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "comparison.hpp"
#include "vcp/scheduler/reports.hpp"

/// Compares the claims on a stretch. They all begin at the task's verified state, but a node that
/// is stopped or slow pauses before the others do.
namespace vcp::scheduler {

[[nodiscard]] std::span<const Checkpoint> checkpoints_of(RunView run);

/// Returns how many intervals a run covers: one for each checkpoint, and one for an ending.
[[nodiscard]] std::size_t intervals_of(RunView run);

/// Returns whether `voter` claims all that `candidate` does. It may go on beyond a pause.
[[nodiscard]] bool confirms(RunView voter, RunView candidate);

/// Returns whether at least one of two runs is false.
[[nodiscard]] inline bool contradicts(RunView a, RunView b) {
  return !confirms(a, b) && !confirms(b, a);
}

/// Returns the results that have not been found wrong.
[[nodiscard]] std::vector<NodeResult> open_claims(const Task& task);

/// Returns with how many checkpoints all the claims begin alike. There must be at least one claim.
[[nodiscard]] std::size_t agreed_checkpoints(std::span<const NodeResult> claims);

/// Returns whether the task's leases only compute a state again, for the coordinator to start from.
[[nodiscard]] inline bool is_fetching_state(const Task& task) {
  return task.stretches && task.stretches->rerun && task.stretches->rerun->needs_state();
}

/// Returns why no run of a live lease can have ended as the report says, or nullopt if one can.
[[nodiscard]] std::optional<std::string_view> find_flaw(const Task& task, const Report& report);

}  // namespace vcp::scheduler
