// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>

#include "next_step.hpp"

/// Decides whether a rank has enough results. This is the first decision for both kinds of task.
namespace vcp::scheduler {

/// Decides after the runs of a rank have changed. `has_other_nodes` says whether a further node
/// could run the task. It is slow, so it is called only if the decision depends on it.
[[nodiscard]] NextStep after_votes(const Task& task, std::uint32_t rank,
                                   const std::function<bool()>& has_other_nodes);

/// Decides for a task that can get no more runs to confirm a quorum or to decide its gas.
[[nodiscard]] NextStep after_last_vote(const Task& task, std::uint32_t rank);

}  // namespace vcp::scheduler
