// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "records/records.hpp"
#include "task_store.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// Reuse of results between equal tasks.
namespace vcp::server {

/// Returns the key in Table::equal that identifies a task's computation. Returns an empty string if
/// the result cannot be reused, as for training, segments, and proofs (which name their task).
[[nodiscard]] std::string equality_key(const model::TaskSpec& spec);

/// Returns the key in Table::equal for a task that the coordinator has run itself, which can refute
/// other results. Returns an empty string for any other task.
[[nodiscard]] std::string own_run_key(const model::Task& task);

/// Returns the key in Table::equal for a task with a seed that is in no set and does not ask for
/// reuse, and an empty string for any other. Such entries serve only `find_same_runs`.
[[nodiscard]] std::string lone_seeded_key(const model::TaskSpec& spec);

/// Returns completed tasks of the same owner with the same inputs and the same seed. The index has
/// only the latest one of each verification mode.
[[nodiscard]] Result<std::vector<model::TaskPtr>> find_same_runs(const store::Backend& backend,
                                                                 const TaskStore& tasks,
                                                                 const model::TaskSpec& spec);

/// Returns the payloads of a task's results that are in the content store.
[[nodiscard]] std::vector<const model::Payload*> payloads_of(const model::Task& task);

/// Returns whether the coordinator has run an equal task itself and got a different result.
[[nodiscard]] Result<bool> is_refuted(const store::Backend& backend, const TaskStore& tasks,
                                      const model::Task& task);

/// Appends the keys of Table::equal whose tasks cannot be read, or whose results are refuted by the
/// coordinator's own run of `checked`.
void add_refuted(const store::Backend& backend, const TaskStore& tasks, const model::Task& checked,
                 std::vector<std::string>& keys);

/// A completed task whose result an equal task can reuse.
struct EqualTask {
  model::TaskPtr task;
  model::Reused reused;
};

/// Finds an equal task that completed for the same owner, was verified at least as strongly as
/// `spec` requires, ran on nodes that `spec` allows, and has not been called into doubt since. The
/// last three conditions are not part of the key, so the keys of earlier releases stay valid.
[[nodiscard]] Result<std::optional<EqualTask>> find_equal(const store::Backend& backend,
                                                          const TaskStore& tasks,
                                                          const scheduler::Scheduler& scheduler,
                                                          const model::TaskSpec& spec);

}  // namespace vcp::server
