// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/claim.hpp"

#include <gtest/gtest.h>

#include "node/temporary_directory.hpp"

namespace vcp::node {
namespace {

class ClaimTest : public ::testing::Test {
 protected:
  static constexpr std::chrono::milliseconds kSoon{30};
  static constexpr std::chrono::milliseconds kNever{600'000};

  Claim await(std::chrono::milliseconds patience, std::chrono::milliseconds silence) {
    const Claim::Terms terms{.file = directory_.path() / "claim",
                             .product = directory_.path() / "product",
                             .patience = patience,
                             .silence = silence};
    return Claim::await(terms, stop_.get_token());
  }

  testing::TemporaryDirectory directory_;
  std::stop_source stop_;
};

TEST_F(ClaimTest, HasOneHolderAtATime) {
  Claim first = await(kNever, kNever);
  EXPECT_TRUE(first.is_held());
  EXPECT_FALSE(await(kSoon, kNever).is_held());
  first = Claim();
  EXPECT_TRUE(await(kSoon, kNever).is_held());
}

TEST_F(ClaimTest, ASilentHolderLosesItAndCannotReleaseItsSuccessors) {
  Claim silent = await(kNever, kNever);
  const Claim successor = await(kNever, kSoon);
  EXPECT_TRUE(successor.is_held());
  silent = Claim();
  EXPECT_FALSE(await(kSoon, kNever).is_held());
}

TEST_F(ClaimTest, NobodyWaitsForAProductThatIsThere) {
  const Claim holder = await(kNever, kNever);
  directory_.write("product", "done");
  EXPECT_FALSE(await(kNever, kNever).is_held());
}

TEST_F(ClaimTest, AStopEndsTheWait) {
  const Claim holder = await(kNever, kNever);
  stop_.request_stop();
  EXPECT_FALSE(await(kNever, kNever).is_held());
}

}  // namespace
}  // namespace vcp::node
