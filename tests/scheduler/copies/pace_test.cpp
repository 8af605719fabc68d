// SPDX-License-Identifier: Apache-2.0
#include "copies/pace.hpp"

#include <gtest/gtest.h>

namespace vcp::scheduler {
namespace {

Pace pace_of_five_nodes(std::optional<Duration> earlier = std::nullopt) {
  Pace pace(earlier);
  for (const char* node : {"a", "b", "c", "d", "e"}) pace.note_start({node});
  return pace;
}

TEST(Pace, IsUnknownUntilHalfOfTheNodesHaveATime) {
  Pace pace = pace_of_five_nodes();
  pace.note_time({"a"}, Duration(1));
  pace.note_time({"b"}, Duration(1));
  EXPECT_EQ(pace.typical(), std::nullopt);
  pace.note_time({"c"}, Duration(5'000));
  EXPECT_EQ(pace.typical(), Duration(5'000));
  EXPECT_EQ(pace.patience(), Duration(10'000));
}

TEST(Pace, GivesANodeOneVoteHoweverManyResultsItReturns) {
  Pace pace = pace_of_five_nodes();
  for (const char* node : {"b", "c", "d"}) pace.note_time({node}, Duration(5'000));
  for (int i = 0; i < 100; ++i) pace.note_time({"a"}, Duration(1));
  EXPECT_EQ(pace.typical(), Duration(5'000));
}

TEST(Pace, KeepsARestoredTimeUntilItHasItsOwn) {
  Pace pace = pace_of_five_nodes(Duration(10));
  EXPECT_EQ(pace.patience(), Duration(1'010));
  for (const char* node : {"a", "b", "c"}) pace.note_time({node}, Duration(5'000));
  EXPECT_EQ(pace.typical(), Duration(5'000));
}

TEST(Pace, ForgivesASlowNodeAfterATimelyResult) {
  Pace pace = pace_of_five_nodes(Duration(5'000));
  pace.note_overdue({"a"});
  EXPECT_TRUE(pace.is_slow({"a"}));
  pace.note_time({"a"}, Duration(6'000));
  EXPECT_FALSE(pace.is_slow({"a"}));
}

}  // namespace
}  // namespace vcp::scheduler
