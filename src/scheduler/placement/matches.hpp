// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "queues/queues.hpp"
#include "records/nodes.hpp"

namespace vcp::scheduler {

/// An indexed class whose declared constraints a node meets, or did when it registered before.
struct Match {
  TaskClass* task_class = nullptr;
  Openings::Slot slot = 0;
  bool is_declared = true;
  bool suits = false;       ///< The node also offers the amounts.
  bool is_counted = false;  ///< It is among the class's `suited_nodes`.
};

/// Knows which nodes suit which indexed classes, so that a change of a node concerns only its own
/// classes. A class that asks for labels or regions looks only at the nodes that have the rarest.
class Matches {
 public:
  Matches(Classes& classes, Queues& queues, const Nodes& nodes)
      : classes_(classes), queues_(queues), nodes_(nodes) {}

  /// Matches a node that has just registered.
  void add_node(Handle node);

  /// Forgets what a node has declared, before it registers again or is removed.
  void forget_registration(Handle node);
  void remove_node(Handle node);

  /// Returns the node's matches, after bringing them up to date. That may split classes.
  [[nodiscard]] std::span<const Match> update(Handle node);

  [[nodiscard]] std::span<const Match> of(Handle node) const { return by_node_[node].matches; }
  [[nodiscard]] bool suits(Handle node, const TaskClass& task_class) const;

  /// Gives a class its nodes, and returns them. Its match is the last of each.
  [[nodiscard]] std::vector<Handle> index(TaskClass& task_class);

  /// Stops indexing the classes that have had no work for the longest time, if there are many.
  void drop_idle_classes();

  /// Returns whether at most half of the nodes suit the class.
  [[nodiscard]] bool is_scarce(const TaskClass& task_class) const;

 private:
  struct NodeMatches {
    std::vector<Match> matches;
    std::uint64_t version = 0;  ///< The node's version when they were last judged.
  };

  /// The nodes with one label or region, and the classes that are anchored there.
  struct Tag {
    std::set<Handle> nodes;
    std::vector<TaskClass*> classes;
  };

  void add_tags(Handle node);
  void drop_if_empty(const std::string& tag);
  [[nodiscard]] std::vector<std::string> rarest_tags(const Constraints& wanted);
  bool add_match(Handle node, TaskClass& task_class);
  void judge(Handle node, Match& match);

  Classes& classes_;
  Queues& queues_;
  const Nodes& nodes_;
  std::vector<NodeMatches> by_node_;  // Indexed by handle.
  std::vector<TaskClass*> unanchored_;
  std::unordered_map<std::string, Tag> tags_;
  bool keeps_tags_ = false;  // They cost time and memory, so they begin with the first anchor.
};

}  // namespace vcp::scheduler
