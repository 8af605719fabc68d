// SPDX-License-Identifier: Apache-2.0
#include "schedule.hpp"

#include <gtest/gtest.h>

namespace vcp::load {
namespace {

using namespace std::chrono_literals;

const Moment kFirstDue = Moment(1'000s);

TEST(ClosedLoop, IsDueWhenAsked) {
  Schedule schedule(kFirstDue, {});
  EXPECT_EQ(schedule.next(kFirstDue + 5ms)->due, kFirstDue + 5ms);
  EXPECT_EQ(schedule.next(kFirstDue + 7ms)->number, 1U);
}

TEST(ClosedLoop, EndsAfterItsCount) {
  Schedule schedule(kFirstDue, {.count = 2});
  EXPECT_TRUE(schedule.next(kFirstDue));
  EXPECT_TRUE(schedule.next(kFirstDue));
  EXPECT_FALSE(schedule.next(kFirstDue));
}

TEST(ClosedLoop, EndsWhenTheTimeIsUp) {
  Schedule schedule(kFirstDue, {.duration = 1s});
  EXPECT_TRUE(schedule.next(kFirstDue + 999ms));
  EXPECT_FALSE(schedule.next(kFirstDue + 1s));
}

TEST(OpenLoop, FixesTheMomentsInAdvance) {
  Schedule schedule(kFirstDue, {.rate = 100.0});
  EXPECT_EQ(schedule.next(kFirstDue)->due, kFirstDue);
  EXPECT_EQ(schedule.next(kFirstDue)->due, kFirstDue + 10ms);
}

TEST(OpenLoop, ARequestTakenLateIsDueWhenItWasToBeSent) {
  Schedule schedule(kFirstDue, {.rate = 100.0});
  EXPECT_EQ(schedule.next(kFirstDue + 3s)->due, kFirstDue);
  EXPECT_EQ(schedule.next(kFirstDue + 3s)->due, kFirstDue + 10ms);
}

TEST(OpenLoop, SendsAllOfItsTimeHoweverLate) {
  Schedule schedule(kFirstDue, {.duration = 1s, .rate = 100.0});
  int taken = 0;
  while (schedule.next(kFirstDue + 60s)) ++taken;
  EXPECT_EQ(taken, 100);
}

}  // namespace
}  // namespace vcp::load
