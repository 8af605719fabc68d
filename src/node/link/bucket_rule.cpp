// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/bucket_rule.hpp"

namespace vcp::node {

using client::Reach;

void BucketRule::note_coordinator(const std::optional<client::IpAddress>& address) {
  const Reach reach = address ? client::reach_of(*address) : Reach::internet;
  coordinator_ = coordinator_.value_or(reach) == reach ? reach : Reach::internet;
}

bool BucketRule::allows(const std::optional<client::IpAddress>& address) const {
  if (!address) return allowed_ == Buckets::any;
  const Reach reach = client::reach_of(*address);
  if (allowed_ == Buckets::none || reach == Reach::special) return false;
  return reach == Reach::internet || allowed_ == Buckets::any ||
         (allowed_ == Buckets::nearby && reach == coordinator_);
}

}  // namespace vcp::node
