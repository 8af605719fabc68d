// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/http_date.hpp"

#include <gtest/gtest.h>

namespace vcp {
namespace {

constexpr std::chrono::sys_seconds kMoment{std::chrono::seconds(784111777)};

TEST(HttpDate, IsWrittenInTheOneFormOfToday) {
  EXPECT_EQ(to_http_date(kMoment), "Sun, 06 Nov 1994 08:49:37 GMT");
  EXPECT_EQ(to_http_date({}), "Thu, 01 Jan 1970 00:00:00 GMT");
}

TEST(HttpDate, IsReadInAllThree) {
  EXPECT_EQ(parse_http_date("Sun, 06 Nov 1994 08:49:37 GMT"), kMoment);
  EXPECT_EQ(parse_http_date("Sunday, 06-Nov-94 08:49:37 GMT"), kMoment);
  EXPECT_EQ(parse_http_date("Sun Nov  6 08:49:37 1994"), kMoment);
}

TEST(HttpDate, IsNothingElse) {
  for (const char* text : {"", "120", "1994-11-06T08:49:37Z", "Sun, 06 Nov 1994 08:49:37 GMT, more",
                           "Sun, 31 Foo 1994 08:49:37 GMT"}) {
    EXPECT_EQ(parse_http_date(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace vcp
