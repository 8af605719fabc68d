// SPDX-License-Identifier: Apache-2.0
#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

TEST(Node, ExpiresOnlyAfterItHasBeenSilentForTheWholeRetentionPeriod) {
  Settings settings;
  settings.forget_nodes_after = std::chrono::days(1);
  Mesh mesh(settings);
  mesh.add_node("silent");
  mesh.add_node("seen");
  mesh.pass(std::chrono::hours(23));
  EXPECT_TRUE(mesh.scheduler().expired_nodes(mesh.now()).empty());
  ASSERT_TRUE(mesh.beat("seen").has_value());
  mesh.pass(std::chrono::hours(1));
  ASSERT_TRUE(mesh.node("seen")->offline);
  EXPECT_EQ(mesh.scheduler().expired_nodes(mesh.now()), std::vector{NodeId{"silent"}});

  ASSERT_TRUE(mesh.beat("seen").has_value());
  mesh.set_clock(std::chrono::days(2));
  EXPECT_EQ(mesh.scheduler().expired_nodes(mesh.now()), std::vector{NodeId{"silent"}});
}

TEST(Node, HealthFollowsTheFormula) {
  Node node;
  node.registration.capabilities.bandwidth_mbps = 500;
  // Not measured yet: half the bandwidth, no latency, no load, no history.
  EXPECT_DOUBLE_EQ(node.health_score(), 100 * (0.4 * 0.5 + 0.3 + 0.2 + 0.1 * 0.5));
  node.telemetry = Telemetry{.bandwidth_mbps = 250,
                             .avg_latency_ms = 20,
                             .cpu_usage_percent = 50,
                             .memory_usage_percent = 30,

                             .power_watts = {}};
  node.completed = 3;
  node.failed = 1;
  node.disputed = 1;
  EXPECT_DOUBLE_EQ(node.health_score(),
                   100 * (0.4 * 0.25 + 0.3 * 0.8 + 0.2 * 0.6 + 0.1 * (0.75 - 0.05)));
}

TEST(Node, ReputationLosesAtMostThirtyPercentToDisputes) {
  Node node;
  node.completed = 10;
  node.disputed = 100;
  EXPECT_DOUBLE_EQ(node.reputation(), 0.7);
}

TEST(Node, IdIsTakenOnce) {
  Mesh mesh;
  const NodePtr node = mesh.add_node("a");
  const auto second = mesh.scheduler().register_node(mesh.now(), node->registration, false);
  EXPECT_EQ(second.error().code, Code::conflict);
}

TEST(Node, IsOfflineAfterThreeSilentIntervalsAndBackWithABeat) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.pass(3 * Settings{}.heartbeat_interval - Duration(1));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  mesh.pass(Duration(1));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::offline);
  mesh.submit();
  EXPECT_TRUE(mesh.lease("a").empty());
  EXPECT_TRUE(mesh.beat("a"));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  EXPECT_EQ(mesh.lease("a").size(), 1U);
}

TEST(Node, KeepsItsLeasesWhileOffline) {
  Settings settings;
  settings.lease_ttl = Duration(120'000);
  Mesh mesh(settings);
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  mesh.pass(3 * settings.heartbeat_interval);
  ASSERT_EQ(mesh.node("a")->status(), NodeStatus::offline);
  EXPECT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::completed);
}

TEST(Node, IsOfflineUnlessItIsHeardOfSoonAfterARestart) {
  Mesh before;
  Mesh after;
  for (const char* id : {"beats", "asks", "stopped"}) {
    after.scheduler().restore(std::make_shared<Node>(*before.add_node(id)));
  }
  after.scheduler().start(after.now());
  EXPECT_EQ(after.node("stopped")->status(), NodeStatus::online);
  EXPECT_TRUE(after.beat("beats"));
  after.lease("asks");
  after.pass(Settings{}.heartbeat_interval);
  EXPECT_EQ(after.node("beats")->status(), NodeStatus::online);
  EXPECT_EQ(after.node("asks")->status(), NodeStatus::online);
  EXPECT_EQ(after.node("stopped")->status(), NodeStatus::offline);
}

TEST(Node, DrainingTakesNoNewWorkAndStaysSoOverBeats) {
  Mesh mesh;
  mesh.add_node("a");
  ASSERT_TRUE(mesh.scheduler().set_draining(mesh.now(), NodeId{"a"}, true).has_value());
  mesh.submit();
  EXPECT_TRUE(mesh.beat("a"));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::draining);
  EXPECT_TRUE(mesh.lease("a").empty());
  ASSERT_TRUE(mesh.scheduler().set_draining(mesh.now(), NodeId{"a"}, false).has_value());
  EXPECT_EQ(mesh.lease("a").size(), 1U);
}

TEST(SafeMode, TripsStrictlyAboveItsBounds) {
  Mesh mesh;
  mesh.add_node("a");
  EXPECT_TRUE(mesh.beat("a", {.temperature_c = 85}));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  const auto reply = mesh.beat("a", {.temperature_c = 85.1});
  EXPECT_TRUE(reply->node->safe_mode);
  mesh.submit();
  EXPECT_TRUE(mesh.lease("a").empty());
}

TEST(SafeMode, AFarNodeIsInNoDanger) {
  Mesh mesh;
  mesh.add_node("a");
  EXPECT_TRUE(mesh.beat("a", {.avg_latency_ms = 1'500}));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  EXPECT_TRUE(mesh.beat("a", {.avg_latency_ms = 5'001}));
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::safe_mode);
}

TEST(SafeMode, TheOldDefaultOfAStoredNodeIsNotItsOwnersBound) {
  SafetyPolicy stored{.max_latency_ms = 100};
  EXPECT_EQ(stored.latency_bound_ms(), 5'000);
  stored.has_explicit_latency = true;
  EXPECT_EQ(stored.latency_bound_ms(), 100);
}

TEST(SafeMode, IsWrittenDownWhenItTrips) {
  Mesh mesh;
  mesh.add_node("a");
  const auto durable_beat = [&mesh](double celsius) {
    EXPECT_TRUE(mesh.scheduler()
                    .heartbeat(mesh.now(), NodeId{"a"}, {.temperature_c = celsius}, {})
                    .has_value());
    return mesh.scheduler().take_changes(1).nodes.at(0).durable;
  };
  EXPECT_FALSE(durable_beat(40));
  EXPECT_TRUE(durable_beat(99));
  EXPECT_FALSE(durable_beat(99));
}

TEST(SafeMode, EndsWithTheSuccessOfOneTrial) {
  Mesh mesh;
  mesh.add_node("a", 4);
  mesh.submit();
  mesh.submit();
  EXPECT_TRUE(mesh.beat("a", {.temperature_c = 99}));
  EXPECT_TRUE(mesh.beat("a", {.temperature_c = 40}));
  const auto trial = mesh.lease("a", 4);
  ASSERT_EQ(trial.size(), 1U);
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::safe_mode);
  EXPECT_TRUE(mesh.lease("a", 4).empty());
  ASSERT_TRUE(mesh.report(trial[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  EXPECT_EQ(mesh.lease("a", 4).size(), 1U);
}

TEST(SafeMode, OffersAnotherTrialWhenOneWasCancelled) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  EXPECT_TRUE(mesh.beat("a", {.temperature_c = 99}));
  EXPECT_TRUE(mesh.beat("a"));
  ASSERT_EQ(mesh.lease("a").size(), 1U);
  ASSERT_TRUE(mesh.scheduler().cancel(mesh.now(), task->id).has_value());
  mesh.turn();
  EXPECT_TRUE(mesh.beat("a"));
  EXPECT_TRUE(mesh.node("a")->trial);
}

TEST(SafeMode, GoesOnAfterAFailedTrial) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.submit();
  EXPECT_TRUE(mesh.beat("a", {.temperature_c = 99}));
  EXPECT_TRUE(mesh.beat("a"));
  ASSERT_TRUE(mesh.report(mesh.lease("a").at(0), RunStatus::node_error).has_value());
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::safe_mode);
  EXPECT_TRUE(mesh.beat("a"));
  EXPECT_TRUE(mesh.node("a")->trial);
}

TEST(SafeMode, TripsAtTheLastErrorInARowButNotForProgramsFaults) {
  Mesh mesh;
  Registration node = mesh.add_node("x")->registration;
  node.id.value = "a";
  node.safety_policy.max_consecutive_errors = 2;
  mesh.add_node(std::move(node));
  const auto run = [&mesh](RunStatus outcome) {
    TaskSpec spec;
    spec.max_retries = 0;
    mesh.submit(std::move(spec));
    ASSERT_TRUE(mesh.report(mesh.lease("a").at(0), outcome).has_value());
  };
  run(RunStatus::node_error);
  run(RunStatus::trap);  // an answer: the errors are no longer in a row
  run(RunStatus::node_error);
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::online);
  run(RunStatus::node_error);
  EXPECT_EQ(mesh.node("a")->status(), NodeStatus::safe_mode);
}

// --- Handing back

/// Takes one task after the other and ends each in that way; how many it was given.
int run_through(Mesh& mesh, int tasks, RunStatus outcome) {
  int given = 0;
  for (int i = 0; i < tasks; ++i) {
    const TaskPtr task = mesh.submit();
    for (const Offer& offer : mesh.lease("a")) {
      ++given;
      EXPECT_TRUE(mesh.report(offer, outcome).has_value());
    }
    if (!is_final(mesh.task(task)->status)) {
      EXPECT_TRUE(mesh.scheduler().cancel(mesh.now(), task->id).has_value());
    }
    mesh.turn();
  }
  return given;
}

TEST(HandingBack, IsFreeNowAndThen) {
  Mesh mesh;
  mesh.add_node("a");
  for (int day = 0; day < 20; ++day) {
    EXPECT_EQ(run_through(mesh, 4, RunStatus::ok), 4);
    EXPECT_EQ(run_through(mesh, 2, RunStatus::handed_back), 2);
  }
  EXPECT_EQ(mesh.node("a")->failed, 0U);
}

TEST(HandingBack, CostsTimeWithoutWorkAsAHabit) {
  Mesh mesh;
  mesh.add_node("a");
  EXPECT_EQ(run_through(mesh, 100, RunStatus::handed_back), 9);
  const TaskPtr task = mesh.submit();
  const PollId poll = mesh.wait_for_lease("a");
  mesh.pass(Duration(1'999));
  EXPECT_FALSE(mesh.answered(poll));
  EXPECT_EQ(mesh.scheduler().next_event(), mesh.now() + Duration(1));
  mesh.pass(Duration(1));
  EXPECT_EQ(mesh.take(poll).size(), 1U);
}

TEST(Reputation, SuffersFromATimeoutOnlyIfAnotherNodeEndsTheTaskInTime) {
  Mesh mesh;
  mesh.add_node("slow");
  const auto run_out_of_time = [&mesh](std::uint32_t retries) {
    TaskSpec spec;
    spec.max_retries = retries;
    mesh.submit(std::move(spec));
    ASSERT_TRUE(mesh.report(mesh.lease("slow").at(0), RunStatus::timeout).has_value());
  };
  run_out_of_time(0);
  EXPECT_EQ(mesh.node("slow")->failed, 0U);
  run_out_of_time(1);
  mesh.add_node("quick");
  mesh.pass(Duration(5'000));
  ASSERT_TRUE(mesh.report(mesh.lease("quick").at(0), RunStatus::ok).has_value());
  EXPECT_EQ(mesh.node("slow")->failed, 1U);
}

}  // namespace
}  // namespace vcp::scheduler
