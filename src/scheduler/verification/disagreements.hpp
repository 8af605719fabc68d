// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "clock.hpp"
#include "records/nodes.hpp"
#include "timers.hpp"

namespace vcp::scheduler {

/// Tracks the quorums whose open answers differ. One of their nodes is wrong, so adaptive quorums
/// accept none of them on its word alone. Nothing here is stored: `update` rebuilds it.
class Disagreements {
 public:
  Disagreements(const StepClock& clock, const Nodes& nodes) : clock_(clock), nodes_(nodes) {}

  /// Catches up with a task whose answers or their judgements may have changed.
  void update(const Task& task);

  /// Forgets a task that has ended.
  void forget(const TaskId& id);

  [[nodiscard]] bool is_open(const TaskId& id) const {
    return !open_.empty() && open_.contains(id);
  }
  [[nodiscard]] bool is_contradicted(const NodeId& node) const {
    return !contradicted_.empty() && contradicted_.contains(node);
  }

  /// Remembers an answer that would have been accepted alone, if its node were not contradicted.
  void hold(const TaskId& id, const NodeId& node) { held_.emplace(id, node); }
  [[nodiscard]] bool is_held(const TaskId& id) const { return held_.contains(id); }

  /// Returns and forgets the tasks with held answers whose nodes are no longer contradicted.
  [[nodiscard]] std::vector<TaskId> take_released();

  /// Records that the coordinator cannot run the task, so that it does not keep trying.
  void leave_to_nodes(const TaskId& id);
  [[nodiscard]] bool is_left_to_nodes(const TaskId& id) const;

  /// Returns the next task that is due for another look, because nodes come, go and are caught.
  [[nodiscard]] std::optional<TaskId> take_due();
  [[nodiscard]] std::optional<Time> next_event() const {
    return may_release_ ? clock_.now() : reviews_.next();
  }

 private:
  struct Open {
    std::vector<NodeId> contradicted = {};
    bool is_left_to_nodes = false;
  };

  [[nodiscard]] bool is_credible(const NodeResult& answer) const;
  void set_contradicted(Open& open, std::vector<NodeId> nodes);

  const StepClock& clock_;
  const Nodes& nodes_;
  std::unordered_map<TaskId, Open> open_;
  std::unordered_map<NodeId, std::uint32_t> contradicted_;  // In how many tasks.
  std::map<TaskId, NodeId> held_;
  bool may_release_ = false;
  KeyedTimers<TaskId> reviews_;
};

}  // namespace vcp::scheduler
