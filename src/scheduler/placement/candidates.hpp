// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "draws/draws.hpp"
#include "draws/presence.hpp"
#include "queues/queues.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "vcp/base/random.hpp"

namespace vcp::scheduler {

/// Keeps each task class's index of ready nodes up to date, and picks nodes from it. A node is
/// ready if it is polling and has room beyond what gangs have reserved on it.
class Candidates {
 public:
  struct Parts {
    Random& random;
    Queues& queues;
    Nodes& nodes;
    Polls& polls;
    Presence& presence;
    Draws& draws;
  };
  explicit Candidates(const Parts& parts) : parts_(parts) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);

  /// Removes a node that has no polls and no reservations from all indexes.
  void remove_node(Handle node);

  /// Updates the index entries of all nodes that have changed.
  void refresh();

  /// Builds the indexes of the classes that have just received their first pending task.
  void index_new_classes();

  /// Returns whether there may be enough nodes for a task of the queue. This is a quick estimate.
  [[nodiscard]] bool may_have_nodes_for(const Queue& queue) const;

  /// Picks as many nodes as a queued task needs, or none. Call `refresh` afterwards.
  [[nodiscard]] std::vector<Handle> pick(const TaskEntry& entry);

  /// Returns whether the node asks for work, and could start a task of the class without delay.
  [[nodiscard]] bool is_idle_for(Handle node, const TaskClass& task_class) const;

  /// Adds nodes to `reserved` until the gang has enough or none are left, and sets aside one slot
  /// and the gang's memory on each. Call `refresh` afterwards.
  void reserve(const TaskEntry& gang, std::vector<Handle>& reserved);
  void release(Handle node, std::uint64_t memory_mb);

  /// Withholds the nodes of a complete reservation from all other tasks if `step` is 1, so that
  /// their polls stay open for the gang. A `step` of -1 undoes this.
  void withhold(const std::vector<Handle>& nodes, int step);

 private:
  struct Availability {
    std::uint32_t reserved_slots = 0;
    std::uint64_t reserved_mb = 0;
    std::uint32_t withheld = 0;  ///< Complete reservations that include this node.
    bool ready = false;          ///< Listed in the task classes' indexes.
  };

  [[nodiscard]] bool has_free_slot(Handle node) const;
  [[nodiscard]] bool has_memory_for(Handle node, const TaskClass& task_class) const;
  [[nodiscard]] bool has_room_for(Handle node, const TaskClass& task_class) const {
    return has_free_slot(node) && has_memory_for(node, task_class);
  }
  void refresh(Handle node);
  void refresh_pool(Handle node, TaskClass& task_class, bool ready);
  [[nodiscard]] std::vector<Handle> available_of_drawn(const TaskEntry& gang,
                                                       const std::vector<Handle>& reserved);
  void set_aside(ReadyNodes& ready, Handle node);
  void set_aside_excluded(const Queue& queue);
  [[nodiscard]] std::vector<Handle> recent_pollers_for(const Queue& queue);
  [[nodiscard]] Handle choose(const Task& task, TaskClass& task_class);
  [[nodiscard]] Handle prefer_more_time(Handle chosen, Duration limit,
                                        const std::vector<Handle>& all);
  [[nodiscard]] Handle choose_unrelated(const Task& task, const std::vector<Handle>& all);

  const Parts parts_;
  std::vector<Availability> by_node_;  // Indexed by handle.
};

}  // namespace vcp::scheduler
