// SPDX-License-Identifier: Apache-2.0
#include "pace.hpp"

#include <algorithm>
#include <vector>

namespace vcp::scheduler {
namespace {

/// A run is overdue once it has taken twice the typical time, and exceeds it by at least this much.
constexpr Duration kMinDelay{1'000};

/// The median is computed again after one change for this many nodes, so that the cost of a change
/// does not depend on the size of the mesh.
constexpr std::size_t kNodesPerChange = 32;

}  // namespace

Duration Pace::patience() const { return typical_.value() + std::max(typical_.value(), kMinDelay); }

bool Pace::is_slow(const NodeId& node) const {
  const auto found = votes_.find(node);
  return found != votes_.end() && found->second.is_slow;
}

void Pace::note_start(const NodeId& node) {
  if (votes_.try_emplace(node).second) update();
}

void Pace::note_time(const NodeId& node, Duration took) {
  Vote& vote = votes_[node];
  vote.total += took;
  ++vote.runs;
  vote.is_slow = typical_ && took > patience();
  update();
}

void Pace::note_overdue(const NodeId& node) { votes_[node].is_slow = true; }

void Pace::update() {
  if (++changes_ * kNodesPerChange < votes_.size()) return;
  changes_ = 0;
  std::vector<Duration> means;
  for (const auto& [node, vote] : votes_) {
    if (vote.runs > 0) means.push_back(vote.total / vote.runs);
  }
  // The median is never the fastest node, so that no node decides alone.
  const std::size_t middle = std::max<std::size_t>((votes_.size() - 1) / 2, 1);
  if (middle >= means.size()) {
    if (!is_restored_) typical_.reset();
    return;
  }
  std::ranges::nth_element(means, means.begin() + static_cast<std::ptrdiff_t>(middle));
  typical_ = std::max(means[middle], Duration(1));
  is_restored_ = false;
}

}  // namespace vcp::scheduler
