// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <shared_mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/coordinator/records.hpp"
#include "vcp/mesh/core.hpp"
#include "vcp/store/backend.hpp"

/// What readers see. The writer changes a view in batches, under its exclusive lock.
/// Readers copy pointers to immutable records under the shared lock, and release it.
namespace vcp::coordinator {

/// The cost of copying records for one reader.
struct CopyOut {
  std::string_view kind;  ///< "nodes" or "tasks"
  std::size_t records = 0;
  std::size_t bytes = 0;  ///< the size of the copied pointers
  double seconds = 0;     ///< including the wait for the lock
};
using ObserveCopy = std::function<void(const CopyOut&)>;

class NodeRegistry {
 public:
  explicit NodeRegistry(ObserveCopy observe) : observe_(std::move(observe)) {}

  [[nodiscard]] mesh::NodePtr find(const NodeId& id) const;

  /// All nodes, in no particular order.
  [[nodiscard]] std::vector<mesh::NodePtr> all() const;

  /// Only for the writer.
  void apply(std::span<const mesh::Change<mesh::NodePtr>> changes, std::span<const NodeId> removed);

  /// Only for the writer. Replaces all nodes.
  void assign(std::vector<mesh::NodePtr> nodes);

 private:
  ObserveCopy observe_;
  mutable std::shared_mutex mutex_;
  std::vector<mesh::NodePtr> nodes_;  // dense, so that copying is quick
  std::unordered_map<NodeId, std::size_t> index_;
};

struct TaskFilter {
  std::optional<std::string> owner = {};  ///< nothing: of all owners
  std::optional<mesh::TaskStatus> status = {};
  std::optional<mesh::TaskType> type = {};
  std::optional<Digest> module = {};
  std::optional<Time> created_after = {};
  std::optional<Time> created_before = {};
  std::vector<Tag> tags = {};  ///< must have all of them

  [[nodiscard]] bool admits(const mesh::Task& task) const;
};

/// A page of a list, newest first. It may have fewer tasks than requested and still
/// be followed by another, because each call looks at a limited number of records.
struct TaskPage {
  std::vector<mesh::TaskPtr> tasks;
  std::optional<TaskId> next;  ///< continue before this task
};

/// A page of a set, in order. Otherwise like a TaskPage.
struct SetPage {
  std::vector<mesh::TaskPtr> tasks;
  std::optional<std::uint32_t> next;  ///< continue at this index
};

/// All tasks: active and recently ended ones in memory, all ended ones in the store.
class TaskStore {
 public:
  TaskStore(const store::Backend& backend, std::size_t keep_ended, ObserveCopy observe)
      : backend_(backend), keep_ended_(keep_ended), observe_(std::move(observe)) {}

  /// Null if the task does not exist.
  [[nodiscard]] Result<mesh::TaskPtr> find(const TaskId& id) const;

  /// An owner's or anyone's task that was completed with this proof; null if there is none.
  [[nodiscard]] Result<mesh::TaskPtr> find_proven(const Digest& proof,
                                                  const std::optional<std::string>& owner) const;

  [[nodiscard]] Result<TaskPage> list(const TaskFilter& filter, std::optional<TaskId> before,
                                      std::size_t limit) const;

  /// A set's tasks in order, starting at index `first`, optionally with a certain
  /// status, at most `limit`. Each call looks at a limited number of tasks.
  [[nodiscard]] Result<SetPage> list_set(const mesh::SetId& set, std::uint32_t first,
                                         std::optional<mesh::TaskStatus> status,
                                         std::size_t limit) const;

  /// Only for the writer. Ended tasks can leave memory once commit `durable` covers them.
  void apply(std::span<const mesh::TaskChange> changes, std::uint64_t durable);

  /// Only for the writer. Removes ended tasks from memory. Readers still find them in the store
  /// until `commit`, which deletes them there, is durable.
  void forget(std::span<const TaskId> ids, std::uint64_t commit);

  /// Only for the writer. Whether the task exists, and no commit has begun to delete it.
  [[nodiscard]] Result<bool> is_kept(const TaskId& id) const;

  /// Only for the writer. Replaces all active tasks in memory.
  void assign(const std::vector<mesh::TaskPtr>& active);

 private:
  struct Walk {
    std::vector<mesh::TaskPtr> tasks;
    TaskId reached;  ///< the last task looked at
    bool exhausted = true;
  };
  using Ids = IdSequence<TaskId>;

  void put(const mesh::TaskPtr& task);
  void drop(const mesh::TaskPtr& task);
  [[nodiscard]] Walk walk_memory(const TaskFilter& filter, const std::optional<TaskId>& before,
                                 std::size_t limit) const;
  [[nodiscard]] Walk walk_owner(const Ids& tasks, const TaskFilter& filter,
                                const std::optional<TaskId>& before, std::size_t limit) const;
  [[nodiscard]] Result<Walk> walk_store(const TaskFilter& filter,
                                        const std::optional<TaskId>& before,
                                        std::size_t limit) const;

  const store::Backend& backend_;
  std::size_t keep_ended_;
  ObserveCopy observe_;
  mutable std::shared_mutex mutex_;
  std::unordered_map<TaskId, mesh::TaskPtr> by_id_;
  std::map<std::string, Ids, std::less<>> by_owner_;
  std::deque<mesh::TaskPtr> ended_;  // those in memory, in the order in which they ended
  std::unordered_map<TaskId, std::uint64_t> deleted_;  // with their commits; the writer's own
};

}  // namespace vcp::coordinator
