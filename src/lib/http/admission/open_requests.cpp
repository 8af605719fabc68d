// SPDX-License-Identifier: Apache-2.0
#include "open_requests.hpp"

#include <algorithm>

namespace vcp::http {

OpenRequests::OpenRequests(std::size_t max_connections)
    : max_per_owner_(std::max<std::size_t>(max_connections / 2, 1)) {}

Result<OpenRequests::Slot> OpenRequests::enter(const Principal& principal) {
  if (principal.role == Role::none || principal.role == Role::admin) return Slot(nullptr, {});
  const bool node = principal.role == Role::node;
  const std::size_t limit = node ? std::min(kMaxPerNode, max_per_owner_) : max_per_owner_;
  std::string who = (node ? "node " + principal.subject : "owner " + principal.owner);
  const MutexLock lock(mutex_);
  std::size_t& open = open_[who];
  if (open >= limit) {
    return fail(Code::rate_limited, who + " has " + std::to_string(open) +
                                        " waits, streams and transfers open; the limit is " +
                                        std::to_string(limit));
  }
  ++open;
  return Slot(this, std::move(who));
}

void OpenRequests::leave(const std::string& who) {
  const MutexLock lock(mutex_);
  const auto found = open_.find(who);
  if (--found->second == 0) open_.erase(found);
}

}  // namespace vcp::http
