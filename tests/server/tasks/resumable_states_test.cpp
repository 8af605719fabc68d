// SPDX-License-Identifier: Apache-2.0
#include "state/tasks/resumable_states.hpp"

#include <gtest/gtest.h>

namespace vcp::server {
namespace {

class ResumableStatesTest : public testing::Test {
 protected:
  TaskId add(const std::string& owner, std::uint8_t expires_at, std::uint64_t bytes) {
    TaskId id;
    id.bytes[0] = expires_at;
    states_.add(
        id,
        {.owner = owner, .expires_at = Time(Duration(expires_at)), .bytes = bytes, .files = {}});
    return id;
  }

  ResumableStates states_;
};

TEST_F(ResumableStatesTest, AStateExpiresAtItsTime) {
  add("ann", 30, 1);
  const TaskId early = add("bob", 20, 1);
  EXPECT_EQ(states_.find_expired(Time(Duration(19))), std::nullopt);
  EXPECT_EQ(states_.find_expired(Time(Duration(20))), early);
}

TEST_F(ResumableStatesTest, TheOwnerWithTheMostMakesRoomFirst) {
  for (const TaskId& next : {add("bob", 2, 10), add("ann", 1, 15), add("bob", 3, 10)}) {
    EXPECT_EQ(states_.find_most_expendable(), next);
    EXPECT_TRUE(states_.take(next).has_value());
  }
  EXPECT_EQ(states_.bytes(), 0U);
}

}  // namespace
}  // namespace vcp::server
