// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "needs.hpp"
#include "shares.hpp"

namespace vcp::scheduler {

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
  Share* share = nullptr;
  Needs* needs = nullptr;
  std::uint32_t width = 1;                        ///< Nodes that each task needs at the same time.
  bool continuing = false;                        ///< The tasks are running and need one more node.
  bool needs_thread = false;                      ///< They must not be prefetched.
  std::vector<NodeId> excluded = {};              ///< Nodes that must not get the tasks. Sorted.
  std::vector<std::string> excluded_owners = {};  ///< Owners whose nodes are also excluded.
  bool excludes_transient = false;                ///< So are all transient nodes.
  bool excludes_probation = false;                ///< So are all nodes on probation.
  Relatives relatives = {};                       ///< So are these.
  TimeNeed time_need = {};                        ///< So are the nodes that do not meet it.
  std::optional<std::vector<NodeId>> only = {};   ///< If set, so are all nodes but these.

  [[nodiscard]] TaskClass& task_class() const { return *needs->task_class; }

  /// Returns whether the node must not get the tasks, although it may suit their class.
  [[nodiscard]] bool excludes(const Node& node) const;

  friend auto operator<=>(const QueueKey&, const QueueKey&) = default;
};

}  // namespace vcp::scheduler
