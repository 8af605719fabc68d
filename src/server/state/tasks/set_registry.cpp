// SPDX-License-Identifier: Apache-2.0
#include "set_registry.hpp"

#include "vcp/base/check.hpp"

namespace vcp::server {

using model::SetId;
using model::SetPtr;

SetPtr SetRegistry::find(const SetId& id) const {
  const SharedLock lock(mutex_);
  const auto found = sets_.find(id);
  return found == sets_.end() ? nullptr : found->second;
}

std::vector<SetPtr> SetRegistry::list(const std::optional<std::string>& owner,
                                      const std::optional<SetId>& before, std::size_t limit) const {
  std::vector<SetPtr> page;
  const SharedLock lock(mutex_);
  const auto owned = owner ? by_owner_.find(*owner) : by_owner_.end();
  if (owner && owned == by_owner_.end()) return page;
  const Sets& sets = owner ? owned->second : sets_;
  auto at = before ? sets.lower_bound(*before) : sets.end();
  while (at != sets.begin() && page.size() < limit) page.push_back((--at)->second);
  return page;
}

std::size_t SetRegistry::count(const std::string& owner) const {
  const SharedLock lock(mutex_);
  const auto found = by_owner_.find(owner);
  return found == by_owner_.end() ? 0 : found->second.size();
}

void SetRegistry::apply(std::span<const scheduler::Change<SetPtr>> changes,
                        std::span<const SetId> removed) {
  if (changes.empty() && removed.empty()) return;
  const MutexLock lock(mutex_);
  for (const auto& change : changes) put(change.record);
  for (const SetId& id : removed) {
    const auto gone = sets_.extract(id);
    if (gone.empty()) continue;
    const auto owner = by_owner_.find(gone.mapped()->spec.owner);
    VCP_CHECK(owner != by_owner_.end());
    owner->second.erase(id);
    if (owner->second.empty()) by_owner_.erase(owner);
  }
}

void SetRegistry::assign(std::vector<SetPtr> sets) {
  const MutexLock lock(mutex_);
  sets_.clear();
  by_owner_.clear();
  for (const SetPtr& set : sets) put(set);
}

/// Adds or replaces a set.
void SetRegistry::put(const SetPtr& set) {
  sets_.insert_or_assign(set->id, set);
  by_owner_[set->spec.owner].insert_or_assign(set->id, set);
}

}  // namespace vcp::server
