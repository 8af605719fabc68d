// SPDX-License-Identifier: Apache-2.0
#include "outages.hpp"

#include <gtest/gtest.h>

namespace vcp::load {
namespace {

using namespace std::chrono_literals;

void add_outage(Outages& outages, Clock::duration start, Clock::duration end) {
  outages.note_absence(Moment(start), Moment(start), "refused");
  outages.note_presence(Moment(end));
}

TEST(Outages, ANewConnectionAloneIsNone) {
  Outages outages;
  outages.note_presence(Moment(2s), /*omitted=*/1);
  outages.note_success(Moment(1s), Moment(2s));
  EXPECT_TRUE(outages.all().empty());
}

TEST(Outages, AllAttemptsUntilTheServerReturnsAreOne) {
  Outages outages;
  outages.note_absence(Moment(1s), Moment(1s), "refused");
  outages.note_absence(Moment(2s), Moment(3s), "reset");
  EXPECT_FALSE(outages.all().back().has_ended);
  outages.note_presence(Moment(4s));
  outages.note_presence(Moment(5s));
  ASSERT_EQ(outages.all().size(), 1U);
  const Outage& outage = outages.all().front();
  EXPECT_TRUE(outage.has_ended);
  EXPECT_EQ(outage.end - outage.start, 3s);
  EXPECT_EQ(outage.reason, "refused");
}

TEST(Outages, DelayOnlyWhatWaitedForTheirEndAndCountItOnce) {
  Outages outages;
  add_outage(outages, 2s, 4s);
  add_outage(outages, 6s, 8s);
  outages.note_success(Moment(3s), Moment(3s));  // It had a connection that still worked.
  outages.note_success(Moment(5s), Moment(5s));
  outages.note_success(Moment(9s), Moment(10s));
  outages.note_success(Moment(1s), Moment(4s));
  outages.note_success(Moment(3s), Moment(9s));
  outages.note_success(Moment(7s), Moment(9s));
  EXPECT_EQ(outages.all()[0].held_back(), 2U);
  EXPECT_EQ(outages.all()[1].held_back(), 1U);
}

TEST(Outages, CostAClosedLoopTheirShareOfItsTime) {
  Outages outages;
  add_outage(outages, 2s, 4s);
  outages.note_success(Moment(2s), Moment(4s));
  add_outage(outages, 6s, 30s);
  outages.estimate_omitted(400, Moment(), Moment(10s));
  EXPECT_EQ(outages.all()[0].held_back(), 200U);
  EXPECT_EQ(outages.all()[1].held_back(), 400U);
}

TEST(Outages, OfAFlappingServerAreBounded) {
  Outages outages;
  for (int i = 0; i < 2'000; ++i) add_outage(outages, i * 2s, i * 2s + 1s);
  EXPECT_EQ(outages.all().size(), Outages::kMaxCount);
  EXPECT_EQ(outages.all().back().end, Moment(3'999s));
}

}  // namespace
}  // namespace vcp::load
