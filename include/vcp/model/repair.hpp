// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/model/task.hpp"

/// A repair runs a task with a doubtful result again, with the same random numbers.
/// docs/internals/verification.md says when its result replaces the old one, and why.
namespace vcp::model {

/// Turns a copy of the specification of `old`, or of its first segment, into that of its repair.
void make_repair_of(const Task& old, TaskSpec& spec);

[[nodiscard]] AnswerDigest digest_of(const NodeResult& answer);

/// Returns whether a task has accepted another result than `old`, apart from the gas.
[[nodiscard]] bool differs_from(const Task& task, const Repair& old);

/// Returns whether the task is a repair that has ended and takes the old task's place.
[[nodiscard]] bool replaces_result(const Task& repair);

/// Returns whether it does so with another result.
[[nodiscard]] bool changes_result(const Task& repair);

/// Returns whether the coordinator ran the whole task itself.
[[nodiscard]] bool is_wholly_rechecked(const Task& task);

}  // namespace vcp::model
