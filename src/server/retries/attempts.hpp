// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "state/services.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// Tracks which task has taken the place of a retried one, so that a pipeline can be resumed.
namespace vcp::server {

/// Returns whether the task has ended without completing.
[[nodiscard]] inline bool is_unsuccessful(const model::Task& task) {
  return task.status == model::TaskStatus::failed || task.status == model::TaskStatus::cancelled;
}

/// Returns whether a retry takes the task's place in a pipeline, and is therefore recorded with
/// `note_retry`. A set has its own index.
[[nodiscard]] inline bool is_retry_noted(const model::Task& task) {
  return !task.spec->set && is_unsuccessful(task);
}

/// Records that `retry` runs `task` again. `forget_retry` erases that record.
void note_retry(store::Batch& batch, const TaskId& task, const TaskId& retry);
void forget_retry(store::Batch& batch, const TaskId& task);

/// Returns the id that `note_retry` recorded for a task, if any.
[[nodiscard]] Result<std::optional<TaskId>> noted_retry(const Views& views, const TaskId& task);

/// Returns the task that runs an unsuccessful or suspect task again, if there is one.
[[nodiscard]] Result<std::optional<TaskId>> find_retry(const Views& views, const model::Task& task);

/// Records that `repair` is the latest repair of `task`. `forget_repair` erases that record.
void note_repair(store::Batch& batch, const TaskId& task, const TaskId& repair);
void forget_repair(store::Batch& batch, const TaskId& task);

/// Returns the id that `note_repair` recorded for a task, if any.
[[nodiscard]] Result<std::optional<TaskId>> noted_repair(const Views& views, const TaskId& task);

/// Returns how many of the kept tasks have a repair, whatever has become of it.
[[nodiscard]] Result<std::uint64_t> count_tasks_with_repairs(const store::Backend& backend);

/// Returns the latest repair of a task, or the last segment of that repair, or null.
[[nodiscard]] Result<model::TaskPtr> find_repair(const Views& views, const TaskId& task);

/// Returns whether there is a repair, and it is running or has replaced the old result.
[[nodiscard]] bool is_repair_in_force(const model::TaskPtr& repair);

/// Returns the task whose result has replaced the doubtful one of `task`, or `task` itself.
[[nodiscard]] Result<model::TaskPtr> current_result(const Views& views, model::TaskPtr task);

/// Returns the last segment of a run that is a set by itself, or null for any other set.
[[nodiscard]] Result<model::TaskPtr> last_segment_of(const Views& views, const model::Set& set);

[[nodiscard]] Stage stage_of(const model::Task& task);

/// Returns the first task in the chain of attempts of a task with checkpoints.
[[nodiscard]] TaskId first_attempt_of(const model::Task& task);

/// Returns keys for a task with checkpoints, of which its other attempts share at least one.
[[nodiscard]] std::vector<std::string> chains_of(const Views& views, const model::Task& task);

/// Returns the latest retry or repair that has taken the place of `task`, or `task` itself.
[[nodiscard]] Result<model::TaskPtr> latest_attempt(const Views& views, model::TaskPtr task);

/// Returns the latest attempt of the task with this id, or null if it names a set or nothing.
[[nodiscard]] Result<model::TaskPtr> find_latest_attempt(const Views& views,
                                                         const model::WorkId& id);

/// Makes a task wait for `to` instead of `from`, and read its files.
void replace_predecessor(model::TaskSpec& spec, const model::WorkId& from, const model::WorkId& to);

/// Replaces each predecessor of a task with its latest attempt.
[[nodiscard]] Result<> follow_retries(const Views& views, model::TaskSpec& spec);

/// Like `follow_retries`, but only for the predecessors in the task's own set.
[[nodiscard]] Result<> follow_siblings(const Views& views, model::TaskSpec& spec);

/// Returns false only if none of the unsuccessful sources of a task has been retried, or is being
/// retried with it.
[[nodiscard]] Result<bool> may_have_retried_source(const Views& views, const model::TaskSpec& spec);

/// Makes a task collect its files anew, from the latest attempts of its sources. It keeps the files
/// of tasks and sets that have been deleted.
[[nodiscard]] Result<> borrow_again(const Views& views, model::TaskSpec& spec);

/// Returns whether the task is a later segment of a run that read an unsuccessful task's files. Its
/// retry cannot collect them anew, because the run's state was computed from them.
[[nodiscard]] inline bool keeps_incomplete_files(const model::TaskSpec& spec) {
  return spec.lineage->previous && spec.lineage->has_incomplete_source();
}

}  // namespace vcp::server
