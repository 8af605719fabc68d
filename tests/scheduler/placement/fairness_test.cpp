// SPDX-License-Identifier: Apache-2.0
#include <map>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec of(const std::string& owner, std::uint8_t priority = 5) {
  TaskSpec spec;
  spec.owner = owner;
  spec.priority = priority;
  return spec;
}

std::map<std::string, int> shares(const std::vector<Offer>& offers) {
  std::map<std::string, int> counted;
  for (const Offer& offer : offers) ++counted[offer.task->spec->owner];
  return counted;
}

TEST(FairShare, IsInProportionToTheWeights) {
  Settings settings;
  settings.owners["heavy"].weight = 3;
  Mesh mesh(settings);
  mesh.add_node("a", 100, 1'000);
  for (int i = 0; i < 40; ++i) mesh.submit(of("heavy"));
  for (int i = 0; i < 40; ++i) mesh.submit(of("light"));
  const auto counted = shares(mesh.lease("a", 40));
  EXPECT_EQ(counted.at("heavy"), 30);
  EXPECT_EQ(counted.at("light"), 10);
}

TEST(FairShare, IsOfOnePriorityAndNotOfWhatWasHadAtAnother) {
  Mesh mesh;
  mesh.add_node("a", 100, 1'000);
  for (int i = 0; i < 10; ++i) mesh.submit(of("ada", 9));
  for (int i = 0; i < 10; ++i) mesh.submit(of("ada"));
  for (int i = 0; i < 10; ++i) mesh.submit(of("bob"));
  mesh.lease("a", 10);
  const auto counted = shares(mesh.lease("a", 10));
  EXPECT_EQ(counted.at("ada"), 5);
  EXPECT_EQ(counted.at("bob"), 5);
}

TEST(FairShare, WhoComesLaterGoesFirstUntilItHoldsAsMuch) {
  Mesh mesh;
  mesh.add_node("a", 100, 1'000);
  for (int i = 0; i < 40; ++i) mesh.submit(of("ada"));
  mesh.lease("a", 20);
  for (int i = 0; i < 40; ++i) mesh.submit(of("bob"));
  EXPECT_EQ(shares(mesh.lease("a", 20)).at("bob"), 20);
  EXPECT_EQ(shares(mesh.lease("a", 10)).at("bob"), 5);
}

TEST(FairShare, FollowsMemoryWhereThatIsScarcer) {
  Mesh mesh;
  mesh.add_node("a", 100, 100);
  TaskSpec large = of("large");
  large.limits.memory_mb = 4'096;
  for (int i = 0; i < 40; ++i) mesh.submit(large);
  for (int i = 0; i < 40; ++i) mesh.submit(of("small"));
  const auto counted = shares(mesh.lease("a", 25));
  EXPECT_EQ(counted.at("large"), 5);
  EXPECT_EQ(counted.at("small"), 20);
}

TEST(FairShare, FollowsTheWeightsOnASingleThreadWhateverWasBefore) {
  Settings settings;
  settings.owners["heavy"].weight = 3;
  Mesh mesh(settings);
  mesh.add_node("a");
  const auto run = [&mesh](int count) {
    std::vector<Offer> all;
    while (std::cmp_less(all.size(), count)) {
      all.push_back(mesh.lease("a").at(0));
      mesh.pass(Duration(150));
      EXPECT_TRUE(mesh.report(all.back(), RunStatus::ok).has_value());
    }
    return shares(all);
  };
  TaskSpec stuck = of("light");
  stuck.requirements.constraints = Constraints{.require_gpu = true};
  mesh.submit(stuck);
  for (int i = 0; i < 200; ++i) mesh.submit(of("heavy"));
  run(100);
  for (int i = 0; i < 100; ++i) mesh.submit(of("light"));
  EXPECT_NEAR(run(80).at("light"), 20, 2);
}

TEST(FairShare, LetsSmallTasksFillANodeBetweenTwoThatNeedItAll) {
  Settings settings;
  settings.gang_patience = Duration::zero();
  Mesh mesh(settings);
  mesh.add_node("a", 8, 1);
  for (int i = 0; i < 200; ++i) {
    TaskSpec spec = of(i < 20 ? "large" : "small");
    spec.limits.memory_mb = i < 20 ? 1'000 : 64;
    mesh.submit(spec);
  }
  std::map<std::string, int> counted;
  for (int round = 0; round < 20; ++round) {
    const auto offers = mesh.lease("a", 8);
    mesh.pass(Duration(500));
    for (const Offer& offer : offers) {
      ++counted[offer.task->spec->owner];
      ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
    }
  }
  EXPECT_NEAR(counted.at("large"), 10, 1);
  EXPECT_NEAR(counted.at("small"), 80, 8);
}

TEST(FairShare, HoldsAcrossManyClasses) {
  Mesh mesh;
  mesh.add_node("a", 100, 1'000);
  for (int i = 0; i < 60; ++i) {
    TaskSpec spec = of(i < 30 ? "ada" : "bob");
    spec.strategy = static_cast<Strategy>(i % 5);
    mesh.submit(spec);
  }
  EXPECT_EQ(shares(mesh.lease("a", 20)).at("bob"), 10);
}

TEST(Order, GivesAScarceNodeToTheOwnersTasksThatNeedIt) {
  Mesh mesh;
  mesh.add_node("big", 1, 8);
  mesh.add_node("small", 1, 1);
  mesh.submit(of("ada"));
  TaskSpec large = of("ada");
  large.limits.memory_mb = 2'048;
  const TaskPtr task = mesh.submit(large);
  EXPECT_EQ(mesh.lease("big").at(0).task->id, task->id);
}

TEST(Order, CountsAPriorityOnlyUpToTheOwnersCap) {
  Settings settings;
  settings.owners["eve"].max_priority = 4;
  Mesh mesh(settings);
  mesh.add_node("a", 2);
  const TaskPtr capped = mesh.submit(of("eve", 9));
  const TaskPtr usual = mesh.submit(of("ada"));
  EXPECT_EQ(mesh.wait_status(capped).capped_priority, 4);
  EXPECT_EQ(mesh.wait_status(capped).position, 1U);
  const auto offers = mesh.lease("a", 2);
  EXPECT_EQ(offers.at(0).task->id, usual->id);
  EXPECT_EQ(offers.at(1).priority, 4);
}

TEST(Quota, OfPendingTasksRefusesMoreAndTellsTheNumbers) {
  Settings settings;
  settings.any_owner.max_pending = 2;
  Mesh mesh(settings);
  mesh.submit(of("ada"));
  mesh.submit(of("ada"));
  const auto third = mesh.scheduler().submit(mesh.now(), of("ada"));
  ASSERT_FALSE(third.has_value());
  EXPECT_EQ(third.error().code, Code::rate_limited);
  EXPECT_NE(third.error().message.find("2 pending tasks"), std::string::npos);
  EXPECT_TRUE(mesh.scheduler().submit(mesh.now(), of("bob")).has_value());
}

TEST(Quota, OfRunningTasksLetsOthersGoFirst) {
  Settings settings;
  settings.owners["ada"].max_running = 1;
  Mesh mesh(settings);
  mesh.add_node("a", 100, 1'000);
  mesh.submit(of("ada", 9));
  const TaskPtr waiting = mesh.submit(of("ada", 9));
  mesh.submit(of("bob", 1));
  const auto offers = mesh.lease("a", 10);
  EXPECT_EQ(shares(offers), (std::map<std::string, int>{{"ada", 1}, {"bob", 1}}));
  EXPECT_EQ(mesh.scheduler().wait_status(mesh.now(), waiting->id).waiting_for, WaitReason::quota);
  ASSERT_TRUE(mesh.report(offers[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh.lease("a", 10).size(), 1U);
}

TEST(Quota, OfRunningTasksDoesNotKeepAQuorumFromItsSecondReplica) {
  Settings settings;
  settings.any_owner.max_running = 1;
  Mesh mesh(settings);
  mesh.add_node("a");
  mesh.add_node("b");
  TaskSpec spec = of("ada");
  spec.verification.mode = VerificationMode::quorum;
  spec.verification.adaptive = false;
  mesh.submit(std::move(spec));
  EXPECT_EQ(mesh.lease("a").size(), 1U);
  EXPECT_EQ(mesh.lease("b").size(), 1U);
}

TEST(Position, CountsTasksBeforeItByPriorityAndSubmission) {
  Mesh mesh;
  mesh.submit(of("ada"));
  const TaskPtr second = mesh.submit(of("bob"));
  mesh.submit(of("ada"));
  mesh.submit(of("ada", 9));
  EXPECT_EQ(mesh.scheduler().wait_status(mesh.now(), second->id).position, 2U);
}

TEST(Counts, FollowNodesAndTasks) {
  Mesh mesh;
  mesh.add_node("a", 4);
  mesh.add_node("b", 4);
  mesh.submit();
  const TaskPtr running = mesh.lease("a").at(0).task;
  mesh.submit();
  const Counts& counts = mesh.scheduler().counts();
  EXPECT_EQ(counts.pending, 1U);
  EXPECT_EQ(counts.running, 1U);
  EXPECT_EQ(counts.all_nodes(), 2U);
  EXPECT_EQ(counts.cores, 8U);
  EXPECT_NEAR(counts.average_health(), mesh.node("a")->health_score(), 0.001);
  ASSERT_TRUE(mesh.scheduler().remove_node(mesh.now(), NodeId{"b"}).has_value());
  mesh.turn();
  EXPECT_EQ(mesh.scheduler().counts().all_nodes(), 1U);
}

}  // namespace
}  // namespace vcp::scheduler
