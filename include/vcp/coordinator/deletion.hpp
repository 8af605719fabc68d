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

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/usage.hpp"
#include "vcp/coordinator/writer.hpp"
#include "vcp/mesh/set.hpp"
#include "vcp/mesh/task.hpp"

/// Deletes ended tasks, sets and unused blobs, for their owners and for retention.
namespace vcp::coordinator {

/// One turn deletes about this many tasks and references to content, so that others do not wait.
inline constexpr std::size_t kMaxDeletedPerTurn = 2'000;

/// What the writer needs to know to delete an ended task. It can be prepared on any thread.
struct EndedTask {
  explicit EndedTask(const mesh::Task& task);

  /// Its share of kMaxDeletedPerTurn.
  [[nodiscard]] std::size_t weight() const { return 1 + contents.size(); }

  TaskId id;
  std::string owner;
  Time ended_at;
  std::vector<std::string> tags;        ///< its keys in Table::by_tag
  std::array<std::string, 2> equality;  ///< its keys in Table::equal; empty if it cannot be there
  std::optional<mesh::SetPlace> place;
  std::optional<TaskId> original;  ///< whose result it reused
  std::vector<Digest> contents;    ///< one entry for each reference
  std::optional<Digest> proof;
  mesh::TaskPtr checked;  ///< the whole record, if it may refute the results of other tasks
};

/// How many tasks were deleted, and why others were kept.
struct DeletedTasks {
  std::uint64_t deleted = 0;
  std::uint64_t in_sets = 0;  ///< They can only go with their sets.
  std::uint64_t needed = 0;   ///< Unfinished tasks wait for their files.
};

/// Deletes the tasks with their receipts and index entries, and releases their content. Ignores
/// tasks that have been deleted already.
[[nodiscard]] Result<DeletedTasks> delete_tasks(Writer& writer, std::span<const EndedTask> tasks);

/// Records that a retry gave the task's place to another, so that it still goes with its set.
void note_replaced(store::Batch& batch, const mesh::SetId& set, const TaskId& task);

/// Deletes a set, and then its tasks, in steps of bounded size. The commit that removes the set
/// also records that its tasks are to be deleted, so that this can be finished after a crash. The
/// loop takes steps too from then on, in case the caller stops.
class SetDeletion {
 public:
  /// The record of `set` must be durable.
  explicit SetDeletion(mesh::SetPtr set) : id_(set->id), set_(std::move(set)) {}

  /// Returns the deletions of sets that are gone, but may still have tasks. `only` is the id of
  /// one set as bytes, or empty for all.
  [[nodiscard]] static Result<std::vector<SetDeletion>> unfinished(const store::Backend& backend,
                                                                   std::string_view only);

  /// Takes the next step. Fails with `conflict`, and deletes nothing, if the set has not ended or
  /// unfinished tasks need its files.
  [[nodiscard]] Result<> step(Writer& writer);

  [[nodiscard]] bool done() const { return done_; }

 private:
  SetDeletion() = default;

  [[nodiscard]] Result<> remove_set(Writer& writer);
  [[nodiscard]] Result<bool> check_members(const Writer& writer);
  [[nodiscard]] Result<> delete_members(Writer& writer);

  mesh::SetId id_;
  mesh::SetPtr set_;           // null once it is removed
  std::uint32_t checked_ = 0;  // how many of its tasks nothing needs
  bool at_replaced_ = false;   // the tasks in Table::set_tasks are done with
  std::string next_;           // the key to continue at
  bool postponed_ = false;     // some task had to stay for now
  bool done_ = false;
};

/// Whether anything but the blob itself refers to its content, such as a task that is kept.
[[nodiscard]] inline bool is_in_use(const Holding& blob) { return blob.references != 1; }

/// Whether the blob was used after its last upload, by tasks that are all gone.
[[nodiscard]] inline bool is_orphaned(const Holding& blob) {
  return !is_in_use(blob) && !blob.uploaded;
}

/// Deletes blobs that are not in use, in steps of bounded size.
class BlobDeletion {
 public:
  struct Filter {
    std::optional<std::string> owner = {};  ///< nothing: of all owners
    Time used_before = Time::max();
    bool only_orphaned = false;
    bool dry_run = false;  ///< count them, but keep them
  };

  explicit BlobDeletion(Filter filter) : filter_(std::move(filter)) {}

  [[nodiscard]] Result<> step(Writer& writer);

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

}  // namespace vcp::coordinator
