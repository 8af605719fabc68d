// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bitmap.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// A node's index within the scheduler. Handles are dense, and reused after a node is removed.
using Handle = std::uint32_t;

/// A region's index within the scheduler.
using RegionId = std::uint32_t;

/// All regions that nodes have ever declared, and the current load of each.
class Regions {
 public:
  struct Load {
    std::uint64_t leases = 0;
    std::uint64_t last_granted = 0;  ///< The sequence number of the region's latest lease.
  };

  [[nodiscard]] RegionId intern(const std::string& name) {
    const auto [entry, fresh] = ids_.try_emplace(name, static_cast<RegionId>(loads_.size()));
    if (fresh) loads_.emplace_back();
    return entry->second;
  }
  [[nodiscard]] Load& operator[](RegionId region) { return loads_[region]; }
  [[nodiscard]] const Load& operator[](RegionId region) const { return loads_[region]; }

 private:
  std::map<std::string, RegionId> ids_;
  std::vector<Load> loads_;
};

/// A set of nodes from which a strategy chooses. Nodes are grouped into buckets by the strategy's
/// criterion, with a bitmap of the non-empty buckets, so the cost of choosing a node does not
/// depend on the number of nodes. The caller numbers them densely.
class ReadyNodes {
 public:
  explicit ReadyNodes(Strategy strategy) : strategy_(strategy) {}

  /// Adds the node or moves it to the right bucket.
  /// `version` must be nonzero, and must change whenever anything except the node's leases changes.
  /// The node is re-evaluated only when its version changes.
  void put(Handle handle, const Node& node, RegionId region, std::uint64_t version);
  void erase(Handle handle);

  /// Adds a node again that has not changed since it was erased.
  void put_back(Handle handle) { enter(handle, places_[handle].last_bucket); }

  [[nodiscard]] bool contains(Handle handle) const {
    return handle < places_.size() && places_[handle].bucket != kNoBucket;
  }
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Picks a node according to the strategy. The index must not be empty.
  [[nodiscard]] Handle choose(Random& random, const Regions& regions);

  /// Returns all nodes, in no particular order.
  [[nodiscard]] const std::vector<Handle>& all() const { return all_; }

 private:
  static constexpr std::uint32_t kNoBucket = UINT32_MAX;

  struct Place {
    std::uint64_t version = 0;  ///< The node's version when it was last evaluated.
    std::uint32_t score = 0;    ///< The weight or the latency bucket, depending on the strategy.
    std::uint32_t group = 0;
    std::uint32_t bucket = kNoBucket;
    std::uint32_t in_bucket = 0;
    std::uint32_t in_all = 0;
    std::uint32_t last_bucket = 0;
  };

  /// A list of buckets. `spread` has one group per region; other strategies have a single group.
  struct Group {
    std::vector<std::vector<Handle>> buckets;
    Bitmap filled;
    std::size_t size = 0;
  };

  [[nodiscard]] Place judge(const Node& node, RegionId region) const;
  [[nodiscard]] std::uint32_t bucket_of(const Place& place, const Node& node) const;
  void enter(Handle handle, std::uint32_t into);
  void leave(Handle handle);
  [[nodiscard]] Handle any_of(const std::vector<Handle>& handles, Random& random) const;
  [[nodiscard]] Handle least(const Group& group, Random& random) const;
  [[nodiscard]] Handle by_weight(Random& random) const;
  [[nodiscard]] Handle next_in_ring();
  [[nodiscard]] const Group& idlest_region(const Regions& regions) const;

  Strategy strategy_;
  std::vector<Group> groups_;
  std::vector<Place> places_;  // Indexed by handle.
  std::vector<Handle> all_;
  Bitmap ring_;  // For round_robin: the set of ready handles.
  std::size_t cursor_ = 0;
  std::size_t size_ = 0;
  std::uint64_t weight_bound_ = 0;  // For weighted: the sum of the nodes' bucket limits.
};

}  // namespace vcp::scheduler
