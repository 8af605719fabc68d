// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unordered_set>

#include "vcp/base/ids.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// The nodes whose results have been received and are on their way into storage. Thread-safe.
class Arrivals {
 public:
  void begin(const NodeId& node) {
    const MutexLock lock(mutex_);
    nodes_.insert(node);
  }

  /// Must be called once for each `begin`.
  void end(const NodeId& node) {
    const MutexLock lock(mutex_);
    nodes_.erase(nodes_.find(node));
  }

  [[nodiscard]] bool has_any_from(const NodeId& node) const {
    const MutexLock lock(mutex_);
    return nodes_.contains(node);
  }

 private:
  mutable Mutex mutex_;
  std::unordered_multiset<NodeId> nodes_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
