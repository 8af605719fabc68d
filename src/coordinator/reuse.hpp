// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "vcp/coordinator/views.hpp"
#include "vcp/mesh/task.hpp"
#include "vcp/store/backend.hpp"

/// Answers that are given again to equal tasks.
namespace vcp::coordinator {

/// What a task computes, as a key of Table::equal. Empty if its answer is its own: that of a proof,
/// which names the task, or of a training.
[[nodiscard]] std::string equality_key(const mesh::TaskSpec& spec);

/// The key of Table::equal under which a task is noted that the coordinator has run itself, to
/// refute other results with. Empty for any other task.
[[nodiscard]] std::string own_run_key(const mesh::Task& task);

/// Everything that a task was answered with that may be a file.
[[nodiscard]] std::vector<const mesh::Payload*> payloads_of(const mesh::Task& task);

/// Whether the coordinator has run an equal task itself, with another result.
[[nodiscard]] Result<bool> is_refuted(const store::Backend& backend, const TaskStore& tasks,
                                      const mesh::Task& task);

/// Adds the keys of Table::equal whose results the coordinator's own run for `checked` refutes, or
/// that cannot be read.
void add_refuted(const store::Backend& backend, const TaskStore& tasks, const mesh::Task& checked,
                 std::vector<std::string>& keys);

/// A task with an answer for an equal one.
struct Equal {
  mesh::TaskPtr task;
  mesh::Reused reused;
};

/// One that completed for the same owner, was verified at least as well as this one asks for, ran
/// on nodes that this one allows, and has not been put in doubt since. All but the first is checked
/// here and is no part of the key, so the keys of earlier releases stay valid.
[[nodiscard]] Result<std::optional<Equal>> find_equal(const store::Backend& backend,
                                                      const TaskStore& tasks,
                                                      const mesh::Core& core,
                                                      const mesh::TaskSpec& spec);

}  // namespace vcp::coordinator
