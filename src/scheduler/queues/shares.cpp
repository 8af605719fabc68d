// SPDX-License-Identifier: Apache-2.0
#include "shares.hpp"

#include <algorithm>

#include "counter.hpp"
#include "vcp/model/protocol/prefetch.hpp"

namespace vcp::scheduler {
namespace {

/// The weight of the newest lease in the typical time.
constexpr double kNewestLeaseWeight = 1.0 / 8;

/// Each start counts as this much time, so that tasks too short to measure follow the weights too.
constexpr double kStartMs = 0.1;

/// An owner can make up for this many of its own typical tasks. Older arrears lapse, so that one
/// who was absent cannot shut the others out afterwards.
constexpr double kArrearsInTasks = 4;

}  // namespace

const OwnerPolicy& Settings::policy(const std::string& owner) const {
  const auto own = owners.find(owner);
  return own == owners.end() ? any_owner : own->second;
}

bool Share::has_short_tasks() const {
  using Milliseconds = std::chrono::duration<double, std::milli>;
  return typical_ms && Milliseconds(*typical_ms) < protocol::kShortestHorizon;
}

Owner& Shares::owner(const std::string& name) {
  if (last_owner_ != nullptr && last_owner_->first == name) return last_owner_->second;
  const auto [entry, is_new] = owners_.try_emplace(name);
  last_owner_ = &*entry;
  Owner& found = entry->second;
  if (!is_new) return found;
  found.policy = settings_.policy(name);
  for (std::uint8_t i = 0; i < kPriorities; ++i) {
    found.shares[i] = {.owner = &found, .inverse_priority = i};
  }
  return found;
}

Share& Shares::share_of(const TaskSpec& spec) {
  Owner& its_owner = owner(spec.owner);
  return its_owner
      .shares[kPriorities - 1U - std::min(spec.priority, its_owner.policy.max_priority)];
}

void Shares::set_capacity(std::uint64_t threads, std::uint64_t memory_mb) {
  threads_per_mb_ =
      memory_mb > 0 ? static_cast<double>(threads) / static_cast<double>(memory_mb) : 0;
}

double Shares::size_of(std::uint64_t memory_mb, std::uint32_t width) const {
  return width * std::max(1.0, static_cast<double>(memory_mb) * threads_per_mb_);
}

void Shares::note_start(Share& share, double size) {
  const double weight = share.owner->policy.weight;
  const double arrears = kArrearsInTasks * size * share.typical_ms.value_or(0) / weight;
  double& least = least_used_[share.inverse_priority];
  share.used = std::max(share.used, least - arrears);
  least = std::max(least, share.used - arrears);
  share.used += size * kStartMs / weight;
  note_change(share);
}

void Shares::hold(Share& share, std::uint64_t memory_mb) {
  ++share.leases;
  share.memory_mb += memory_mb;
  note_change(share);
}

void Shares::release(Share& share, std::uint64_t memory_mb) {
  adjust(share.leases, -1);
  share.memory_mb -= memory_mb;
  note_change(share);
}

void Shares::charge(Share& share, std::uint64_t memory_mb, Duration time) {
  const double ms = std::chrono::duration<double, std::milli>(time).count();
  share.used += size_of(memory_mb, 1) * ms / share.owner->policy.weight;
  const double typical = share.typical_ms.value_or(ms);
  share.typical_ms = typical + kNewestLeaseWeight * (ms - typical);
  note_change(share);
}

/// One lease of short tasks does not count. A node asks ahead of time for the task that will follow
/// it, and would otherwise always get another owner's.
double Shares::held_with(const Share& share, double more) const {
  const auto leases = static_cast<double>(share.leases);
  const double memory = static_cast<double>(share.memory_mb) * threads_per_mb_;
  const double size = share.leases == 0 ? 1 : std::max(1.0, memory / leases);
  const double counted = share.leases > 0 && share.has_short_tasks() ? leases - 1 : leases;
  return (counted * size + more) / share.owner->policy.weight;
}

Standing Shares::standing(const Share& share) const {
  return {.held = held_with(share, 0), .used = share.used};
}

std::partial_ordering Shares::compare(const Share& a, double size_of_a, const Share& b,
                                      double size_of_b) const {
  if (held_with(a, size_of_a) <= held_with(b, 0)) return std::partial_ordering::less;
  if (held_with(b, size_of_b) <= held_with(a, 0)) return std::partial_ordering::greater;
  return a.used <=> b.used;
}

void Shares::note_change(Share& share) {
  if (share.changed_at == 0) {
    share.in_changes = changes_.insert(changes_.begin(), &share);
  } else if (share.changed_at != last_change_) {
    changes_.splice(changes_.begin(), changes_, share.in_changes);
  }
  share.changed_at = ++last_change_;
}

}  // namespace vcp::scheduler
