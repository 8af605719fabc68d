// SPDX-License-Identifier: Apache-2.0
#include "tasks/rerun_queue.hpp"

#include <gtest/gtest.h>

#include <string>

namespace vcp::server {
namespace {

/// A queue for one thread, whose jobs run only when the test steps their pools.
class RerunQueueTest : public testing::Test {
 protected:
  Pool stepped_pool() { return {io_, 0, 1}; }

  RerunQueue::Job noting(char name) {
    return [this, name] { order_ += name; };
  }

  std::string run_checks() {
    while (pools_.checks.step()) {
    }
    return order_;
  }

  asio::io_context io_;
  Pools pools_{stepped_pool(), stepped_pool(), stepped_pool(),
               stepped_pool(), stepped_pool(), stepped_pool()};
  RerunQueue queue_{pools_, 1};
  std::string order_;
};

TEST_F(RerunQueueTest, ServesOwnersInTurnOnceVerificationLeavesAThread) {
  queue_.post_verification(noting('v'));
  for (int i = 0; i < 3; ++i) queue_.post_check("ann", noting('a'));
  for (int i = 0; i < 2; ++i) queue_.post_check("bob", noting('b'));
  EXPECT_TRUE(queue_.is_yielding());
  EXPECT_EQ(run_checks(), "");
  ASSERT_TRUE(pools_.reruns.step());
  EXPECT_EQ(run_checks(), "vababa");
}

TEST_F(RerunQueueTest, LetsASettlementPassEverything) {
  queue_.post_verification(noting('v'));
  queue_.post_check("ann", noting('a'));
  queue_.post_settlement("bob", noting('s'));
  EXPECT_EQ(run_checks(), "s");
}

}  // namespace
}  // namespace vcp::server
