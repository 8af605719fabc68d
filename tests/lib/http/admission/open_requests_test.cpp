// SPDX-License-Identifier: Apache-2.0
#include "admission/open_requests.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace vcp::http {
namespace {

Principal principal(Role role, std::string owner, std::string subject = "") {
  return {.role = role,
          .owner = std::move(owner),
          .token_id = TokenId{},
          .subject = std::move(subject)};
}

/// Tries to open 100 requests as `who`, and returns how many were admitted.
std::size_t open_as_many_as_may_be(OpenRequests& requests, const Principal& who) {
  std::vector<OpenRequests::Slot> places;
  for (int i = 0; i < 100; ++i) {
    if (auto slot = requests.enter(who)) places.push_back(std::move(*slot));
  }
  return places.size();
}

TEST(OpenRequests, OfAnOwnerTakeHalfOfTheConnections) {
  OpenRequests requests(60);
  const auto first = requests.enter(principal(Role::reader, "ann"));
  EXPECT_EQ(open_as_many_as_may_be(requests, principal(Role::submitter, "ann")), 29U);
  EXPECT_EQ(open_as_many_as_may_be(requests, principal(Role::submitter, "ann")), 29U)
      << "their places are free again";
  EXPECT_EQ(open_as_many_as_may_be(requests, principal(Role::submitter, "bob")), 30U);
}

TEST(OpenRequests, OfANodeAreCountedApartFromItsOwners) {
  OpenRequests requests(1'000);
  const auto of_owner = requests.enter(principal(Role::submitter, "ann"));
  EXPECT_EQ(open_as_many_as_may_be(requests, principal(Role::node, "ann", "n1")),
            OpenRequests::kMaxPerNode);
}

TEST(OpenRequests, OfAdministratorsAreNotCounted) {
  OpenRequests requests(2);
  EXPECT_EQ(open_as_many_as_may_be(requests, principal(Role::admin, "ann")), 100U);
}

TEST(OpenRequests, AreRefusedWithTheNumbers) {
  OpenRequests requests(2);
  const auto first = requests.enter(principal(Role::submitter, "ann"));
  const auto second = requests.enter(principal(Role::submitter, "ann"));
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Code::rate_limited);
  EXPECT_EQ(second.error().message,
            "owner ann has 1 waits, streams and transfers open; the limit is 1");
}

}  // namespace
}  // namespace vcp::http
