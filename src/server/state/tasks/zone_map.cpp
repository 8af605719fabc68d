// SPDX-License-Identifier: Apache-2.0
#include "zone_map.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>

namespace vcp::server {

namespace {

/// Returns the positions of a key in a Bloom filter of at most 65,536 bits.
std::array<std::size_t, 3> bloom_positions(std::string_view key, std::size_t bits) {
  const std::uint64_t hash = std::hash<std::string_view>{}(key);
  return {hash % bits, (hash >> 16) % bits, (hash >> 32) % bits};
}

}  // namespace

// --- TaskSummary

void TaskSummary::add(const model::Task& task) {
  const model::TaskSpec& spec = *task.spec;
  statuses_.add(task.status);
  types_.add(spec.type);
  created_.add({task.created_at, task.created_at});
  updated_.add({task.updated_at, task.updated_at});
  has_named_ |= !spec.name.is_default();
  has_first_or_alone_ |= is_first_or_alone(spec);
  add_key(spec.module.view());
  for (const model::NodeResult& result : task.node_results) add_key(result.lease.node.value);
  if (!task.stretches) return;
  const auto& vouchers = task.stretches->verified.vouchers;
  for (const auto& voucher : vouchers) add_key(voucher.node.value);
  if (vouchers.size() >= model::kMaxVouchers) keys_.set();  // Any node may have been dropped.
}

void TaskSummary::add(const TaskSummary& other) {
  statuses_.add(other.statuses_);
  types_.add(other.types_);
  created_.add(other.created_);
  updated_.add(other.updated_);
  has_named_ |= other.has_named_;
  has_first_or_alone_ |= other.has_first_or_alone_;
  keys_ |= other.keys_;
}

bool TaskSummary::may_match(const TaskFilter& filter) const {
  const auto may_have_node = [this](const NodeId& node) { return may_have_key(node.value); };
  return (!filter.status || statuses_.intersects(*filter.status)) &&
         (!filter.type || types_.contains(*filter.type)) &&
         created_.overlaps(filter.created_after, filter.created_before) &&
         updated_.overlaps(filter.updated_after, filter.updated_before) &&
         (!filter.name_contains || has_named_) && (!filter.first_of_sets || has_first_or_alone_) &&
         (!filter.module || may_have_key(filter.module->view())) &&
         (!filter.node || may_have_key(*filter.node)) &&
         (filter.suspect == nullptr || filter.suspect->may_doubt(may_have_node));
}

void TaskSummary::Period::add(Period other) {
  first = std::min(first, other.first);
  last = std::max(last, other.last);
}

bool TaskSummary::Period::overlaps(const std::optional<Time>& after,
                                   const std::optional<Time>& before) const {
  return (!after || last > *after) && (!before || first < *before);
}

void TaskSummary::add_key(std::string_view key) {
  for (const std::size_t bit : bloom_positions(key, keys_.size())) keys_.set(bit);
}

bool TaskSummary::may_have_key(std::string_view key) const {
  return std::ranges::all_of(bloom_positions(key, keys_.size()),
                             [this](std::size_t bit) { return keys_.test(bit); });
}

// --- ZoneMap

std::vector<IdRange> ZoneMap::candidates(const TaskFilter& filter, const IdRange& range) const {
  std::vector<IdRange> parts;
  TaskId begin = range.begin;  // the start of the part that is still open
  auto zone = std::ranges::upper_bound(zones_, begin, {}, &Zone::end);
  for (TaskId at = begin; zone != zones_.end() && (!range.end || at < *range.end); ++zone) {
    if (zone->is_complete && !zone->summary.may_match(filter)) {
      if (begin < at) parts.push_back({begin, at});
      begin = zone->end;
    }
    at = zone->end;
  }
  if (!range.end || begin < *range.end) parts.push_back({begin, range.end});
  std::ranges::reverse(parts);
  return parts;
}

TaskId ZoneMap::prepare_next() {
  if (first_overgrown_) zones_.resize(*first_overgrown_);
  first_overgrown_.reset();
  return zones_.empty() ? TaskId() : zones_.back().end;
}

void ZoneMap::complete(const TaskSummary& stored) {
  zones_.back().summary.add(stored);
  zones_.back().is_complete = true;
}

void ZoneMap::add_to_zone(const model::Task& task) {
  constexpr std::size_t kMaxAdded = 4 * kTasksPerZone;
  const auto zone = std::ranges::upper_bound(zones_, task.id, {}, &Zone::end);
  zone->summary.add(task);
  if (++zone->added <= kMaxAdded) return;
  const auto index = static_cast<std::size_t>(zone - zones_.begin());
  first_overgrown_ = std::min(first_overgrown_.value_or(index), index);
}

}  // namespace vcp::server
