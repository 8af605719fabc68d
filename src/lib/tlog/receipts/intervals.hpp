// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "member.hpp"

/// Reads what the receipt of a task with checkpoints says about the intervals of its run.
namespace vcp::log {

[[nodiscard]] bool has_checkpoints(Member receipt);

/// Returns whether `checkpoints` is in the receipts that need it and in no others, is well-formed,
/// and lists every interval as rerun if the receipt claims to be rechecked.
[[nodiscard]] bool are_intervals_consistent(Member receipt, bool is_rechecked);

/// Returns whether `auto` planned anew when other nodes took over. The receipt has the last plan.
[[nodiscard]] bool has_several_plans(Member receipt);

/// Returns whether the coordinator ran the interval in which the program ended.
[[nodiscard]] bool is_ending_rerun(Member receipt);

/// Returns whether the receipt's interval follows from a submission's `checkpoint_gas`, which is
/// null if it was left out.
[[nodiscard]] bool has_interval_for(Member checkpoint_gas, Member receipt);

}  // namespace vcp::log
