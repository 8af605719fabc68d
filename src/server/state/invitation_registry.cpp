// SPDX-License-Identifier: Apache-2.0
#include "invitation_registry.hpp"

#include <mutex>
#include <utility>

namespace vcp::server {

InvitationRegistry::Ptr InvitationRegistry::find(const InvitationId& id) const {
  const std::shared_lock lock(mutex_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

InvitationRegistry::Ptr InvitationRegistry::find(const Digest& secret) const {
  const std::shared_lock lock(mutex_);
  const auto found = by_secret_.find(secret);
  return found == by_secret_.end() ? nullptr : found->second;
}

std::vector<InvitationRegistry::Ptr> InvitationRegistry::list(const InvitationId& after,
                                                              std::size_t limit) const {
  std::vector<Ptr> page;
  const std::shared_lock lock(mutex_);
  for (auto at = by_id_.upper_bound(after); at != by_id_.end() && page.size() < limit; ++at) {
    page.push_back(at->second);
  }
  return page;
}

void InvitationRegistry::put(Invitation invitation) {
  const auto record = std::make_shared<const Invitation>(std::move(invitation));
  const std::unique_lock lock(mutex_);
  by_id_.insert_or_assign(record->id, record);
  by_secret_.insert_or_assign(record->secret, record);
}

void InvitationRegistry::erase(const InvitationId& id) {
  const std::unique_lock lock(mutex_);
  if (const auto erased = by_id_.extract(id)) by_secret_.erase(erased.mapped()->secret);
}

void InvitationRegistry::assign(std::vector<Invitation> invitations) {
  InvitationRegistry fresh;
  for (Invitation& invitation : invitations) fresh.put(std::move(invitation));
  const std::unique_lock lock(mutex_);
  by_id_.swap(fresh.by_id_);
  by_secret_.swap(fresh.by_secret_);
}

}  // namespace vcp::server
