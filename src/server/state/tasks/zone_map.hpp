// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bitset>
#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "task_filter.hpp"

namespace vcp::server {

/// A summary of some ended tasks, which can tell that none of them matches a filter.
class TaskSummary {
 public:
  void add(const model::Task& task);
  void add(const TaskSummary& other);

  /// Returns false only if the filter admits none of the tasks.
  [[nodiscard]] bool may_match(const TaskFilter& filter) const;

 private:
  struct Period {
    Time first = Time::max();
    Time last = Time::min();

    void add(Period other);
    [[nodiscard]] bool overlaps(const std::optional<Time>& after,
                                const std::optional<Time>& before) const;
  };

  void add_key(std::string_view key);
  [[nodiscard]] bool may_have_key(std::string_view key) const;

  TaskStatuses statuses_;
  EnumSet<model::TaskType> types_;
  Period created_;
  Period updated_;
  bool has_named_ = false;
  bool has_first_or_alone_ = false;
  std::bitset<8'192> keys_;  ///< a Bloom filter of modules and nodes
};

/// The task ids from `begin` up to, but not including, `end`.
struct IdRange {
  TaskId begin = {};
  std::optional<TaskId> end = {};  ///< unset if there is no upper bound
};

/// Divides the ids of stored tasks into consecutive zones with a summary each, so that a list can
/// skip the zones without a match. Unlike an index, it costs no writes. Not thread-safe.
class ZoneMap {
 public:
  static constexpr std::size_t kTasksPerZone = 1'024;

  /// Returns the parts of `range` that may have a match, newest first.
  [[nodiscard]] std::vector<IdRange> candidates(const TaskFilter& filter,
                                                const IdRange& range) const;

  /// Adds a task that may have ended after its zone was summarised.
  void add(const model::Task& task) {
    if (!zones_.empty() && task.id < zones_.back().end) add_to_zone(task);
  }

  /// Returns the id at which the next zone begins. If a zone has grown too large to be useful,
  /// first discards it and the later ones.
  [[nodiscard]] TaskId prepare_next();

  /// Appends a zone. It collects added tasks, but is never skipped until `complete` is called.
  void append(const TaskId& end) { zones_.push_back({.end = end}); }

  /// Completes the last zone with the summary of its stored tasks.
  void complete(const TaskSummary& stored);

 private:
  struct Zone {
    TaskId end = {};
    TaskSummary summary = {};
    std::size_t added = 0;
    bool is_complete = false;
  };

  void add_to_zone(const model::Task& task);

  std::vector<Zone> zones_;
  std::optional<std::size_t> first_overgrown_;
};

}  // namespace vcp::server
