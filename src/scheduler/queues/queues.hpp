// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "classes.hpp"
#include "clock.hpp"
#include "queue_key.hpp"
#include "shares.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/result.hpp"

namespace vcp::scheduler {

struct Queue;

/// The queues of a lane have the same share, the same class, and the same key apart from needs.
using LaneKey = std::tuple<Share*, TaskClass*, QueueKey>;

/// The queues that differ only in needs of one class. They take their turns together, so that their
/// number costs nothing.
struct Lane {
  std::map<LaneKey, Lane>::iterator entry;
  std::map<TaskId, Queue*> by_age;                                    ///< By their first tasks.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Queue*> by_size;  ///< By memory and number.
  Time moved_at;                                                      ///< When a task last left it.
  std::optional<std::set<Turn>::iterator> turn;  ///< Unset while the owner is at its quota.

  [[nodiscard]] Share& share() const { return *std::get<Share*>(entry->first); }
  [[nodiscard]] TaskClass& task_class() const { return *std::get<TaskClass*>(entry->first); }
  [[nodiscard]] const Queue& oldest() const { return *by_age.begin()->second; }
  [[nodiscard]] const Queue& smallest() const { return *by_size.begin()->second; }

  /// Returns an old queue whose tasks need at most this much memory, or null if there is none.
  [[nodiscard]] const Queue* fitting(std::uint64_t memory_mb) const;
};

/// Pending tasks with the same key, in submission order. A node that cannot run the first task
/// cannot run any of them.
struct Queue : QueueKey {
  explicit Queue(const QueueKey& key) : QueueKey(key) {}

  IdSequence<TaskId> tasks;
  Lane* lane = nullptr;

  [[nodiscard]] bool is_within_quota() const { return lane->turn.has_value(); }
};

/// The share and the needs of an active task. The task's entry holds it, which saves lookups.
struct Ticket {
  Share& share;
  Needs& needs;

  [[nodiscard]] Owner& owner() const { return *share.owner; }
  [[nodiscard]] TaskClass& task_class() const { return *needs.task_class; }
};

/// Holds the queues of tasks that are ready for placement, and each owner's quotas.
class Queues {
 public:
  Queues(const StepClock& clock, Classes& classes, Shares& shares)
      : clock_(clock), classes_(classes), shares_(shares) {}

  // --- Owners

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

  // --- Queues

  [[nodiscard]] Queue* add(const TaskId& task, const QueueKey& key);
  void remove(const TaskId& task, Queue* queue);

  /// Moves the queues whose needs have left the class into lanes of their new classes.
  void regroup(const TaskClass& split);

  [[nodiscard]] const std::map<QueueKey, Queue>& all() const { return queues_; }

  /// Returns the number of tasks ahead of a task, by priority and submission order.
  [[nodiscard]] std::uint64_t position(const TaskId& task, const Share& share) const;

  /// Returns whether several owners have tasks of this priority that may start.
  [[nodiscard]] bool is_contested(std::uint8_t inverse_priority) const {
    return waiting_shares_[inverse_priority] > 1;
  }

  /// Returns whether tasks of a higher priority wait, or tasks of another owner at the same one.
  [[nodiscard]] bool has_rivals(const Share& share) const;

  // --- Turns

  /// Brings the class's turns up to date with the owners' standings.
  void sort_turns(TaskClass& task_class);
  void set_passed_over(Lane& lane, bool is_passed_over);

  /// Records that a task of the class may be able to start where none could before.
  void wake(TaskClass& task_class);

  /// Returns a class that was woken, or null.
  [[nodiscard]] TaskClass* take_awake();

 private:
  void enter_lane(Queue& queue);
  void leave_lane(Queue& queue, const TaskId& first);
  void follow_quota(Lane& lane);
  void unlist(Lane& lane);
  void update_turn(Lane& lane);

  const StepClock& clock_;
  Classes& classes_;
  Shares& shares_;
  std::map<QueueKey, Queue> queues_;
  std::map<LaneKey, Lane> lanes_;
  std::array<std::uint64_t, kPriorities> waiting_shares_{};
  std::vector<TaskClass*> awake_;
};

}  // namespace vcp::scheduler
