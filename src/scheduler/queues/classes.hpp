// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "account.hpp"
#include "draw_pool.hpp"
#include "needs.hpp"
#include "openings.hpp"
#include "shares.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

struct Lane;

/// The sort key of a lane within its class.
struct Turn {
  bool is_passed_over = false;  ///< Nothing of it can start in the current placement.
  std::uint8_t inverse_priority = 0;
  Standing standing = {};
  TaskId first = {};  ///< Ids are in order of submission.
  Lane* lane = nullptr;

  friend auto operator<=>(const Turn&, const Turn&) = default;
};

/// The state that a class keeps if its tasks may need quorums.
struct Quorums {
  DrawPool pool;
  std::shared_ptr<Account> account = std::make_shared<Account>();
};

/// Tasks that have the same strategy, and that the same nodes suit. Tasks that may need quorums
/// have classes of their own.
///
/// Their amounts may differ, between `lowest` and `highest`. While the class is indexed, every node
/// that meets `declared` either covers `highest` or fails `lowest`, so it suits all tasks or none.
struct TaskClass {
  std::string family;
  Strategy strategy;
  BoxedDefault<Constraints> declared;  ///< The constraints that are not amounts.
  bool has_bounds = false;
  Amounts lowest = {};
  Amounts highest = {};
  std::unique_ptr<Quorums> quorums = {};

  std::vector<Needs*> needs = {};
  std::uint64_t largest_mb = 0;  ///< Over all needs since it last had none.
  std::uint64_t uses = 0;
  bool is_indexed = false;  ///< It is, or will be from the next placement.
  std::optional<std::list<TaskClass*>::iterator> idle_place = {};
  std::uint64_t idle_cost = 0;  ///< The nodes that it had when it fell idle, and at least one.

  // These are kept by `Matches` and `Candidates`.
  Openings openings{strategy};
  std::uint64_t suited_nodes = 0;  ///< Offline nodes are not counted.
  std::vector<std::string> anchors = {};

  // These are kept by `Queues` and `Turns`.
  std::set<Turn> turns = {};
  std::uint64_t sorted_at = 0;                        ///< See Shares::last_change.
  std::map<std::uint64_t, std::uint32_t> sizes = {};  ///< The number of queues, by memory.
  bool is_awake = false;
  bool is_in_round = false;
};

/// Sorts the requirements of all active tasks into as few classes as the nodes allow.
class Classes {
 public:
  explicit Classes(const Settings& settings) : settings_(settings) {}

  /// Counts an active task. `leave` undoes this, and may destroy the needs.
  [[nodiscard]] Needs& join(const TaskSpec& spec);
  void leave(Needs& needs);

  /// Counts a queue, a task that awaits a drawn node, or an open quorum, if `step` is 1. Each keeps
  /// its class indexed. A `step` of -1 undoes this.
  void count_use(Needs& needs, int step);

  /// Narrows the class until a node with these amounts suits all of its tasks or none. Returns
  /// whether needs have moved to new classes for that.
  [[nodiscard]] bool narrow(TaskClass& task_class, const Amounts& offered);

  /// Returns the next class that the caller must index, or null.
  [[nodiscard]] TaskClass* take_unindexed();

  /// Returns an indexed class that has been without use for too long, or null. The caller must
  /// remove it from its indexes, and then call `drop`.
  [[nodiscard]] TaskClass* oldest_surplus(std::uint64_t nodes) const;
  void drop(TaskClass& task_class);

  /// Returns the indexed classes that have `quorums`.
  [[nodiscard]] const std::vector<TaskClass*>& with_quorums() const { return with_quorums_; }

 private:
  [[nodiscard]] TaskClass& class_for(const TaskSpec& spec, Strategy strategy, const Needs& needs);
  TaskClass& add(TaskClass fresh);
  [[nodiscard]] bool cut(TaskClass& task_class, std::size_t amount, double offered);
  void insert(Needs& needs, TaskClass& task_class);
  void erase(Needs& needs);
  void note_uses(TaskClass& task_class);
  void end_idleness(TaskClass& task_class);
  void destroy_if_unused(TaskClass& task_class);

  const Settings& settings_;
  std::unordered_map<std::string_view, std::unique_ptr<Needs>> needs_;
  std::unordered_map<std::string, std::vector<std::unique_ptr<TaskClass>>> families_;
  std::vector<TaskClass*> unindexed_;
  std::vector<TaskClass*> with_quorums_;
  std::list<TaskClass*> idle_;  // Indexed classes without uses, oldest first.
  std::uint64_t idle_cost_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace vcp::scheduler
