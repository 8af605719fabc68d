// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "vcp/scheduler/model.hpp"

/// Sizes the stretches of a task, and keeps the account of its time.
namespace vcp::scheduler {

/// Applies `edit` to the progress of a task with checkpoints, which is immutable in its box.
void edit_stretches(Task& task, auto edit) {
  Stretches stretches = *task.stretches;
  edit(stretches);
  task.stretches = std::move(stretches);
}

/// Returns the progress of a task with checkpoints that has not begun.
[[nodiscard]] Stretches first_stretch(const TaskSpec& spec);

/// Returns the gas count at which the stretch after the verified state ends.
[[nodiscard]] std::uint64_t end_of_next_stretch(const TaskSpec& spec, const Stretches& stretches);

/// Returns how long a node took for the first `intervals` of its claim.
[[nodiscard]] std::uint64_t time_for(const NodeResult& claim, std::size_t intervals);

/// Counts the time that the first `intervals` of the claims took, and updates the task's speed.
void note_time(Stretches& stretches, std::span<const NodeResult> claims, std::size_t intervals);

[[nodiscard]] bool is_out_of_time(const Task& task);

/// Releases the states of a task with checkpoints that is ending. If it has no result, its log
/// moves to `aborted_run`.
void close_stretches(Task& task);

}  // namespace vcp::scheduler
