// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "attempts.hpp"

/// Finds the later stages of a pipeline. No index has them, so the caller adds the owner's tasks.
namespace vcp::server {

/// The stage that a request names.
struct OwnedStage {
  Stage stage;
  std::string owner;
};

[[nodiscard]] inline OwnedStage owned_stage_of(const model::Set& set) {
  return {.stage = {.id = {set.id.bytes}, .is_set = true}, .owner = set.spec.owner};
}

[[nodiscard]] inline OwnedStage owned_stage_of(const model::Task& task) {
  return {.stage = stage_of(task), .owner = task.spec->owner};
}

/// Returns whether a task was cancelled for a reason that a retry of its predecessors can remove.
/// After a repair, a predecessor that had completed may also have a file that it lacked.
[[nodiscard]] bool was_stopped_upstream(const model::Task& task, bool is_after_repair);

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
  explicit StoppedStages(const Views& views, bool is_after_repair = false)
      : views_(views), is_after_repair_(is_after_repair) {}

  /// Adds the stage of a task, if the task is such a cancelled one.
  [[nodiscard]] Result<> add(const model::Task& task);

  /// Returns the stages that depend on `first`, directly or not, each after those that it needs.
  [[nodiscard]] std::vector<StoppedStage> dependents_of(const model::WorkId& first) const;

 private:
  [[nodiscard]] Result<bool> has_been_retried(const model::Task& task) const;
  [[nodiscard]] Result<model::WorkId> current_stage(const model::WorkId& id);

  const Views& views_;
  bool is_after_repair_;
  std::unordered_map<model::WorkId, StoppedStage> stopped_;  // By `latest`.
  std::map<model::WorkId, std::set<model::WorkId>> successors_;
  std::unordered_map<model::WorkId, model::WorkId> stages_;  // Caches `current_stage`.
};

/// The stages that the repair of one stage concerns.
struct Pipeline {
  /// That stage, and then those that read its files, directly or not. A stage that was repaired
  /// under a new id has the id under which it was submitted.
  std::vector<Stage> readers = {};
  /// The same stages, their repairs under new ids, and the stages that they have cancelled.
  std::vector<Stage> needed = {};
};

/// The stages that have read the files of other stages. Its methods block on disk I/O.
class ReadingStages {
 public:
  explicit ReadingStages(const Views& views) : views_(views) {}

  [[nodiscard]] Result<> add(const model::Task& task);

  /// Returns the pipeline that begins at `first`, without the stages that have been deleted.
  [[nodiscard]] Result<Pipeline> from(const Stage& first);

  /// Returns the stage of a task or set as it was submitted, before any repair.
  [[nodiscard]] Result<Stage> submitted_stage(const model::WorkId& id);

 private:
  using Edges = std::map<Stage, std::set<Stage>>;

  [[nodiscard]] std::vector<Stage> reach(const Stage& first, const Edges& edges) const;

  const Views& views_;
  Edges readers_;
  Edges needs_;
  std::unordered_map<model::WorkId, Stage> stages_;  // Caches `submitted_stage`.
};

}  // namespace vcp::server
