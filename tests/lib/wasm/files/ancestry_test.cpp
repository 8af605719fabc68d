// SPDX-License-Identifier: Apache-2.0
#include "files/ancestry.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <vector>

#include "vcp/base/random.hpp"

namespace vcp::wasm {
namespace {

TEST(Ancestry, AgreesWithFollowingTheParentsWhileDirectoriesMoveAndDisappear) {
  constexpr std::size_t kCount = 40;
  constexpr std::size_t kNone = kCount;
  std::vector<std::unique_ptr<Ancestry>> directories(kCount);
  std::ranges::generate(directories, [] { return std::make_unique<Ancestry>(); });
  std::vector<std::size_t> parents(kCount, kNone);
  SeededRandom random(5);
  int found_within = 0;
  for (int step = 0; step < 100'000; ++step) {
    const std::size_t inner = random.below(kCount);
    const std::size_t outer = random.below(kCount);
    std::size_t at = inner;
    while (at != outer && at != kNone) at = parents[at];
    ASSERT_EQ(directories[inner]->is_within(*directories[outer]), at == outer) << "step " << step;
    if (at == outer) {
      ++found_within;
    } else if (random.below(20) == 0) {
      directories[outer] = std::make_unique<Ancestry>();
      parents[outer] = kNone;
      std::ranges::replace(parents, outer, kNone);
    } else {
      directories[outer]->move_below(*directories[inner]);
      parents[outer] = inner;
    }
  }
  EXPECT_GT(found_within, 5'000);
}

}  // namespace
}  // namespace vcp::wasm
