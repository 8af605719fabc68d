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

  FileClaim await(std::chrono::milliseconds patience, std::chrono::milliseconds silence) {
    const FileClaim::Terms terms{.file = directory_.path() / "claim",
                                 .product = directory_.path() / "product",
                                 .patience = patience,
                                 .silence = silence};
    return FileClaim::await(terms, stop_.get_token());
  }

  testing::TemporaryDirectory directory_;
  std::stop_source stop_;
};

TEST_F(ClaimTest, HasOneHolderAtATime) {
  FileClaim first = await(kNever, kNever);
  EXPECT_TRUE(first.is_held());
  EXPECT_FALSE(await(kSoon, kNever).is_held());
  first = FileClaim();
  EXPECT_TRUE(await(kSoon, kNever).is_held());
}

TEST_F(ClaimTest, ASilentHolderLosesItAndCannotReleaseItsSuccessors) {
  FileClaim silent = await(kNever, kNever);
  const FileClaim successor = await(kNever, kSoon);
  EXPECT_TRUE(successor.is_held());
  silent = FileClaim();
  EXPECT_FALSE(await(kSoon, kNever).is_held());
}

TEST_F(ClaimTest, NobodyWaitsForAProductThatIsThere) {
  const FileClaim holder = await(kNever, kNever);
  directory_.write("product", "done");
  EXPECT_FALSE(await(kNever, kNever).is_held());
}

TEST_F(ClaimTest, AStopEndsTheWait) {
  const FileClaim holder = await(kNever, kNever);
  stop_.request_stop();
  EXPECT_FALSE(await(kNever, kNever).is_held());
}

}  // namespace
}  // namespace vcp::node
