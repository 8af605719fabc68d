// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/schedule.hpp"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <optional>
#include <string>

#include "vcp/base/time.hpp"

namespace vcp::node {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

Schedule schedule_of(std::initializer_list<const char*> rules) {
  Schedule schedule;
  for (const char* rule : rules) EXPECT_TRUE(schedule.add(rule)) << rule;
  return schedule;
}

bool allows_at(const Schedule& schedule, minutes time) {
  return schedule.pause_reason({.time_of_day = time, .idle = false, .on_mains = false}).empty();
}

TEST(Schedule, AllowsEverythingWithoutRules) { EXPECT_EQ(Schedule().pause_reason({}), ""); }

TEST(Schedule, HoursIncludeTheirBeginAndNotTheirEnd) {
  Schedule schedule = schedule_of({"09:30-17:00"});
  EXPECT_FALSE(allows_at(schedule, hours(9) + minutes(29)));
  EXPECT_TRUE(allows_at(schedule, hours(9) + minutes(30)));
  EXPECT_TRUE(allows_at(schedule, hours(16) + minutes(59)));
  EXPECT_FALSE(allows_at(schedule, hours(17)));
}

TEST(Schedule, HoursMayCrossMidnight) {
  Schedule schedule = schedule_of({"22:00-06:00"});
  EXPECT_TRUE(allows_at(schedule, hours(23)));
  EXPECT_TRUE(allows_at(schedule, minutes(0)));
  EXPECT_TRUE(allows_at(schedule, hours(5) + minutes(59)));
  EXPECT_FALSE(allows_at(schedule, hours(6)));
  EXPECT_FALSE(allows_at(schedule, hours(12)));
}

TEST(Schedule, HoursMayBeWrittenAsInALetter) {
  EXPECT_FALSE(allows_at(schedule_of({"22:00 \u2013 06:00"}), hours(12)));
}

TEST(Schedule, SeveralHoursAddUp) {
  Schedule schedule = schedule_of({"01:00-02:00", "20:00-24:00"});
  EXPECT_TRUE(allows_at(schedule, hours(1)));
  EXPECT_TRUE(allows_at(schedule, hours(23) + minutes(59)));
  EXPECT_FALSE(allows_at(schedule, hours(3)));
}

TEST(Schedule, IdleAndMainsMustHoldBesides) {
  Schedule schedule = schedule_of({"idle", "mains", "01:00-02:00"});
  const auto why_not = [&](minutes time, bool idle, bool on_mains) {
    return schedule.pause_reason({.time_of_day = time, .idle = idle, .on_mains = on_mains});
  };
  EXPECT_EQ(why_not(hours(1), true, true), "");
  EXPECT_EQ(why_not(hours(1), false, true), "the machine is in use");
  EXPECT_EQ(why_not(hours(1), true, false), "on battery");
  EXPECT_EQ(why_not(hours(3), true, true), "outside of its owner's hours, until 01:00");
}

/// Sets the time zone as long as it lives.
class TimeZone {
 public:
  explicit TimeZone(const char* name) {
    if (const char* before = getenv("TZ")) before_ = before;
    setenv("TZ", name, 1);
  }
  ~TimeZone() { before_ ? setenv("TZ", before_->c_str(), 1) : unsetenv("TZ"); }
  TimeZone(const TimeZone&) = delete;
  TimeZone& operator=(const TimeZone&) = delete;

 private:
  std::optional<std::string> before_;
};

minutes local_at(const char* time) {
  return local_time_of_day(std::chrono::floor<std::chrono::seconds>(*parse_rfc3339(time)));
}

TEST(LocalTime, FollowsTheTimeZoneWhenItChanges) {
  const TimeZone utc("UTC0");
  EXPECT_EQ(local_at("2026-01-15T12:30:00Z"), hours(12) + minutes(30));
  const TimeZone india("IST-5:30");
  EXPECT_EQ(local_at("2026-01-15T12:30:00Z"), hours(18));
}

TEST(LocalTime, FollowsDaylightSaving) {
  const TimeZone berlin("CET-1CEST,M3.5.0,M10.5.0/3");
  EXPECT_EQ(local_at("2026-03-29T00:59:00Z"), hours(1) + minutes(59));
  EXPECT_EQ(local_at("2026-03-29T01:00:00Z"), hours(3));
  EXPECT_EQ(local_at("2026-10-25T00:59:00Z"), hours(2) + minutes(59));
  EXPECT_EQ(local_at("2026-10-25T01:00:00Z"), hours(2));
}

TEST(LocalTime, HasLeapDays) {
  const TimeZone tokyo("JST-9");
  EXPECT_EQ(local_at("2028-02-29T14:59:00Z"), hours(23) + minutes(59));
  EXPECT_EQ(local_at("2028-02-29T15:00:00Z"), minutes(0));
}

class BadRule : public ::testing::TestWithParam<const char*> {};

TEST_P(BadRule, IsRefused) {
  Schedule schedule;
  EXPECT_EQ(schedule.add(GetParam()).error().code, Code::invalid);
}

INSTANTIATE_TEST_SUITE_P(All, BadRule,
                         ::testing::Values("", "never", "22:00", "22:00-", "-06:00", "9:00-10:00",
                                           "22:60-23:00", "24:01-25:00", "06:00-06:00", "22-06",
                                           "22:00-06:00-07:00"));

}  // namespace
}  // namespace vcp::node
