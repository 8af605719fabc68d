// SPDX-License-Identifier: Apache-2.0
#include "invitation_registry.hpp"

#include <utility>

namespace vcp::server {

InvitationRegistry::Ptr InvitationRegistry::find(const InvitationId& id) const {
  const SharedLock lock(mutex_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

InvitationRegistry::Ptr InvitationRegistry::find(const Digest& secret) const {
  const SharedLock lock(mutex_);
  const auto found = by_secret_.find(secret);
  return found == by_secret_.end() ? nullptr : found->second;
}

std::vector<InvitationRegistry::Ptr> InvitationRegistry::list(const InvitationId& after,
                                                              std::size_t limit) const {
  std::vector<Ptr> page;
  const SharedLock lock(mutex_);
  for (auto at = by_id_.upper_bound(after); at != by_id_.end() && page.size() < limit; ++at) {
    page.push_back(at->second);
  }
  return page;
}

std::vector<InvitationId> InvitationRegistry::expired_by(Time time) const {
  std::vector<InvitationId> ids;
  const SharedLock lock(mutex_);
  for (const auto& [expires_at, id] : by_expiry_) {
    if (expires_at > time) break;
    ids.push_back(id);
  }
  return ids;
}

void InvitationRegistry::put(Invitation invitation) {
  const MutexLock lock(mutex_);
  insert(std::move(invitation));
}

void InvitationRegistry::insert(Invitation invitation) {
  const auto record = std::make_shared<const Invitation>(std::move(invitation));
  by_id_.insert_or_assign(record->id, record);
  by_secret_.insert_or_assign(record->secret, record);
  by_expiry_.emplace(record->expires_at, record->id);  // It never changes.
}

void InvitationRegistry::erase(const InvitationId& id) {
  const MutexLock lock(mutex_);
  const auto erased = by_id_.extract(id);
  if (erased.empty()) return;
  by_secret_.erase(erased.mapped()->secret);
  by_expiry_.erase({erased.mapped()->expires_at, id});
}

void InvitationRegistry::assign(std::vector<Invitation> invitations) {
  const MutexLock lock(mutex_);
  by_id_.clear();
  by_secret_.clear();
  by_expiry_.clear();
  for (Invitation& invitation : invitations) insert(std::move(invitation));
}

}  // namespace vcp::server
