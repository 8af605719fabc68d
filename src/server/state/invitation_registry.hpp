// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "records/invitation.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::server {

/// All invitations that have not been revoked, in memory. Any thread may read them.
class InvitationRegistry {
 public:
  using Ptr = std::shared_ptr<const Invitation>;

  [[nodiscard]] Ptr find(const InvitationId& id) const;

  /// Returns the invitation whose secret has this SHA-256, even if it has expired, or null.
  [[nodiscard]] Ptr find(const Digest& secret) const;

  /// Returns up to `limit` invitations with ids greater than `after`, oldest first.
  [[nodiscard]] std::vector<Ptr> list(const InvitationId& after, std::size_t limit) const;

  [[nodiscard]] std::vector<InvitationId> expired_by(Time time) const;

  // Only the writer may call the following methods.
  void put(Invitation invitation);
  void erase(const InvitationId& id);
  void assign(std::vector<Invitation> invitations);  ///< replaces all invitations

 private:
  void insert(Invitation invitation) VCP_REQUIRES(mutex_);

  mutable SharedMutex mutex_;
  std::map<InvitationId, Ptr> by_id_ VCP_GUARDED_BY(mutex_);
  std::unordered_map<Digest, Ptr> by_secret_ VCP_GUARDED_BY(mutex_);
  std::set<std::pair<Time, InvitationId>> by_expiry_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
