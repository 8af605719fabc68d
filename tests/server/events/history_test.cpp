// SPDX-License-Identifier: Apache-2.0
#include "state/events/history.hpp"

#include <gtest/gtest.h>

namespace vcp::server {
namespace {

constexpr Time kBegun{std::chrono::days(20'000)};
constexpr Duration kHour = History::kInterval * History::kIntervals;

TEST(History, CountsEachIntervalByItself) {
  History history(kBegun);
  history.submitted(kBegun);
  history.started(kBegun, Duration{20});
  history.started(kBegun, Duration{40});
  history.ended(kBegun + History::kInterval, model::TaskStatus::completed);
  history.ended(kBegun + History::kInterval, model::TaskStatus::failed);

  const History::Series series = history.read(kBegun + History::kInterval);
  EXPECT_EQ(series.from, kBegun);
  ASSERT_EQ(series.intervals.size(), 2U);
  EXPECT_EQ(series.intervals[0].submitted, 1U);
  EXPECT_EQ(series.intervals[0].started, 2U);
  EXPECT_EQ(series.intervals[0].waited, Duration{60});
  EXPECT_EQ(series.intervals[0].longest_wait, Duration{40});
  EXPECT_EQ(series.intervals[0].completed, 0U);
  EXPECT_EQ(series.intervals[1].completed, 1U);
  EXPECT_EQ(series.intervals[1].failed, 1U);
}

TEST(History, ForgetsWhatIsOlderThanItsLength) {
  History history(kBegun);
  history.submitted(kBegun);
  const History::Series series = history.read(kBegun + kHour);
  EXPECT_EQ(series.from, kBegun + History::kInterval);
  ASSERT_EQ(series.intervals.size(), History::kIntervals);
  for (const auto& interval : series.intervals) EXPECT_EQ(interval.submitted, 0U);
}

TEST(History, UsesThePlaceOfAnOldIntervalForANewOne) {
  History history(kBegun);
  history.submitted(kBegun);
  history.submitted(kBegun + 24 * kHour);
  EXPECT_EQ(history.read(kBegun + 24 * kHour).intervals.back().submitted, 1U);
}

TEST(History, CombinesIntervalsToShowADay) {
  const Time midnight(1'000 * 24 * kHour);
  History history(midnight);
  history.started(midnight, Duration(10));
  history.started(midnight + 23 * History::kInterval, Duration(30));
  history.started(midnight + 24 * History::kInterval, Duration(50));
  const History::Series series = history.read(midnight + 24 * kHour - Duration(1), 24);
  EXPECT_EQ(series.from, midnight);
  ASSERT_EQ(series.intervals.size(), History::kIntervals);
  EXPECT_EQ(series.intervals[0].waited, Duration(40));
  EXPECT_EQ(series.intervals[0].longest_wait, Duration(30));
  EXPECT_EQ(series.intervals[1].started, 1U);
}

TEST(History, HasAnIntervalAlsoIfTheClockWasSetBack) {
  const History history(kBegun);
  EXPECT_EQ(history.read(kBegun - kHour).intervals.size(), 1U);
}

}  // namespace
}  // namespace vcp::server
