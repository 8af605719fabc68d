// SPDX-License-Identifier: Apache-2.0
#include "queue_key.hpp"

#include <algorithm>

namespace vcp::scheduler {

bool Relatives::include(const Node& node) const {
  const auto came_after = [&node](const std::pair<TokenId, Time>& answer) {
    return node.registration.joined_with == answer.first && node.registered_at >= answer.second;
  };
  return std::ranges::any_of(answers, came_after) ||
         (!hosts.empty() && std::ranges::binary_search(hosts, node.host_of_party()));
}

bool QueueKey::excludes(const Node& node) const {
  return std::ranges::binary_search(excluded, node.id()) ||
         std::ranges::binary_search(excluded_owners, node.registration.owner) ||
         (excludes_transient && node.is_transient()) ||
         (excludes_probation && node.is_on_probation()) || relatives.include(node) ||
         !time_need.is_met_by(node) || (only && std::ranges::count(*only, node.id()) == 0);
}

}  // namespace vcp::scheduler
