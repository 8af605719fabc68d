// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "records/keys.hpp"
#include "state/copy_out.hpp"
#include "task_filter.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/backend.hpp"
#include "zone_map.hpp"

namespace vcp::server {

/// A page of tasks, newest first. Each call scans a limited number of records, so a page may have
/// fewer tasks than requested and still not be the last.
struct TaskPage {
  std::vector<model::TaskPtr> tasks;
  std::optional<TaskId> next;  ///< continue before this task
};

/// A page of a set's tasks, in index order. Like a TaskPage, it may be short without being last.
struct SetPage {
  std::vector<model::TaskPtr> tasks;
  std::optional<std::uint32_t> next;  ///< continue at this index
};

/// All tasks: active and recently ended ones in memory, all ended ones in the store. Readers hold
/// the lock only while they copy pointers to immutable records.
class TaskStore {
 public:
  TaskStore(const store::Backend& backend, std::size_t keep_ended, ObserveCopy observe)
      : backend_(backend), keep_ended_(keep_ended), observe_(std::move(observe)) {}

  /// Returns the task, or null if it does not exist.
  [[nodiscard]] Result<model::TaskPtr> find(const TaskId& id) const;

  /// Returns the task if that needs no disk I/O, and otherwise null.
  [[nodiscard]] model::TaskPtr find_in_memory(const TaskId& id) const;

  /// Returns a task that this proof completed, optionally limited to one owner, or null.
  [[nodiscard]] Result<model::TaskPtr> find_proven(const Digest& proof,
                                                   const std::optional<std::string>& owner) const;

  [[nodiscard]] Result<TaskPage> list(const TaskFilter& filter, std::optional<TaskId> before,
                                      std::size_t limit) const;

  /// Returns up to `limit` of a set's tasks in order, starting at index `first` and optionally
  /// filtered by status. Each call scans a limited number of tasks.
  [[nodiscard]] Result<SetPage> list_set(const model::SetId& set, std::uint32_t first,
                                         std::optional<TaskStatuses> status,
                                         std::size_t limit) const;

  /// Returns the task that now has this position in its set, or null if there is none.
  [[nodiscard]] Result<model::TaskPtr> find_in_set(const model::SetPosition& place) const;

  /// Summarises one more zone of the stored tasks, so that `list` can skip it. Returns false if
  /// there is none left, or if another thread is doing this. Blocks on disk I/O.
  [[nodiscard]] Result<bool> summarise_zone() const;

  /// Returns the number of unfinished tasks of one owner, or of all.
  [[nodiscard]] std::size_t count_active(const std::optional<std::string>& owner) const;

  /// Returns the next owners, by name, that have unfinished tasks.
  [[nodiscard]] std::vector<std::string> active_owners(const std::string& after,
                                                       std::size_t count) const;

  // Only the writer may call the following methods.

  /// Applies a cycle's changes. Ended tasks written by commits up to `durable` may be evicted.
  void apply(std::span<const scheduler::TaskChange> changes, std::uint64_t durable);

  /// Replaces the record of a task that has ended and is kept. The caller also stores it.
  void amend(const model::TaskPtr& task);

  /// Removes ended tasks from memory. Readers still find them in the store until `commit`, which
  /// deletes them, is durable.
  void forget(std::span<const TaskId> ids, std::uint64_t commit);

  /// Returns whether the task exists and no pending commit deletes it.
  [[nodiscard]] Result<bool> is_kept(const TaskId& id) const;

  /// Replaces all tasks in memory with `active`.
  void assign(const std::vector<model::TaskPtr>& active);

 private:
  struct Walk {
    std::vector<model::TaskPtr> tasks;
    TaskId reached;  ///< the last task scanned
    bool exhausted = true;
  };
  using ById = std::unordered_map<TaskId, model::TaskPtr>;
  using Ids = IdSequence<TaskId>;

  [[nodiscard]] Result<model::TaskPtr> find_member(const TaskId& id) const;
  void put(const model::TaskPtr& task) VCP_REQUIRES(mutex_);
  void drop(const model::TaskPtr& task) VCP_REQUIRES(mutex_);
  [[nodiscard]] Walk walk_memory(const TaskFilter& filter, const std::optional<TaskId>& before,
                                 std::size_t limit) const;
  [[nodiscard]] static Walk walk_ids(const ById& by_id, const Ids& tasks, const TaskFilter& filter,
                                     const std::optional<TaskId>& before, std::size_t limit,
                                     std::size_t max_scanned);
  [[nodiscard]] Result<Walk> walk_store(const TaskFilter& filter, const IdRange& range,
                                        std::size_t limit) const;

  const store::Backend& backend_;
  std::size_t keep_ended_;
  ObserveCopy observe_;
  mutable SharedMutex mutex_;
  ById by_id_ VCP_GUARDED_BY(mutex_);
  Ids ids_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<std::string, Ids> by_owner_ VCP_GUARDED_BY(mutex_);
  std::map<std::string, std::size_t, std::less<>> active_ VCP_GUARDED_BY(mutex_);  // by owner
  std::deque<model::TaskPtr> ended_ VCP_GUARDED_BY(mutex_);  // in the order they ended
  std::unordered_map<TaskId, std::uint64_t> deleted_;        // deleting commits; writer only
  // A cache, which covers every stored task in its zones that is not also in memory.
  mutable ZoneMap zones_ VCP_GUARDED_BY(mutex_);
  mutable Mutex summarising_;  // admits one `summarise_zone`; taken before `mutex_`
};

}  // namespace vcp::server
