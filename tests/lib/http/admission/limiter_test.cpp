// SPDX-License-Identifier: Apache-2.0
#include "admission/limiter.hpp"

#include <gtest/gtest.h>

#include "connection/transfer_timeout.hpp"

namespace vcp::http {
namespace {

TEST(Limiter, AllowsABurstOfItsRateAndThenRefuses) {
  Limiter limiter(3);
  EXPECT_EQ(limiter.take(1, 1000).remaining, 2U);
  EXPECT_EQ(limiter.take(1, 1000).remaining, 1U);
  EXPECT_TRUE(limiter.take(1, 1000).allowed);
  const Limiter::Verdict refused = limiter.take(1, 1000);
  EXPECT_FALSE(refused.allowed);
  EXPECT_EQ(refused.retry_after_ms, 334U);
}

TEST(Limiter, RefillsWithTime) {
  Limiter limiter(10);
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(limiter.take(1, 1000).allowed);
  EXPECT_FALSE(limiter.take(1, 1099).allowed);
  EXPECT_TRUE(limiter.take(1, 1100).allowed);
  EXPECT_FALSE(limiter.take(1, 1100).allowed);
}

TEST(Limiter, KeysDoNotShare) {
  Limiter limiter(1);
  EXPECT_TRUE(limiter.take(1, 1000).allowed);
  EXPECT_TRUE(limiter.take(2, 1000).allowed);
  EXPECT_FALSE(limiter.take(1, 1000).allowed);
}

TEST(Limiter, ABucketOutlivesTheTurnOfAGeneration) {
  Limiter limiter(1);
  EXPECT_TRUE(limiter.take(1, 1999).allowed);
  EXPECT_TRUE(limiter.take(2, 2000).allowed);
  EXPECT_FALSE(limiter.take(1, 2001).allowed);
}

TEST(Limiter, KeysBeyondTheMaximumShareOne) {
  Limiter limiter(1);
  for (std::uint64_t key = 1; key <= Limiter::kMaxKeys; ++key) {
    ASSERT_TRUE(limiter.take(key, 1000).allowed);
  }
  EXPECT_TRUE(limiter.take(1'000'000, 1000).allowed);
  EXPECT_FALSE(limiter.take(2'000'000, 1000).allowed);
}

TEST(TransferTimeout, RunsOutInSilence) {
  TransferTimeout timeout(100);
  timeout.waited(60, 0);
  EXPECT_EQ(timeout.left_ms(), 40);
  timeout.waited(60, 0);
  EXPECT_EQ(timeout.left_ms(), 0);
}

TEST(TransferTimeout, AFewBytesDoNotRenewIt) {
  TransferTimeout timeout(100);
  timeout.waited(60, 1);
  EXPECT_EQ(timeout.left_ms(), 40);
}

TEST(TransferTimeout, ProgressRenewsItHoweverItComes) {
  TransferTimeout timeout(100);
  timeout.waited(60, TransferTimeout::kProgressBytes / 2);
  timeout.waited(30, TransferTimeout::kProgressBytes / 2);
  EXPECT_EQ(timeout.left_ms(), 100);
}

}  // namespace
}  // namespace vcp::http
