// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>
#include <set>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec with(const std::function<void(TaskSpec&)>& change) {
  TaskSpec spec;
  change(spec);
  return spec;
}

TEST(Placement, PriorityIsStrictThenTheOrderOfSubmission) {
  Mesh mesh;
  mesh.add_node("a", 8);
  const TaskPtr first = mesh.submit();
  const TaskPtr second = mesh.submit();
  const TaskPtr urgent = mesh.submit(with([](TaskSpec& spec) { spec.priority = 9; }));
  const auto offers = mesh.lease("a", 8);
  ASSERT_EQ(offers.size(), 3U);
  EXPECT_EQ(offers[0].task->id, urgent->id);
  EXPECT_EQ(offers[1].task->id, first->id);
  EXPECT_EQ(offers[2].task->id, second->id);
}

TEST(Placement, ATaskWithFilesGoesOnlyWhereTheyAreKnownWhateverRanBefore) {
  Mesh mesh;
  mesh.add_node("old", 8);
  Registration knowing = mesh.node("old")->registration;
  knowing.id.value = "new";
  knowing.features = {"files"};
  mesh.add_node(std::move(knowing));
  mesh.submit();  // the same but for the files
  EXPECT_EQ(mesh.lease("old").size(), 1U);
  mesh.submit(with([](TaskSpec& spec) { spec.files = TaskFiles(); }));
  EXPECT_TRUE(mesh.lease("old").empty());
  EXPECT_EQ(mesh.lease("new").size(), 1U);
  mesh.submit();
  EXPECT_EQ(mesh.lease("old").size(), 1U);
}

TEST(Placement, OwnersOfOnePriorityShareEqually) {
  Mesh mesh;
  mesh.add_node("a", 100);
  for (const char* const owner : {"ada", "ada", "ada", "ada", "bob", "bob"}) {
    mesh.submit(with([owner](TaskSpec& spec) { spec.owner = owner; }));
  }
  std::vector<std::string> order;
  for (const Offer& offer : mesh.lease("a", 6)) order.push_back(offer.task->spec->owner);
  EXPECT_EQ(order, (std::vector<std::string>{"ada", "bob", "ada", "bob", "ada", "ada"}));
}

TEST(Placement, GivesNoMoreThanTheNodeHasSlots) {
  Mesh mesh;
  mesh.add_node("a", 2);
  for (int i = 0; i < 3; ++i) mesh.submit();
  EXPECT_EQ(mesh.lease("a", 3).size(), 2U);
  EXPECT_EQ(mesh.node("a")->slots_free(), 0U);
  EXPECT_TRUE(mesh.lease("a", 1).empty());
}

TEST(Placement, SubtractsTheMemoryThatTasksTake) {
  Mesh mesh;
  mesh.add_node("a", 8, 1);
  for (int i = 0; i < 3; ++i) {
    mesh.submit(with([](TaskSpec& spec) { spec.limits.memory_mb = 400; }));
  }
  const auto offers = mesh.lease("a", 8);
  ASSERT_EQ(offers.size(), 2U);
  ASSERT_TRUE(mesh.report(offers[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh.lease("a", 8).size(), 1U);
}

TEST(Placement, GivesLeasesThatWaitForAThreadNoMemory) {
  Mesh mesh;
  Registration node;
  node.id.value = "a";
  node.slots = 8;
  node.threads = 2;
  node.capabilities.memory_gb = 1;
  mesh.add_node(std::move(node));
  const auto submit = [&mesh](std::uint32_t memory_mb) {
    mesh.submit(with([memory_mb](TaskSpec& spec) { spec.limits.memory_mb = memory_mb; }));
  };
  for (int i = 0; i < 2; ++i) {  // Results open the node's window.
    submit(1);
    ASSERT_TRUE(mesh.report(mesh.lease("a").at(0), RunStatus::ok).has_value());
  }
  for (int i = 0; i < 4; ++i) submit(500);
  auto offers = mesh.lease("a", 8);
  ASSERT_EQ(offers.size(), 4U) << "two of them run, which takes 1,000 of 1,024 MiB";
  ASSERT_TRUE(mesh.report(offers.back(), RunStatus::ok).has_value());
  offers.pop_back();
  submit(600);
  EXPECT_TRUE(mesh.lease("a", 8).empty()) << "it might run beside another";
  for (const Offer& offer : offers) ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
  EXPECT_EQ(mesh.lease("a", 8).size(), 1U);
}

TEST(Placement, TaskThatFitsNoNodeKeepsNoOtherWaiting) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.submit(with(
      [](TaskSpec& spec) { spec.requirements.constraints = Constraints{.require_gpu = true}; }));
  const TaskPtr plain = mesh.submit();
  EXPECT_EQ(mesh.lease("a").at(0).task->id, plain->id);
}

struct Constraint {
  std::string name;
  Constraints refused;
  Constraints accepted;
};

class EachConstraint : public testing::TestWithParam<Constraint> {};

TEST_P(EachConstraint, RemovesNodesThatDoNotMeetIt) {
  Mesh mesh;
  Registration node = mesh.add_node("x")->registration;
  node.id.value = "a";
  node.labels = {{"disk", "ssd"}};
  node.capabilities.gpu_available = true;
  mesh.add_node(std::move(node));
  EXPECT_TRUE(mesh.beat("a", {.avg_latency_ms = 20}));

  TaskSpec refused;
  refused.requirements.constraints = GetParam().refused;
  TaskSpec accepted;
  accepted.requirements.constraints = GetParam().accepted;
  EXPECT_FALSE(meets(*mesh.node("a"), refused.requirements.constraints));
  mesh.submit(std::move(refused));
  EXPECT_TRUE(mesh.lease("a").empty());
  const TaskPtr task = mesh.submit(std::move(accepted));
  EXPECT_EQ(mesh.lease("a").at(0).task->id, task->id);
}

INSTANTIATE_TEST_SUITE_P(
    All, EachConstraint,
    testing::Values(
        Constraint{"regions", Constraints{.regions = {"us", "asia"}},
                   Constraints{.regions = {"us", "eu"}}},
        Constraint{"node_type", Constraints{.node_type = NodeType::storage},
                   Constraints{.node_type = NodeType::compute}},
        Constraint{"any_type", Constraints{.node_type = NodeType::gateway},
                   Constraints{.node_type = NodeType::any}},
        Constraint{"label_value", Constraints{.labels = {{"disk", "hdd"}}},
                   Constraints{.labels = {{"disk", "ssd"}}}},
        Constraint{"label_presence", Constraints{.labels = {{"tape", std::nullopt}}},
                   Constraints{.labels = {{"disk", std::nullopt}}}},
        Constraint{"health", Constraints{.min_health_score = 99},
                   Constraints{.min_health_score = 50}},
        Constraint{"bandwidth", Constraints{.min_bandwidth_mbps = 1'001},
                   Constraints{.min_bandwidth_mbps = 1'000}},
        Constraint{"latency", Constraints{.max_latency_ms = 19}, Constraints{.max_latency_ms = 20}},
        Constraint{"memory", Constraints{.min_memory_gb = 17}, Constraints{.min_memory_gb = 16}}),
    [](const auto& test) { return test.param.name; });

TEST(Placement, UnmeasuredLatencyMeetsNoBound) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.submit(with([](TaskSpec& spec) {
    spec.requirements.constraints = Constraints{.max_latency_ms = 1'000};
  }));
  EXPECT_TRUE(mesh.lease("a").empty());
}

/// Which of the waiting nodes gets each of `tasks` tasks, in order.
std::vector<std::string> spread_over(Mesh& mesh, const std::vector<std::string>& nodes,
                                     Strategy strategy, int tasks) {
  std::vector<PollId> polls;
  for (const std::string& node : nodes) polls.push_back(mesh.wait_for_lease(node, 100));
  std::vector<std::string> chosen;
  for (int i = 0; i < tasks; ++i) {
    mesh.submit(with([strategy](TaskSpec& spec) { spec.strategy = strategy; }));
    for (std::size_t n = 0; n < nodes.size(); ++n) {
      if (!mesh.answered(polls[n])) continue;
      if (mesh.take(polls[n]).empty()) continue;
      chosen.push_back(nodes[n]);
      polls[n] = mesh.wait_for_lease(nodes[n], 100);
    }
  }
  return chosen;
}

TEST(Strategy, RoundRobinTakesTheNodesInTurn) {
  Mesh mesh;
  for (const char* const id : {"a", "b", "c"}) mesh.add_node(id, 100);
  const auto chosen = spread_over(mesh, {"a", "b", "c"}, Strategy::round_robin, 6);
  ASSERT_EQ(chosen.size(), 6U);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(chosen[i], chosen[i + 3]);
  EXPECT_EQ(std::set<std::string>(chosen.begin(), chosen.begin() + 3).size(), 3U);
}

TEST(Strategy, LeastLoadedCountsLeases) {
  Mesh mesh;
  mesh.add_node("a", 100);
  for (int i = 0; i < 3; ++i) mesh.submit();
  ASSERT_EQ(mesh.lease("a", 3).size(), 3U);
  mesh.add_node("b", 100);
  const auto chosen = spread_over(mesh, {"a", "b"}, Strategy::least_loaded, 3);
  EXPECT_EQ(chosen, (std::vector<std::string>{"b", "b", "b"}));
}

TEST(Strategy, LatencyAwarePrefersTheNearest) {
  Mesh mesh;
  mesh.add_node("a", 100);
  mesh.add_node("b", 100);
  EXPECT_TRUE(mesh.beat("a", {.avg_latency_ms = 30}));
  EXPECT_TRUE(mesh.beat("b", {.avg_latency_ms = 5}));
  const auto chosen = spread_over(mesh, {"a", "b"}, Strategy::latency_aware, 3);
  EXPECT_EQ(chosen, (std::vector<std::string>{"b", "b", "b"}));
}

TEST(Strategy, SpreadBalancesRegions) {
  Mesh mesh;
  mesh.add_node("a", 100);
  mesh.add_node("b", 100);
  Registration far = mesh.add_node("x")->registration;
  far.id.value = "c";
  far.region = "us";
  far.slots = far.threads = 100;
  mesh.add_node(std::move(far));
  const auto chosen = spread_over(mesh, {"a", "b", "c"}, Strategy::spread, 8);
  EXPECT_EQ(std::ranges::count(chosen, "c"), 4);
}

TEST(Strategy, WeightedFavoursHealthInProportion) {
  Mesh mesh;
  mesh.add_node("a", 4'000, 4'000);
  Registration slow = mesh.add_node("x")->registration;
  slow.id.value = "b";
  slow.slots = slow.threads = 4'000;
  slow.capabilities = {.bandwidth_mbps = 0, .cpu_cores = 1, .memory_gb = 4'000};
  mesh.add_node(std::move(slow));
  const double share = mesh.node("a")->health_score() /
                       (mesh.node("a")->health_score() + mesh.node("b")->health_score());
  const auto chosen = spread_over(mesh, {"a", "b"}, Strategy::weighted, 2'000);
  const auto count = static_cast<double>(std::ranges::count(chosen, "a"));
  EXPECT_NEAR(count / 2'000, share, 0.05);
}

}  // namespace
}  // namespace vcp::scheduler
