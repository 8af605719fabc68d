// SPDX-License-Identifier: Apache-2.0
// A round of federated learning: as many nodes as it wants, each once, none compared with another.
#include <gmock/gmock.h>

#include <set>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

using ::testing::SizeIs;

class TrainingTest : public ::testing::Test {
 protected:
  void add_nodes(int count) {
    for (int i = 0; i < count; ++i) mesh_.add_node(name(i), 4);
  }

  TaskPtr submit(std::uint32_t clients, std::vector<NodeId> excluded = {}) {
    TaskSpec spec;
    spec.type = TaskType::federated_learning;
    spec.training = Training{.job = {},
                             .round = 1,
                             .model = {.bytes = {}, .content = sha256("model"), .size = 5},
                             .clients = clients,
                             .excluded = std::move(excluded)};
    return mesh_.submit(std::move(spec));
  }

  /// Every node asks for all that it has room for.
  std::vector<Offer> lease_all(int nodes) {
    std::vector<Offer> all;
    for (int i = 0; i < nodes; ++i) {
      const auto offers = mesh_.lease(name(i), 4);
      all.insert(all.end(), offers.begin(), offers.end());
    }
    return all;
  }

  static std::string name(int i) { return "n" + std::to_string(i); }

  Mesh mesh_;
};

TEST_F(TrainingTest, GoesToAsManyDifferentNodesAsItWants) {
  add_nodes(5);
  submit(3);
  const std::vector<Offer> offers = lease_all(5);
  ASSERT_THAT(offers, SizeIs(3));
  std::set<NodeId> nodes;
  for (const Offer& offer : offers) nodes.insert(offer.lease.node);
  EXPECT_THAT(nodes, SizeIs(3));
}

TEST_F(TrainingTest, CompletesOnceAllHaveAnsweredWhateverTheySay) {
  add_nodes(2);
  const TaskPtr task = submit(2);
  const std::vector<Offer> offers = lease_all(2);
  ASSERT_THAT(offers, SizeIs(2));
  ASSERT_TRUE(mesh_.report(offers[0], RunStatus::ok, "a"));
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::running);
  ASSERT_TRUE(mesh_.report(offers[1], RunStatus::ok, "b"));
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::completed);
  for (const NodeResult& node_result : mesh_.task(task)->node_results) {
    EXPECT_EQ(node_result.judgement, Judgement::accepted);
  }
  EXPECT_EQ(mesh_.node("n0")->valid_in_a_row, 0U) << "nobody has confirmed anything";
}

TEST_F(TrainingTest, ANodeWhoseModuleFailsIsReplacedAndNotAskedAgain) {
  add_nodes(1);
  const TaskPtr task = submit(1);
  const std::vector<Offer> first = lease_all(1);
  ASSERT_THAT(first, SizeIs(1));
  ASSERT_TRUE(mesh_.report(first[0], RunStatus::trap));
  mesh_.pass(Duration(60'000));
  ASSERT_TRUE(mesh_.beat("n0"));
  EXPECT_THAT(lease_all(1), SizeIs(0));
  mesh_.add_node("n1");
  const std::vector<Offer> second = mesh_.lease("n1");
  ASSERT_THAT(second, SizeIs(1));
  ASSERT_TRUE(mesh_.report(second[0], RunStatus::ok));
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::completed);
}

TEST_F(TrainingTest, SurvivesMoreLostNodesThanATaskThatMayBeWhatKillsThem) {
  add_nodes(8);
  const TaskPtr task = submit(1);
  for (int i = 0; i < 6; ++i) {
    std::vector<Offer> offers;
    for (int node = 0; node < 8 && offers.empty(); ++node) {
      ASSERT_TRUE(mesh_.beat(name(node)));
      offers = mesh_.lease(name(node));
    }
    ASSERT_THAT(offers, SizeIs(1));
    mesh_.pass(Duration(40'000));  // nobody renews it
    mesh_.pass(Duration(30'000));  // and the back-off is over
  }
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::pending);
}

TEST_F(TrainingTest, LeavesOutThoseWhoseUpdatesAreThere) {
  add_nodes(2);
  submit(2, {{"n0"}});
  const std::vector<Offer> offers = lease_all(2);
  ASSERT_THAT(offers, SizeIs(1));
  EXPECT_EQ(offers[0].lease.node.value, "n1");
}

}  // namespace
}  // namespace vcp::scheduler
