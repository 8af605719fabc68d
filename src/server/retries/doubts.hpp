// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "state/services.hpp"

/// Follows the doubt about a suspect result to the tasks that have read its files.
namespace vcp::server {

/// Returns the tasks and sets from which a task has received files. For a task of release 0.5.0 or
/// earlier, it may include other predecessors.
[[nodiscard]] std::set<model::WorkId> lenders_of(const model::TaskSpec& spec);

[[nodiscard]] bool is_deleted(const Views& views, const Stage& stage);

/// The grounds on which the files of one task can be doubted.
struct Provenance {
  bool is_suspect = false;
  bool is_outdated = false;  ///< A repair has written other files.
  /// The tasks whose doubts it inherits: its repair if it has one, and otherwise its sources.
  std::vector<TaskId> rests_on = {};
};

[[nodiscard]] Result<Provenance> provenance_of(const Views& views, const model::TaskPtr& task);

/// The state of the tasks whose files a task has read.
struct SourceState {
  bool has_changed = false;     ///< One of them has other files now.
  DoubtOrigins unsettled = {};  ///< The doubts that remain about their current files.
};

/// Answers questions about one moment, so it must not be kept. Its methods block on disk I/O,
/// unless no node was ever caught.
class DoubtSearch {
 public:
  explicit DoubtSearch(const Views& views) : views_(views) {}

  /// Returns why the files or the earlier segments behind a task's result are in doubt. The task's
  /// own stage stands for origins that have been deleted.
  [[nodiscard]] Result<DoubtOrigins> of_inputs(const model::Task& task);

  [[nodiscard]] Result<SourceState> of_sources(const model::Task& task);

  /// Counts a row in `doubts`, if it is in doubt.
  [[nodiscard]] Result<> count(const model::Task& row, SetDoubts& doubts);

  /// Returns whether a row was counted for its cancellation. A retry of an earlier stage can end
  /// that doubt without changing the row's set, so the counts must not be cached.
  [[nodiscard]] bool has_doubted_cancellation() const { return has_doubted_cancellation_; }

 private:
  /// A task whose files are being judged.
  struct Visit {
    TaskId id;
    std::vector<TaskId> unjudged = {};  ///< The tasks whose doubts it inherits.
    DoubtOrigins origins = {};
    std::optional<Stage> suspect = {};  ///< Its stage, if it is suspect itself.
    bool is_deleted = false;
  };

  [[nodiscard]] Result<DoubtOrigins> of_cancellation(const model::Task& task, int depth);
  [[nodiscard]] Result<DoubtOrigins> of_predecessor(const model::WorkId& id, bool lacks_file,
                                                    int depth);
  [[nodiscard]] Result<> add_ending(const model::Task& task, int depth, DoubtOrigins& origins);
  [[nodiscard]] Result<DoubtOrigins> of_files(const TaskId& lender);
  [[nodiscard]] std::optional<DoubtOrigins> recall(const TaskId& lender) const;
  [[nodiscard]] Result<Visit> begin_visit(const TaskId& lender);

  const Views& views_;
  std::optional<std::uint64_t> generation_;
  std::unordered_map<TaskId, DoubtOrigins> judged_;  // The shared cache may be emptied at any time.
  std::map<std::pair<model::WorkId, bool>, DoubtOrigins> predecessors_;
  bool has_doubted_cancellation_ = false;
};

}  // namespace vcp::server
