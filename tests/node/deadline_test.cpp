// SPDX-License-Identifier: Apache-2.0
#include "deadline.hpp"

#include <gtest/gtest.h>

#include "vcp/base/system/threads.hpp"

namespace vcp::node {
namespace {

using Clock = Deadline::Clock;

const Clock::time_point kNever = Clock::now() + std::chrono::hours(1);

TEST(Deadline, AsksToStopOnceItsTimeHasCome) {
  const Deadline deadline(Clock::now() + std::chrono::milliseconds(1), {});
  sleep_for(kNever - Clock::now(), deadline.token());
  EXPECT_TRUE(deadline.token().stop_requested());
  EXPECT_TRUE(deadline.has_passed());
}

TEST(Deadline, ThatHasPassedAsksAtOnce) {
  EXPECT_TRUE(Deadline(Clock::now(), {}).token().stop_requested());
}

TEST(Deadline, PassesOnThatAllIsToStop) {
  std::stop_source stop;
  const Deadline deadline(kNever, stop.get_token());
  EXPECT_FALSE(deadline.token().stop_requested());
  stop.request_stop();
  EXPECT_TRUE(deadline.token().stop_requested());
  EXPECT_FALSE(deadline.has_passed());
}

}  // namespace
}  // namespace vcp::node
