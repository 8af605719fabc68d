// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <unordered_map>

#include "vcp/base/ids.hpp"
#include "vcp/base/time.hpp"

namespace vcp::scheduler {

/// Estimates how long the tasks of one group take, and knows which nodes are slow at them.
///
/// A liar answers at once, and so returns more results than any other node. Each node therefore has
/// one vote, its mean time, and the estimate is their median. A node that has no time yet counts as
/// infinitely slow, so being the first to answer gains nothing either.
class Pace {
 public:
  /// `earlier` is an estimate from before a restart, which applies until there is a new one.
  explicit Pace(std::optional<Duration> earlier = std::nullopt)
      : typical_(earlier), is_restored_(earlier.has_value()) {}

  /// Returns the typical time of a run, or nullopt until half of the nodes have a time.
  [[nodiscard]] std::optional<Duration> typical() const { return typical_; }

  /// Returns the time after which a run is overdue. The typical time must be known.
  [[nodiscard]] Duration patience() const;

  /// Returns whether the node's latest run was overdue.
  [[nodiscard]] bool is_slow(const NodeId& node) const;

  void note_start(const NodeId& node);
  void note_time(const NodeId& node, Duration took);
  void note_overdue(const NodeId& node);
  void forget(const NodeId& node) { votes_.erase(node); }

 private:
  struct Vote {
    Duration total{0};
    std::int64_t runs = 0;
    bool is_slow = false;
  };

  void update();

  std::unordered_map<NodeId, Vote> votes_;
  std::optional<Duration> typical_;
  bool is_restored_;
  std::size_t changes_ = 0;  // Since the estimate was computed.
};

}  // namespace vcp::scheduler
