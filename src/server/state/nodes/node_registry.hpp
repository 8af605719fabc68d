// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "state/copy_out.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

/// All nodes, in memory. Readers hold the lock only while they copy pointers to immutable records.
class NodeRegistry {
 public:
  explicit NodeRegistry(ObserveCopy observe) : observe_(std::move(observe)) {}

  [[nodiscard]] model::NodePtr find(const NodeId& id) const;

  /// Returns the sandbox that a node declared, or an empty string if it declared none or is
  /// unknown.
  [[nodiscard]] std::string engine_of(const NodeId& id) const;

  /// Returns the release that a node last named, or an empty string.
  [[nodiscard]] std::string release_of(const NodeId& id) const;

  /// Remembers the release of a known node. Any thread may call this. It is not stored, because
  /// each heartbeat repeats it.
  void note_release(const NodeId& id, std::string_view release) const;

  /// Returns all nodes, in no particular order.
  [[nodiscard]] std::vector<model::NodePtr> all() const;

  /// Returns the first `count` nodes after the id `after` that `admits` accepts, sorted by id.
  [[nodiscard]] std::vector<model::NodePtr> list(
      const std::string& after, std::size_t count,
      const std::function<bool(const model::Node&)>& admits) const;

  /// Applies a cycle's changes. Only the writer may call this.
  void apply(std::span<const scheduler::Change<model::NodePtr>> changes,
             std::span<const NodeId> removed);

  /// Replaces all nodes. Only the writer may call this.
  void assign(std::vector<model::NodePtr> nodes);

 private:
  ObserveCopy observe_;
  mutable SharedMutex mutex_;
  std::vector<model::NodePtr> nodes_ VCP_GUARDED_BY(mutex_);  // dense, so that copying is quick
  std::unordered_map<NodeId, std::size_t> index_ VCP_GUARDED_BY(mutex_);
  std::set<std::string> sorted_ids_ VCP_GUARDED_BY(mutex_);
  mutable std::unordered_map<NodeId, std::string> releases_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
