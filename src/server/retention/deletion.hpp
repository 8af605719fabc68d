// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/command.hpp"
#include "state/content/usage.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/set.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// Deletion of ended tasks, sets and unused blobs, at the owner's request or by retention.
namespace vcp::server {

/// The approximate number of tasks and content references deleted per commit cycle. The limit
/// keeps a large deletion from delaying other commands.
inline constexpr std::size_t kMaxDeletedPerCycle = 2'000;

/// The data that the writer needs to delete an ended task. It can be prepared on any thread.
struct EndedTask {
  explicit EndedTask(const model::Task& task);

  /// Returns how much this task counts towards kMaxDeletedPerCycle.
  [[nodiscard]] std::size_t weight() const { return 1 + contents.size(); }

  TaskId id;
  std::string owner;
  Time ended_at;
  std::vector<std::string> tags;        ///< keys in Table::by_tag
  std::array<std::string, 3> equality;  ///< keys in Table::equal; empty if not applicable
  std::optional<model::SetPosition> place;
  bool may_have_retry = false;      ///< see note_retry
  std::optional<TaskId> original;   ///< the task whose result this one reused
  std::vector<Digest> contents;     ///< one entry for each reference
  std::uint64_t counted_bytes = 0;  ///< what its logs and checkpoints add to the owner's usage
  bool may_get_log = false;         ///< it was cancelled while running, so `counted_bytes` may grow
  bool keeps_files = false;
  bool has_checkpoints = false;
  std::optional<Digest> proof;
  model::TaskPtr checked;  ///< the whole record, if it may refute the results of other tasks
};

/// How many tasks were deleted, and why others were kept.
struct DeletedTasks {
  std::uint64_t deleted = 0;
  std::uint64_t in_sets = 0;  ///< can only be deleted with their sets
  std::uint64_t needed = 0;   ///< have files that unfinished tasks need
};

/// Deletes the tasks with their receipts and index entries, and releases their content. Ignores
/// tasks that have been deleted already.
[[nodiscard]] Result<DeletedTasks> delete_tasks(Transaction& transaction,
                                                std::span<const EndedTask> tasks);

/// Deletes a set, and then its tasks, in steps of bounded size. The commit that removes the set
/// also marks its tasks for deletion, so the work can resume after a crash. After that commit the
/// server also advances the deletion, in case the caller stops.
class SetDeletion {
 public:
  /// The record of `set` must be durable.
  explicit SetDeletion(model::SetPtr set) : id_(set->id), set_(std::move(set)) {}

  /// Returns a deletion for each removed set that may still have tasks. `only` is the binary id of
  /// one set, or empty for all sets.
  [[nodiscard]] static Result<std::vector<SetDeletion>> unfinished(const store::Backend& backend,
                                                                   std::string_view only);

  /// Runs the next step. Fails with `conflict`, and deletes nothing, if the set has not ended or
  /// unfinished tasks need its files.
  [[nodiscard]] Result<> step(Transaction& transaction);

  [[nodiscard]] bool done() const { return done_; }

 private:
  SetDeletion() = default;

  [[nodiscard]] Result<> remove_set(Transaction& transaction);
  [[nodiscard]] Result<bool> check_members(const Transaction& transaction);
  [[nodiscard]] Result<> delete_members(Transaction& transaction);

  model::SetId id_;
  model::SetPtr set_;          // null once the set is removed
  std::uint32_t checked_ = 0;  // tasks confirmed to have no dependents
  bool at_members_ = false;    // whether the scan of the replaced tasks is complete
  std::string next_;           // the key at which the scan resumes
  bool postponed_ = false;     // whether a task could not be deleted yet
  bool done_ = false;
};

/// Erases the checkpoints of deleted tasks, in steps of bounded size. Each step needs the commit of
/// the one before to be durable.
class CheckpointDeletion {
 public:
  [[nodiscard]] Result<> step(Transaction& transaction);

  [[nodiscard]] bool done() const { return done_; }

 private:
  std::string reached_;
  bool done_ = false;
};

/// Returns whether anything other than the blob, such as a retained task, refers to its content.
[[nodiscard]] inline bool is_in_use(const Holding& blob) { return blob.references != 1; }

/// Returns whether the blob was used after its last upload, but only by since-deleted tasks.
[[nodiscard]] inline bool is_orphaned(const Holding& blob) {
  return !is_in_use(blob) && !blob.uploaded;
}

/// Deletes blobs that are not in use, in steps of bounded size.
class BlobDeletion {
 public:
  struct Filter {
    std::optional<std::string> owner = {};  ///< unset for all owners
    Time used_before = Time::max();
    bool only_orphaned = false;
    bool dry_run = false;  ///< count matching blobs without deleting them
  };

  explicit BlobDeletion(Filter filter) : filter_(std::move(filter)) {}

  [[nodiscard]] Result<> step(Transaction& transaction);

  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] std::uint64_t blobs() const { return blobs_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  Filter filter_;
  std::optional<std::pair<std::string, Digest>> reached_;
  std::uint64_t blobs_ = 0;
  std::uint64_t bytes_ = 0;
  bool done_ = false;
};

}  // namespace vcp::server
