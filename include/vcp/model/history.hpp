// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "vcp/model/task.hpp"

/// Reads and extends the history of a task's attempts.
namespace vcp::model {

/// The most ended leases that a task keeps, which is enough for the largest gang.
inline constexpr std::size_t kMaxEndedLeases = 1'000;

/// Returns the log of a run that a node has reported.
[[nodiscard]] AttemptLog log_of(Epoch epoch, const TaskResult& run);

/// Returns the log that the history has of a lease, or null.
[[nodiscard]] const AttemptLog* find_log(const Task& task, Epoch epoch);

/// Adds leases to the history, unless the task must not reveal its nodes. The oldest make room.
void add_ended_leases(Task& task, std::span<const EndedLease> ended);

/// Adds logs to the history, or replaces those of the same leases. Ignores empty logs, and all logs
/// that could contain a node's private data. The caller of the scheduler limits their size.
void add_logs(Task& task, std::vector<AttemptLog> logs);

}  // namespace vcp::model
