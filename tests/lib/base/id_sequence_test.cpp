// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/id_sequence.hpp"

#include <gmock/gmock.h>

#include <cstdint>
#include <set>
#include <vector>

#include "vcp/base/random.hpp"

namespace vcp {
namespace {

using Sequence = IdSequence<std::uint64_t>;

std::vector<std::uint64_t> all(const Sequence& ids) {
  std::vector<std::uint64_t> found;
  ids.descend(nullptr, [&](std::uint64_t id) {
    found.push_back(id);
    return true;
  });
  return found;
}

std::vector<std::uint64_t> before(const Sequence& ids, std::uint64_t end, std::size_t most) {
  std::vector<std::uint64_t> found;
  ids.descend(&end, [&](std::uint64_t id) {
    found.push_back(id);
    return found.size() < most;
  });
  return found;
}

TEST(IdSequence, HoldsEachIdOnce) {
  Sequence ids;
  for (const std::uint64_t id : {3U, 1U, 3U, 2U, 1U}) ids.insert(id);
  EXPECT_EQ(ids.size(), 3);
  EXPECT_EQ(ids.front(), 1);
  EXPECT_THAT(all(ids), testing::ElementsAre(3, 2, 1));
}

TEST(IdSequence, AscendsAcrossBlocksUntilItIsStopped) {
  Sequence ids;
  for (std::uint64_t id = 1'000; id > 0; --id) ids.insert(id);
  std::uint64_t last = 0;
  ids.ascend([&last](std::uint64_t id) {
    EXPECT_EQ(id, ++last);
    return id < 600;
  });
  EXPECT_EQ(last, 600);
}

TEST(IdSequence, ErasesWhatIsThereAlone) {
  Sequence ids;
  ids.erase(1);
  ids.insert(2);
  ids.erase(1);
  ids.erase(3);
  EXPECT_EQ(ids.size(), 1);
  ids.erase(2);
  EXPECT_TRUE(ids.empty());
}

/// Rising ids of which the oldest or any go, as tasks do, with some that come late.
TEST(IdSequence, IsASortedSetWhateverComesAndGoes) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SeededRandom random(seed);
    Sequence ids;
    std::set<std::uint64_t> model;
    for (std::uint64_t step = 0; step < 20'000; ++step) {
      const bool grows = step / 5'000 % 2 == 0;
      const std::uint64_t any = random.below(3 * step + 2);
      if (random.below(10) < (grows ? 8 : 2)) {
        const std::uint64_t id = random.below(4) == 0 ? any : 3 * step;
        ids.insert(id);
        model.insert(id);
      } else if (!model.empty()) {
        const auto gone = random.below(2) == 0 ? model.begin() : model.lower_bound(any);
        if (gone == model.end()) continue;
        ids.erase(*gone);
        model.erase(gone);
      }
      if (step % 97 != 0) continue;
      ASSERT_EQ(ids.size(), model.size());
      ASSERT_EQ(ids.empty(), model.empty());
      if (!model.empty()) {
        ASSERT_EQ(ids.front(), *model.begin());
      }
      const auto end = model.lower_bound(any);
      ASSERT_EQ(ids.count_before(any), std::distance(model.begin(), end));
      std::vector<std::uint64_t> expected;
      for (auto at = std::make_reverse_iterator(end);
           at != model.rend() && expected.size() < 300;) {
        expected.push_back(*at++);
      }
      ASSERT_EQ(before(ids, any, 300), expected);
    }
    ASSERT_EQ(all(ids), std::vector(model.rbegin(), model.rend()));
  }
}

}  // namespace
}  // namespace vcp
