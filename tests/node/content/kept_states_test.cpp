// SPDX-License-Identifier: Apache-2.0
#include "content/kept_states.hpp"

#include <gtest/gtest.h>

#include "node/temporary_directory.hpp"

namespace vcp::node {
namespace {

class KeptStatesTest : public ::testing::Test {
 protected:
  static Checkpoint at(std::uint64_t gas) { return {.gas = gas, .hash = sha256("a state")}; }

  ByteSource keep(const std::string& task, std::uint64_t gas, std::uint64_t bytes) {
    const KeptStates::Room room = states_.empty_room();
    EXPECT_TRUE(states_.resize(room, bytes));
    return states_.keep(task, at(gas), {.size = bytes}, room);
  }

  bool has(std::uint64_t gas) { return states_.find(at(gas)).has_value(); }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<DiskCache> cache_ = DiskCache::open(directory_.path(), 100).value();
  KeptStates states_{*cache_, 3};
};

TEST_F(KeptStatesTest, TakeTheirSpaceFromContent) {
  const std::string content(60, 'x');
  auto incoming = cache_->begin();
  ASSERT_TRUE(incoming && incoming->append(content) && cache_->admit(sha256(content), *incoming));
  keep("a", 1, 40);
  EXPECT_TRUE(cache_->find(sha256(content)));
  keep("b", 2, 1);
  EXPECT_FALSE(cache_->find(sha256(content)));
}

TEST_F(KeptStatesTest, TheOldestGivesWayButOccupiesItsSpaceWhileItIsRead) {
  keep("a", 1, 50);
  ByteSource being_sent = keep("b", 2, 40);
  const KeptStates::Room room = states_.empty_room();
  EXPECT_EQ(states_.resize(room, 101).error().code, Code::too_large);
  EXPECT_TRUE(has(1));
  EXPECT_TRUE(states_.resize(room, 60));
  EXPECT_FALSE(has(1));
  EXPECT_TRUE(has(2));
  EXPECT_EQ(states_.resize(room, 61).error().code, Code::no_space);
  being_sent = {};
  EXPECT_TRUE(states_.resize(room, 100));
}

TEST_F(KeptStatesTest, AStretchSupersedesOnlyTheEarlierStatesOfItsTask) {
  keep("other", 1, 1);
  keep("a", 2, 1);
  keep("a", 4, 1);
  states_.drop_up_to("a", at(3));
  EXPECT_TRUE(has(1));
  EXPECT_FALSE(has(2));
  EXPECT_TRUE(has(4));
}

TEST_F(KeptStatesTest, AreLimitedInNumberAndAge) {
  for (const std::uint64_t gas : {1U, 2U, 3U, 4U}) keep("a", gas, 1);
  states_.drop_kept_before(KeptStates::Clock::now() - std::chrono::hours(1));
  EXPECT_FALSE(has(1));
  EXPECT_TRUE(has(2));
  states_.drop_kept_before(KeptStates::Clock::now() + std::chrono::hours(1));
  EXPECT_FALSE(has(4));
}

}  // namespace
}  // namespace vcp::node
