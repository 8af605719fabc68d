// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/check_record.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace vcp::model {
namespace {

TEST(CheckpointHash, IsTheDocumentedChainOfHashes) {
  CheckpointHash list;
  list.add({.gas = 1'000, .hash = sha256("a")});
  list.add({.gas = std::uint64_t{1} << 62, .hash = sha256("b")});
  EXPECT_EQ(list.count, 2U);
  EXPECT_EQ(list.sha256.hex(), "c1a411bfe27f9e2abee64f67c7c272fe40571a849c4987733a78577146a2c750");
}

TEST(CheckRecord, KeepsTheFewestVotes) {
  CheckRecord record;
  for (const std::uint32_t votes : {3U, 2U, 4U}) record.note_votes(votes);
  EXPECT_EQ(record.fewest_votes, 2U);
}

TEST(CheckRecord, CountsEachNodeAndOwnerOnceUpToALimit) {
  CheckRecord record;
  for (const char* const name : {"a", "b", "a"}) record.note_node({name}, "owner");
  EXPECT_EQ(record.nodes.size(), 2U);
  EXPECT_EQ(record.owners.size(), 1U);
  for (std::size_t i = 0; i < kMaxCountedParties; ++i) record.note_node({std::to_string(i)}, "");
  EXPECT_EQ(record.nodes.size(), kMaxCountedParties);
}

TEST(CheckRecord, IsAllRerunOnlyWithoutAGapAndWithTheEnding) {
  CheckRecord record{.verified = {.count = 5}};
  record.note_rerun({.first = 4, .last = 5});
  record.note_rerun({.first = 1, .last = 2});
  EXPECT_EQ(record.rerun, (std::vector<IntervalRange>{{1, 2}, {4, 5}}));
  record.note_rerun({.first = 2, .last = 3});
  EXPECT_FALSE(record.is_all_rerun());
  record.note_rerun({.first = 6, .last = 6});
  EXPECT_TRUE(record.is_all_rerun());
}

TEST(CheckRecord, CountsTheRerunsThatItCannotListAndKeepsTheLatest) {
  CheckRecord record;
  constexpr std::uint64_t kRanges = kMaxRerunRanges + 5;
  for (std::uint64_t i = 1; i <= kRanges; ++i) record.note_rerun({3 * i, 3 * i + 1});
  EXPECT_EQ(record.rerun.size(), kMaxRerunRanges);
  EXPECT_EQ(record.rerun_omitted, 10U);
  EXPECT_EQ(record.rerun.back().first, 3 * kRanges);
}

}  // namespace
}  // namespace vcp::model
