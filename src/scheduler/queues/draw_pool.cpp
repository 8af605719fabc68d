// SPDX-License-Identifier: Apache-2.0
#include "draw_pool.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <string_view>

#include "vcp/base/text/append.hpp"

namespace vcp::scheduler {
namespace {

/// Shares are summed as integers, in this many units to one, so that the sums never drift.
constexpr double kUnitsPerShare = 1'024;

std::uint64_t hash_of(Handle handle) { return std::hash<std::string_view>()(object_bytes(handle)); }

}  // namespace

void DrawPool::put(Handle handle, const Node& node, bool is_ready, double correction) {
  make_room(handle);
  Member& member = by_handle_[handle];
  if (contains(handle) && member.owner->first != node.registration.owner) erase(handle);
  if (!contains(handle)) {
    member.owner = &*owners_.try_emplace(node.registration.owner).first;
    member.position = static_cast<std::uint32_t>(members_.size());
    member.is_invited = node.registration.invited_with.has_value();
    members_.push_back(handle);
    fingerprint_ += hash_of(handle);
    if (member.is_invited) ++invited_;
  }
  const double share = node.share() + correction;
  const auto units = static_cast<std::uint64_t>(std::max(share * kUnitsPerShare, 1.0));
  set_weight(handle, {.all = units, .ready = is_ready ? units : 0});
}

void DrawPool::erase(Handle handle) {
  if (!contains(handle)) return;
  set_weight(handle, {});
  const Member& member = by_handle_[handle];
  if (member.owner->second.all == 0) owners_.erase(owners_.find(member.owner->first));
  if (member.is_invited) --invited_;
  by_handle_[members_.back()].position = member.position;
  members_[member.position] = members_.back();
  members_.pop_back();
  fingerprint_ -= hash_of(handle);
}

double DrawPool::part_of(Handle handle) const {
  return Weight{.all = total_.all, .ready = share(handle)}.ready_part();
}

DrawPool::Weight DrawPool::weight(std::span<const std::string> owners) const {
  Weight left = total_;
  for (const std::string& name : owners) {
    const auto owner = owners_.find(name);
    if (owner == owners_.end()) continue;
    left.all -= owner->second.all;
    left.ready -= owner->second.ready;
  }
  return left;
}

/// Returns the node whose interval contains `point`, if the shares are laid end to end.
Handle DrawPool::at(std::uint64_t point) const {
  std::size_t before = 0;
  for (std::size_t step = by_handle_.size() / 2; step > 0; step /= 2) {
    if (sums_[before + step] > point) continue;
    before += step;
    point -= sums_[before];
  }
  return static_cast<Handle>(before);
}

void DrawPool::make_room(Handle handle) {
  if (handle < by_handle_.size()) return;
  const std::size_t size = std::bit_ceil(std::size_t{handle} + 1);
  sums_.resize(size + 1);
  // The new sums at powers of two cover all old nodes, and the other new sums cover none.
  for (std::size_t i = size; i > by_handle_.size(); i /= 2) sums_[i] = total_.all;
  by_handle_.resize(size);
}

/// The differences may wrap around, which unsigned addition undoes.
void DrawPool::set_weight(Handle handle, Weight weight) {
  Member& member = by_handle_[handle];
  const std::uint64_t more = weight.all - member.weight.all;
  for (Weight* const sum : {&total_, &member.owner->second}) {
    sum->all += more;
    sum->ready += weight.ready - member.weight.ready;
  }
  member.weight = weight;
  for (std::size_t i = handle + 1; more != 0 && i < sums_.size(); i += i & -i) sums_[i] += more;
}

}  // namespace vcp::scheduler
