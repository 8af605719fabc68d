// SPDX-License-Identifier: Apache-2.0
#include "ready.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <tuple>

namespace vcp::scheduler {
namespace {

/// Returns the health score scaled to at most one million. The weight is never zero.
std::uint32_t weight(const Node& node) {
  return static_cast<std::uint32_t>(std::max(node.health_score(), 0.01) * 1e4);
}

/// Returns the exclusive upper bound on the weights in a bucket. Bucket k holds the k-bit weights.
constexpr std::uint64_t weight_limit(std::size_t bucket) { return std::uint64_t{1} << bucket; }

/// Returns the node's latency bucket. With 64 buckets per octave, latencies in one bucket differ by
/// less than 1.6% or less than 1/64 ms. Nodes without a measurement come last.
std::uint32_t latency_bucket(const Node& node) {
  constexpr double kMaxLatencyMs = 65'536;
  constexpr std::uint32_t kUnmeasured = 64 * 18;
  if (!node.telemetry || !node.telemetry->avg_latency_ms) return kUnmeasured;
  const double ms = std::clamp(*node.telemetry->avg_latency_ms, 0.0, kMaxLatencyMs);
  if (ms < 1) return static_cast<std::uint32_t>(ms * 64);
  const int octave = std::ilogb(ms);
  const double within = std::ldexp(ms, -octave) - 1;
  return static_cast<std::uint32_t>(64 * (octave + 1)) + static_cast<std::uint32_t>(within * 64);
}

}  // namespace

ReadyNodes::Place ReadyNodes::judge(const Node& node, RegionId region) const {
  Place place;
  if (strategy_ == Strategy::spread) place.group = region;
  if (strategy_ == Strategy::weighted) place.score = weight(node);
  if (strategy_ == Strategy::latency_aware) place.score = latency_bucket(node);
  return place;
}

std::uint32_t ReadyNodes::bucket_of(const Place& place, const Node& node) const {
  switch (strategy_) {
    case Strategy::weighted:
      return static_cast<std::uint32_t>(std::bit_width(place.score));
    case Strategy::latency_aware:
      return place.score;
    case Strategy::least_loaded:
    case Strategy::spread:
      return node.leases;
    case Strategy::round_robin:
      return 0;
  }
  return 0;
}

void ReadyNodes::put(Handle handle, const Node& node, RegionId region, std::uint64_t version) {
  if (handle >= places_.size()) places_.resize(handle + 1);
  Place& current = places_[handle];
  if (current.version != version) {
    const Place judged = judge(node, region);
    if (current.bucket != kNoBucket && judged.group != current.group) leave(handle);
    current.version = version;
    current.score = judged.score;
    current.group = judged.group;
  }
  const std::uint32_t bucket = bucket_of(current, node);
  if (current.bucket == bucket) return;
  if (current.bucket != kNoBucket) leave(handle);
  enter(handle, bucket);
}

void ReadyNodes::enter(Handle handle, std::uint32_t into) {
  Place& place = places_[handle];
  place.bucket = place.last_bucket = into;
  if (place.group >= groups_.size()) groups_.resize(place.group + 1);
  Group& group = groups_[place.group];
  if (place.bucket >= group.buckets.size()) group.buckets.resize(place.bucket + 1);
  std::vector<Handle>& bucket = group.buckets[place.bucket];
  place.in_bucket = static_cast<std::uint32_t>(bucket.size());
  place.in_all = static_cast<std::uint32_t>(all_.size());
  if (bucket.empty()) group.filled.set(place.bucket);
  bucket.push_back(handle);
  all_.push_back(handle);
  if (strategy_ == Strategy::round_robin) ring_.set(handle);
  if (strategy_ == Strategy::weighted) weight_bound_ += weight_limit(place.bucket);
  ++group.size;
  ++size_;
}

void ReadyNodes::leave(Handle handle) {
  const Place place = places_[handle];
  Group& group = groups_[place.group];
  std::vector<Handle>& bucket = group.buckets[place.bucket];
  // Fill the gap with the last element.
  places_[bucket.back()].in_bucket = place.in_bucket;
  bucket[place.in_bucket] = bucket.back();
  bucket.pop_back();
  if (bucket.empty()) group.filled.reset(place.bucket);
  places_[all_.back()].in_all = place.in_all;
  all_[place.in_all] = all_.back();
  all_.pop_back();
  if (strategy_ == Strategy::round_robin) ring_.reset(handle);
  if (strategy_ == Strategy::weighted) weight_bound_ -= weight_limit(place.bucket);
  places_[handle].bucket = kNoBucket;
  --group.size;
  --size_;
}

void ReadyNodes::erase(Handle handle) {
  if (contains(handle)) leave(handle);
}

Handle ReadyNodes::choose(Random& random, const Regions& regions) {
  switch (strategy_) {
    case Strategy::weighted:
      return by_weight(random);
    case Strategy::round_robin:
      return next_in_ring();
    case Strategy::spread:
      return least(idlest_region(regions), random);
    case Strategy::least_loaded:
    case Strategy::latency_aware:
      return least(groups_[0], random);
  }
  return all_.front();
}

Handle ReadyNodes::any_of(const std::vector<Handle>& handles, Random& random) const {
  return handles.size() == 1 ? handles.front() : handles[random.below(handles.size())];
}

Handle ReadyNodes::least(const Group& group, Random& random) const {
  return any_of(group.buckets[*group.filled.first()], random);
}

/// Picks a node with probability proportional to its weight, by rejection sampling. Each node owns
/// an interval as long as its bucket's limit. A random point is accepted if its offset in the
/// interval is below the node's weight, which is true for at least half of all points.
Handle ReadyNodes::by_weight(Random& random) const {
  const std::vector<std::vector<Handle>>& buckets = groups_[0].buckets;
  while (true) {
    std::uint64_t point = random.below(weight_bound_);
    std::size_t k = buckets.size() - 1;  // Start at the top, because most nodes are healthy.
    for (; point >= buckets[k].size() * weight_limit(k); --k) {
      point -= buckets[k].size() * weight_limit(k);
    }
    const Handle handle = buckets[k][point / weight_limit(k)];
    if (point % weight_limit(k) < places_[handle].score) return handle;
  }
}

Handle ReadyNodes::next_in_ring() {
  const auto next = ring_.next(cursor_);
  const std::size_t handle = next ? *next : *ring_.first();
  cursor_ = handle + 1;
  return static_cast<Handle>(handle);
}

const ReadyNodes::Group& ReadyNodes::idlest_region(const Regions& regions) const {
  const auto load = [&](std::size_t region) {
    const Regions::Load& at = regions[static_cast<RegionId>(region)];
    return std::tuple(at.leases, at.last_granted);
  };
  std::size_t best = groups_.size();
  for (std::size_t region = 0; region < groups_.size(); ++region) {
    if (groups_[region].size == 0) continue;
    if (best == groups_.size() || load(region) < load(best)) best = region;
  }
  return groups_[best];
}

}  // namespace vcp::scheduler
