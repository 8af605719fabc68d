// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "accounts.hpp"
#include "clock.hpp"
#include "presence.hpp"
#include "queues/queues.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "timers.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Decides which nodes hold the replicas of a quorum. docs/internals/placement.md has the reasons.
///
/// A task's first replica goes to a ready node that holds no more than its part of the open tasks,
/// which keeps all nodes busy. Every further replica is drawn from all nodes by their shares, so
/// nothing that a node does decides whom it shares a task with. If the drawn node is busy, the task
/// waits in that node's *line*.
class Draws {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    Random& random;
    Classes& classes;
    Queues& queues;
    Nodes& nodes;
    Presence& presence;
    Accounts& accounts;
  };
  explicit Draws(const Parts& parts) : parts_(parts) {}

  // --- Nodes

  /// Makes room for a new node's handle.
  void add_node(Handle node);
  void remove_node(Handle node);

  /// Updates the node's entry in the pool of a class that has `quorums`.
  void update(Handle node, TaskClass& task_class, bool suits, bool is_ready);

  /// Records that the node asks for work, and may be able to take the first task in its line.
  void note_ready(Handle node);

  // --- Drawing

  /// Returns whether the task's next nodes must be chosen by this class. In a small mesh, and where
  /// one party has all nodes, that would cost time and protect nobody.
  [[nodiscard]] bool governs(const TaskEntry& entry) const;

  /// Chooses one of the ready nodes for a task that has never been leased. `start_on` says how it
  /// would start on a node, if at all.
  [[nodiscard]] std::optional<Handle> choose_first(
      const TaskClass& task_class, const std::function<std::optional<Start>(Handle)>& start_on);

  /// Draws the node for a further replica of a task.
  [[nodiscard]] std::optional<Handle> draw(const Task& task, const QueueKey& key);

  /// Returns the nodes that a queued gang must run on, in the order of its ranks. Those that keep
  /// it waiting are replaced, unless they are `reserved`. There may be too few.
  [[nodiscard]] const std::vector<Handle>& draw_gang(const TaskEntry& gang,
                                                     const std::vector<Handle>& reserved);

  /// Returns whether a queued task could get the node by the rules above, and so may reserve it.
  [[nodiscard]] bool may_reserve(const TaskEntry& entry, Handle node,
                                 const std::vector<Handle>& reserved);

  /// Makes a node that has returned a prefetched replica the next one that is drawn for the task.
  /// If the node leaves instead, it pays as for a replica that it has dropped.
  void keep(const TaskEntry& entry, Handle node);

  // --- Lines

  /// Adds a task that has left its queue to the line of the node that was drawn for it.
  void line_up(TaskEntry& entry, Handle node, const QueueKey& key);

  /// Returns the node in whose line the task waits.
  [[nodiscard]] std::optional<Handle> awaited_node(const TaskEntry& entry) const;

  /// Keeps a task in its line after it has changed, if its node and its owner's quota still allow
  /// that. Otherwise it leaves the line. Returns whether the task is in a line.
  [[nodiscard]] bool stays_in_line(TaskEntry& entry, const QueueKey& key);
  void leave_line(TaskEntry& entry);

  /// Returns a node that may have become ready for its line, until there is none.
  [[nodiscard]] std::optional<Handle> take_due_node();
  [[nodiscard]] TaskEntry* first_in_line(Handle node) const;

  /// Calls `visit(entry)` with each task that waits in the line of a node.
  void for_each_in_line(auto visit) const {
    for (const Line& line : lines_) {
      for (const TaskEntry* const entry : line.tasks) visit(*entry);
    }
  }

  /// Returns the next task whose drawn node was given up. The caller must queue it.
  [[nodiscard]] TaskEntry* take_undrawn();

  /// Gives up on the nodes that have kept their lines waiting for too long. A node is not to blame
  /// while it `is_reserved`, or a submitter could win new draws by reserving the honest nodes.
  void advance(const std::function<bool(Handle)>& is_reserved);
  [[nodiscard]] std::optional<Time> next_event() const;

  // --- Tasks

  /// Records that the task is about to be leased to `node`, and maybe to others.
  void note_start(const TaskEntry& entry, Handle node);

  /// Records that two results of the task differ, until it ends or reaches a verified state.
  void note_dispute(const TaskId& id);

  /// Lets a task that has reached a verified state wait for drawn nodes as a new one would.
  void note_progress(const TaskId& id);

  /// Forgets a task that is ending.
  void forget(const TaskEntry& entry);

  /// Returns how often a node that was drawn for the task was given up.
  [[nodiscard]] std::uint32_t redraws(const TaskId& id) const;
  [[nodiscard]] std::uint64_t all_redraws() const { return all_redraws_; }

 private:
  /// A task's wait for the nodes that were drawn.
  struct Wait {
    std::vector<Handle> nodes = {};  ///< One, except for a gang.
    Time since = {};
    std::shared_ptr<const Account> account = {};
    std::uint64_t closed_limit = 0;  ///< It is overdue once the account has closed this many tasks.
    std::vector<std::string> excluded_owners = {};
  };

  struct State {
    std::shared_ptr<Account> account;  ///< Where it counts as open, if it does.
    Handle first_node = 0;
    std::optional<Wait> wait;
    std::vector<Handle> kept;  ///< See `keep`.
    std::uint32_t redraws = 0;
    bool is_disputed = false;  ///< It counts as such in `account`.
    bool is_in_line = false;
    bool holds_quota = false;  ///< It is pending, and counts among its owner's running tasks.
  };

  struct Line {
    std::deque<TaskEntry*> tasks;
    Time last_served;
    std::set<TaskId> kept;  ///< See `keep`.
  };

  [[nodiscard]] const State* find(const TaskId& id) const;
  [[nodiscard]] Wait begin_wait(const QueueKey& key) const;
  void restart(Wait& wait, const TaskClass& task_class) const;
  [[nodiscard]] bool is_overdue(const TaskEntry& entry, const Wait& wait, Time last_progress) const;
  [[nodiscard]] bool hold_quota(const TaskEntry& entry, State& state);
  void give_up(Handle node, const TaskClass* only = nullptr);
  void release_kept(Handle node, std::int32_t price);

  const Parts parts_;
  std::unordered_map<TaskId, State> tasks_;
  std::vector<Line> lines_;  // Indexed by handle.
  std::set<Handle> due_;
  std::map<TaskId, TaskEntry*> undrawn_;
  KeyedTimers<Handle> reviews_;
  std::uint64_t all_redraws_ = 0;
};

}  // namespace vcp::scheduler
