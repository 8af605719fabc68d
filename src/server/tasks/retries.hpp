// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <set>
#include <unordered_map>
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

/// Returns the latest task that has taken the place of `task`, or `task` itself.
[[nodiscard]] Result<model::TaskPtr> latest_attempt(const Views& views, model::TaskPtr task);

/// Makes a task wait for `to` instead of `from`, and read its files.
void replace_predecessor(model::TaskSpec& spec, const model::WorkId& from, const model::WorkId& to);

/// Replaces each predecessor of a task with its latest attempt.
[[nodiscard]] Result<> follow_retries(const Views& views, model::TaskSpec& spec);

/// Like `follow_retries`, but only for the predecessors in the task's own set.
[[nodiscard]] Result<> follow_siblings(const Views& views, model::TaskSpec& spec);

/// Makes the retry of a task collect its files anew, if it read those of an unsuccessful task that
/// has been retried since. It keeps the files of tasks and sets that have been deleted.
[[nodiscard]] Result<> borrow_again(const Views& views, model::TaskSpec& spec);

/// Returns whether the task is a later segment of a run that read an unsuccessful task's files. Its
/// retry cannot collect them anew, because the run's state was computed from them.
[[nodiscard]] inline bool keeps_incomplete_files(const model::TaskSpec& spec) {
  return spec.lineage->previous && !spec.lineage->borrowed.empty();
}

/// A stage that was cancelled because of its predecessors.
struct StoppedStage {
  model::WorkId id = {};      ///< the set, or the last attempt of the task that was cancelled so
  model::WorkId latest = {};  ///< the set, or the latest attempt of the task
  bool needs_retry = false;   ///< false if it has been retried since
};

/// The stages that were ever cancelled because of their predecessors. A stage is a set, or a task
/// outside any set. Its methods block on disk I/O.
class StoppedStages {
 public:
  explicit StoppedStages(const Views& views) : views_(views) {}

  /// Adds the stage of a task, if the task is such a cancelled one.
  [[nodiscard]] Result<> add(const model::Task& task);

  /// Returns the stages that depend on `first`, directly or not, each after those that it needs.
  [[nodiscard]] std::vector<StoppedStage> dependents_of(const model::WorkId& first) const;

 private:
  [[nodiscard]] Result<bool> has_been_retried(const model::Task& task) const;
  [[nodiscard]] Result<model::WorkId> stage_of(const model::WorkId& id);

  const Views& views_;
  std::unordered_map<model::WorkId, StoppedStage> stopped_;  // By `latest`.
  std::map<model::WorkId, std::set<model::WorkId>> successors_;
  std::unordered_map<model::WorkId, model::WorkId> stages_;  // Caches `stage_of`.
};

}  // namespace vcp::server
