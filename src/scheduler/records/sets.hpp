// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "clock.hpp"
#include "successors.hpp"
#include "tracked.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// Holds the sets of tasks, and keeps their counters up to date.
class Sets {
 public:
  /// An active task of a set that was cancelled.
  struct Abandoned {
    TaskId task;
    std::string why;
  };

  Sets(const StepClock& clock, UuidSource& ids, Successors& successors)
      : clock_(clock), ids_(ids), successors_(successors) {}

  void restore(std::shared_ptr<Set> set);

  /// Finishes recovery, after the tasks have been restored and are waiting for their predecessors.
  void start();

  [[nodiscard]] SetPtr create(SetSpec spec);
  [[nodiscard]] SetPtr find(const SetId& id) const;
  [[nodiscard]] Result<> reopen(const SetId& id);
  void forget(const SetId& id);

  /// Closes the set. The caller must cancel the tasks that `next_abandoned` then returns.
  [[nodiscard]] Result<> cancel(const SetId& id);

  [[nodiscard]] bool has_abandoned() const { return !given_up_.empty(); }

  /// Returns the first abandoned task, which must exist. It stays first until it has ended.
  [[nodiscard]] Abandoned next_abandoned() const;

  /// Assigns a new task its index in its set, if it has one. If `replaced` is set, the task takes
  /// over the index of an earlier task that ended with that status. A repair keeps the index that
  /// it has.
  [[nodiscard]] Result<> claim_position(TaskSpec& spec, std::optional<TaskStatus> replaced);

  /// Counts a task of a set as entering its current status if `step` is 1, or leaving it if -1.
  void count(const Task& task, int step);

  /// Counts a copy that was started for a task of the set.
  void count_copy(const SetId& id);

  void publish(Changes& changes, std::uint64_t commit);

 private:
  struct Entry {
    explicit Entry(std::shared_ptr<Set> set) : record(std::move(set)) {}

    Tracked<Set> record;
    IdSequence<TaskId> active;   ///< The set's tasks that have not ended.
    bool is_run = false;         ///< Whether those are the segments of one run.
    bool stops_repairs = false;  ///< Its current repairs are being cancelled. Not durable.
  };

  [[nodiscard]] Entry* find_entry(const SetId& id);
  Set& edit(Entry& entry, bool durable);
  void count_end(Entry& entry, const Task& task);
  [[nodiscard]] Result<> begin_repair(Entry& entry);
  void count_repair(Entry& entry, const Task& task);
  void stop_repairs(Entry& entry);
  void give_up(Entry& entry, std::string why);
  void release_if_ended(const Set& set);

  const StepClock& clock_;
  UuidSource& ids_;
  Successors& successors_;
  std::unordered_map<SetId, Entry> entries_;
  std::set<SetId> given_up_;  // Cancelled sets that still have active tasks.
  std::vector<SetId> changed_;
  std::vector<SetId> removed_;
};

}  // namespace vcp::scheduler
