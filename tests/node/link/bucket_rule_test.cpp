// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/bucket_rule.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <vector>

namespace vcp::node {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// Returns the addresses that the rule allows. "proxy" is no address, and so counts as unknown.
std::vector<std::string> allowed_addresses(Buckets buckets,
                                           std::initializer_list<const char*> coordinator) {
  BucketRule rule(buckets);
  for (const char* address : coordinator) rule.note_coordinator(client::parse_ip_address(address));
  std::vector<std::string> allowed;
  for (const char* address :
       {"1.2.3.4", "10.0.0.7", "fd12::7", "127.0.0.1", "proxy", "169.254.1.1", "::ffff:169.254.1.1",
        "fe80::1", "0.0.0.0", "224.0.0.1", "fd00:ec2::1"}) {
    if (rule.allows(client::parse_ip_address(address))) allowed.emplace_back(address);
  }
  return allowed;
}

TEST(BucketRule, ANearbyBucketIsPublicOrOfTheCoordinatorsKind) {
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"4.3.2.1"}), ElementsAre("1.2.3.4"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"192.168.1.2", "fd00::2"}),
              ElementsAre("1.2.3.4", "10.0.0.7", "fd12::7"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"::1", "127.0.0.1"}),
              ElementsAre("1.2.3.4", "127.0.0.1"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"169.254.1.2"}), ElementsAre("1.2.3.4"));
}

TEST(BucketRule, ACoordinatorGainsNothingByAddingAnAddressOrBehindAProxy) {
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"4.3.2.1", "10.0.0.2", "10.0.0.2"}),
              ElementsAre("1.2.3.4"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"10.0.0.2", "127.0.0.1"}),
              ElementsAre("1.2.3.4"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {"proxy"}), ElementsAre("1.2.3.4"));
  EXPECT_THAT(allowed_addresses(Buckets::nearby, {}), ElementsAre("1.2.3.4"));
}

TEST(BucketRule, TheOwnerMayAllowLessOrMoreButNoSpecialAddress) {
  EXPECT_THAT(allowed_addresses(Buckets::none, {"10.0.0.2"}), IsEmpty());
  EXPECT_THAT(allowed_addresses(Buckets::public_only, {"10.0.0.2"}), ElementsAre("1.2.3.4"));
  EXPECT_THAT(allowed_addresses(Buckets::any, {"4.3.2.1"}),
              ElementsAre("1.2.3.4", "10.0.0.7", "fd12::7", "127.0.0.1", "proxy"));
}

}  // namespace
}  // namespace vcp::node
