// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "account.hpp"
#include "draw_pool.hpp"
#include "ready.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Returns 9 minus the priority, so that higher priorities sort first.
[[nodiscard]] constexpr std::uint8_t inverse_priority(const TaskSpec& spec) {
  return static_cast<std::uint8_t>(9 - spec.priority);
}

struct Queue;

/// The sort key of a queue. Queues are ordered by priority, then by their owner's usage at that
/// priority, then by the id of their first task, which reflects submission order.
struct QueueOrder {
  std::uint8_t inverse_priority = 0;
  double share = 0;
  TaskId first;
  Queue* queue = nullptr;

  friend auto operator<=>(const QueueOrder&, const QueueOrder&) = default;
};

/// Returns whether the task has a quorum, or may be planned to have one.
[[nodiscard]] inline bool may_need_quorum(const TaskSpec& spec) {
  return spec.verification.mode == VerificationMode::quorum ||
         spec.verification.mode == VerificationMode::automatic;
}

/// The state that a class keeps if its tasks may need quorums.
struct Quorums {
  DrawPool pool;  ///< Valid while the class is indexed.
  std::shared_ptr<Account> account = std::make_shared<Account>();
  std::uint64_t open = 0;  ///< Its own open tasks, in whichever account.
};

/// Tasks with the same constraints, memory and strategy, which the same nodes can therefore run.
/// Tasks that may need quorums have classes of their own.
struct TaskClass {
  TaskClass(std::string class_key, const TaskSpec& spec, Strategy strategy)
      : key(std::move(class_key)),
        memory_mb(spec.memory_mb()),
        ready(strategy, spec.requirements.constraints),
        quorums(may_need_quorum(spec) ? std::make_unique<Quorums>() : nullptr) {}

  std::string key;
  std::uint64_t memory_mb;
  ReadyNodes ready;            ///< Nodes that could run the tasks now. Valid while `indexed`.
  bool indexed = false;        ///< `ready` is maintained, or will be from the next placement.
  std::uint64_t tasks = 0;     ///< The number of active tasks.
  std::uint64_t pending = 0;   ///< The number of tasks that are queued or await a drawn node.
  std::set<QueueOrder> heads;  ///< The queues that are eligible for placement.
  std::unique_ptr<Quorums> quorums;
};

/// An owner's current use of the mesh.
struct Owner {
  OwnerPolicy policy;
  std::uint64_t pending = 0;
  std::uint64_t running = 0;
  std::array<double, 10> share{};  ///< Tasks placed divided by weight, by `inverse_priority`.
  std::set<Queue*> queues;
  std::map<Digest, std::uint64_t> content_uses;  ///< Reference counts from its active tasks.
};

/// The nodes that may be the same machine as one that holds a replica of a quorum or has answered.
struct Relatives {
  std::vector<std::string> hosts = {};  ///< Sorted. See Node::host_of_party.

  /// The join token of each ephemeral node that has answered, and when it did. It may since have
  /// left, and come back under another name.
  std::vector<std::pair<TokenId, Time>> answers = {};

  [[nodiscard]] bool empty() const { return hosts.empty() && answers.empty(); }
  [[nodiscard]] bool include(const Node& node) const;

  friend auto operator<=>(const Relatives&, const Relatives&) = default;
};

/// The properties that all tasks in a queue share.
struct QueueKey {
  Owner* owner = nullptr;
  TaskClass* task_class = nullptr;
  std::uint8_t inverse_priority = 0;
  std::uint32_t width = 1;                        ///< Nodes that each task needs at the same time.
  bool continuing = false;                        ///< The tasks are running and need one more node.
  std::vector<NodeId> excluded = {};              ///< Nodes that must not get the tasks. Sorted.
  std::vector<std::string> excluded_owners = {};  ///< Owners whose nodes are also excluded.
  bool excludes_transient = false;                ///< So are all transient nodes.
  bool excludes_probation = false;                ///< So are all nodes on probation.
  Relatives relatives = {};                       ///< So are these.
  TimeNeed time_need = {};                        ///< So are the nodes that do not meet it.
  std::optional<std::vector<NodeId>> only = {};   ///< If set, so are all nodes but these.

  /// Returns whether the node must not get the tasks, although it may suit their class.
  [[nodiscard]] bool excludes(const Node& node) const;

  friend auto operator<=>(const QueueKey&, const QueueKey&) = default;
};

/// Pending tasks with the same key, in submission order. A node that cannot run the first task
/// cannot run any of them.
struct Queue : QueueKey {
  explicit Queue(const QueueKey& key) : QueueKey(key) {}

  IdSequence<TaskId> tasks;
  bool listed = false;  ///< Whether the queue is in its class's `heads`.
  QueueOrder order;     ///< Its entry in `heads`, if listed.
};

/// The owner and class of an active task. The task's entry holds it, which saves lookups.
struct Ticket {
  Owner& owner;
  TaskClass& task_class;
};

/// Holds the queues of tasks that are ready for placement, their classes, and each owner's usage.
class Queues {
 public:
  explicit Queues(const Settings& settings) : settings_(settings) {}

  /// Counts an active task in its class, and its content for its owner. `leave` undoes this, and
  /// invalidates the ticket.
  [[nodiscard]] Ticket join(const TaskSpec& spec);
  void leave(const Ticket& ticket, const TaskSpec& spec);

  /// Counts the content of a task's new spec in place of that of its old one.
  static void replace_content(const Ticket& ticket, const TaskSpec& from, const TaskSpec& to);
  [[nodiscard]] bool uses_content(const std::string& owner, const Digest& content) const;
  [[nodiscard]] bool uses_content(const Digest& content) const;

  /// Fails with `rate_limited` if the owner may not have another pending task.
  [[nodiscard]] Result<> check_quota(const std::string& name);

  /// Adds `step`, which is 1 or -1, to the owner's count of tasks with an active status.
  void count(Owner& owner, TaskStatus status, int step);

  [[nodiscard]] Queue* add(const TaskId& task, const QueueKey& key);
  void remove(const TaskId& task, Queue* queue);

  /// Adds `tasks` placements to the owner's usage at the given priority.
  void charge(Owner& owner, std::uint8_t inverse_priority, std::uint32_t tasks);

  /// Returns the classes that track ready nodes: all with pending tasks or open quorums, and a
  /// few idle ones.
  [[nodiscard]] const std::vector<TaskClass*>& indexed() const { return indexed_; }

  /// Returns those of the `indexed` classes that have `quorums`.
  [[nodiscard]] const std::vector<TaskClass*>& with_quorums() const { return with_quorums_; }

  /// Adds the next unindexed class with pending tasks to `indexed` and returns it, or returns null.
  [[nodiscard]] TaskClass* take_unindexed();

  [[nodiscard]] const std::map<QueueKey, Queue>& all() const { return queues_; }

  /// Returns the number of tasks ahead of `task`, by priority and submission order.
  [[nodiscard]] std::uint64_t position(const Task& task) const;

 private:
  [[nodiscard]] Owner& find_owner(const std::string& name);
  void list(Queue& queue);
  void unlist(Queue& queue);
  [[nodiscard]] Queue& queue_for(const QueueKey& key);
  [[nodiscard]] bool may_list(const Queue& queue) const;
  void drop_idle_classes();

  const Settings& settings_;
  std::unordered_map<std::string, std::unique_ptr<TaskClass>> classes_;
  std::map<QueueKey, Queue> queues_;
  std::unordered_map<std::string, Owner> owners_;
  std::array<double, 10> level_{};  ///< For each priority, the highest share that was served.
  std::vector<TaskClass*> indexed_;
  std::vector<TaskClass*> with_quorums_;
  std::vector<TaskClass*> unindexed_;
  std::size_t indexed_since_sweep_ = 0;

  /// Caches the last owner looked up, because consecutive tasks usually have the same owner.
  std::pair<const std::string, Owner>* last_owner_ = nullptr;
};

}  // namespace vcp::scheduler
