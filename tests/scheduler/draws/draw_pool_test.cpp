// SPDX-License-Identifier: Apache-2.0
#include "queues/draw_pool.hpp"

#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <string>
#include <vector>

namespace vcp::scheduler {
namespace {

Node node_with_share(int share, const std::string& owner = "ann") {
  Node node;
  node.registration.owner = owner;
  node.credit = share - 1;
  return node;
}

/// Checks that draws among the `admitted` nodes follow their shares.
void expect_fair_draws(const DrawPool& pool, const std::map<Handle, int>& admitted,
                       Random& random) {
  constexpr int kDraws = 40'000;
  std::map<Handle, int> drawn;
  const auto admits = [&admitted](Handle node) { return admitted.contains(node); };
  for (int i = 0; i < kDraws; ++i) ++drawn[pool.draw(random, pool.members(), admits).value()];
  double total = 0;
  for (const auto& [node, share] : admitted) total += share;
  for (const auto& [node, share] : admitted) {
    const double expected = kDraws * share / total;
    EXPECT_NEAR(drawn[node], expected, 5 * std::sqrt(expected)) << "node " << node;
  }
}

TEST(DrawPool, DrawsInProportionToTheSharesWhileNodesComeAndGo) {
  SeededRandom random(1);
  DrawPool pool;
  std::map<Handle, int> shares;
  for (const Handle limit : {3U, 40U, 300U}) {
    for (Handle change = 0; change < 3 * limit; ++change) {
      const auto node = static_cast<Handle>(random.below(limit));
      if (random.below(4) == 0 && shares.size() > 2) {
        pool.erase(node);
        shares.erase(node);
      } else {
        shares[node] = 1 + static_cast<int>(random.below(8));
        pool.put(node, node_with_share(shares[node]), /*is_ready=*/random.below(2) == 0);
      }
    }
    ASSERT_EQ(pool.members().size(), shares.size());
    expect_fair_draws(pool, shares, random);
  }
  expect_fair_draws(pool, {*shares.begin(), *shares.rbegin()}, random);
}

TEST(DrawPool, DrawsNothingIfNoNodeIsAdmitted) {
  SeededRandom random(1);
  DrawPool pool;
  for (Handle node = 0; node < 100; ++node) pool.put(node, node_with_share(1), true);
  EXPECT_FALSE(pool.draw(random, pool.members(), [](Handle) { return false; }));
}

TEST(DrawPool, SumsTheSharesOfOwners) {
  DrawPool pool;
  pool.put(0, node_with_share(1, "ann"), /*is_ready=*/true);
  pool.put(1, node_with_share(3, "ann"), /*is_ready=*/false);
  EXPECT_TRUE(pool.is_one_party());
  pool.put(2, node_with_share(4, "ben"), /*is_ready=*/true);
  EXPECT_FALSE(pool.is_one_party());
  EXPECT_DOUBLE_EQ(pool.weight().ready_part(), 5.0 / 8);
  EXPECT_DOUBLE_EQ(pool.weight(std::vector<std::string>{"ben"}).ready_part(), 1.0 / 4);
  pool.erase(2);
  EXPECT_TRUE(pool.is_one_party());
}

TEST(DrawPool, DoesNotTakeInvitedNodesForOneParty) {
  DrawPool pool;
  Node guest = node_with_share(1);
  guest.registration.invited_with = TokenId{{1}};
  pool.put(0, guest, true);
  EXPECT_FALSE(pool.is_one_party());
}

}  // namespace
}  // namespace vcp::scheduler
