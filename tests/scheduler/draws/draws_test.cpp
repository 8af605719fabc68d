// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

/// Nodes with distinct owners, which are busy with long tasks until a test frees them.
class BusyMesh : public testing::Test {
 protected:
  static constexpr int kNodes = 20;

  explicit BusyMesh(Settings settings = without_audits()) : mesh_(std::move(settings)) {}

  static std::string name(int node) { return "n" + std::to_string(node); }

  void add_busy_nodes(int count, const std::string& owner = "") {
    for (int i = 0; i < count; ++i) {
      mesh_.add_node_of(owner.empty() ? name(i) : owner, name(i));
      TaskSpec spec;
      spec.owner = "other";
      spec.requirements.max_execution_time_sec = 3'600;
      mesh_.submit(std::move(spec));
      work_.emplace(name(i), mesh_.lease(name(i)).at(0));
    }
  }

  /// Adds nodes that always ask for more work.
  void add_eager_nodes(const std::string& owner = "") {
    for (const char* const id : {"eager1", "eager2"}) {
      mesh_.add_node_of(owner.empty() ? id : owner, id, 0, 64);
    }
  }

  std::vector<Offer> ask_eagerly() {
    for (const char* const id : {"eager1", "eager2"}) mesh_.wait_for_lease(id, 64);
    return mesh_.take_all();
  }

  void free(const std::string& node) {
    ASSERT_TRUE(mesh_.report(work_.extract(node).mapped(), RunStatus::ok).has_value());
  }

  /// Lets time pass, in which all nodes send their heartbeats.
  void wait(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      mesh_.pass(Duration(1'000));
      for (const char* const id : {"eager1", "eager2"}) static_cast<void>(mesh_.beat(id));
      for (const auto& [node, offer] : work_) {
        EXPECT_TRUE(mesh_.beat(node, {}, {{offer.task->id, offer.lease.epoch}}).has_value());
      }
    }
  }

  TaskPtr submit_quorum(std::uint32_t ranks = 1, Strategy strategy = Strategy::weighted) {
    TaskSpec spec;
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = false, .referee = true};
    spec.requirements.min_nodes = ranks;
    spec.requirements.max_execution_time_sec = 20;
    spec.strategy = strategy;
    return mesh_.submit(std::move(spec));
  }

  /// Returns a task whose first replica is on an eager node, and which awaits a busy one.
  std::pair<TaskPtr, Offer> start_quorum() {
    add_busy_nodes(kNodes);
    add_eager_nodes();
    const TaskPtr task = submit_quorum();
    const std::vector<Offer> offers = ask_eagerly();
    EXPECT_EQ(offers.size(), 1U);
    EXPECT_TRUE(mesh_.wait_status(task).drawn.has_value());
    return {task, offers.at(0)};
  }

  Mesh mesh_;
  std::map<std::string, Offer> work_;
};

TEST_F(BusyMesh, ATaskWhoseNodesWereDrawnIsNotMarked) {
  const auto [task, first] = start_quorum();
  const std::string drawn = mesh_.wait_status(task).drawn.value().value;
  free(drawn);
  ASSERT_EQ(mesh_.lease(drawn).size(), 1U);
  EXPECT_FALSE(mesh_.task(task)->checks.has_skipped_draw());
}

TEST_F(BusyMesh, AQuorumOfASmallMeshIsMarkedAsNotDrawn) {
  add_busy_nodes(2);
  add_eager_nodes();
  const TaskPtr task = submit_quorum();
  ASSERT_EQ(ask_eagerly().size(), 2U);
  EXPECT_TRUE(mesh_.task(task)->checks.has_skipped_draw());
  EXPECT_FALSE(mesh_.task(work_.at("n0").task)->checks.has_skipped_draw());
}

TEST_F(BusyMesh, IdleNodesWithManyThreadsCannotTakeTheBacklog) {
  add_busy_nodes(kNodes);
  add_eager_nodes();
  for (std::size_t i = 0; i < names_of(Strategy{}).size(); ++i) {
    for (int task = 0; task < 50; ++task) submit_quorum(1, static_cast<Strategy>(i));
  }
  std::size_t leases = 0;
  for (int round = 0; round < 10; ++round) leases += ask_eagerly().size();
  EXPECT_LE(leases, 3U);
}

TEST_F(BusyMesh, NorCanTheyIfEachTaskSuitsOtherNodes) {
  for (int i = 0; i < 3 * kNodes; ++i) {
    Registration node;
    node.id.value = node.owner = name(i);
    node.capabilities = {.bandwidth_mbps = i + 1.0, .cpu_cores = 1, .memory_gb = 256};
    ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), std::move(node), false).has_value());
    mesh_.submit();
    ASSERT_EQ(mesh_.lease(name(i)).size(), 1U);
  }
  add_eager_nodes();
  for (int suitable = 10; suitable < 28; ++suitable) {
    TaskSpec spec;
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = false, .referee = true};
    spec.requirements.constraints =
        Constraints{.min_bandwidth_mbps = (3.0 * kNodes) + 1 - suitable};
    mesh_.submit(std::move(spec));
  }
  std::set<TaskId> opened;
  for (int round = 0; round < 10; ++round) {
    for (const Offer& offer : ask_eagerly()) opened.insert(offer.task->id);
  }
  EXPECT_EQ(opened.size(), 2U);
}

TEST_F(BusyMesh, TheDrawnNodeGetsItsReplicaBeforeOtherWork) {
  const auto [task, first] = start_quorum();
  const std::string drawn = mesh_.wait_status(task).drawn.value().value;
  free(drawn);
  mesh_.scheduler().end_polls(NodeId{"eager1"});
  mesh_.scheduler().end_polls(NodeId{"eager2"});
  mesh_.submit();
  EXPECT_EQ(mesh_.lease(drawn).at(0).task->id, task->id);
}

TEST_F(BusyMesh, AnsweringAtOnceForcesNoNewDraw) {
  const auto [task, first] = start_quorum();
  const NodeId drawn = mesh_.wait_status(task).drawn.value();
  ASSERT_TRUE(mesh_.report(first, RunStatus::ok, "lie").has_value());
  wait(10);
  EXPECT_TRUE(ask_eagerly().empty());
  EXPECT_EQ(mesh_.wait_status(task).drawn, drawn);
  EXPECT_EQ(mesh_.wait_status(task).waiting_for, WaitReason::free_slots);
}

TEST_F(BusyMesh, ANodeIsAwaitedNoLongerThanTheTimeLimitAndLosesItsShare) {
  const auto [task, first] = start_quorum();
  const NodeId drawn = mesh_.wait_status(task).drawn.value();
  ASSERT_TRUE(mesh_.report(first, RunStatus::ok).has_value());
  wait(26);
  EXPECT_NE(mesh_.wait_status(task).drawn, drawn);
  EXPECT_LT(mesh_.node(drawn.value)->share(), 1);
  EXPECT_EQ(mesh_.scheduler().counts().trust.redraws, 1U);
}

TEST_F(BusyMesh, ATaskTakesAnyReadyNodeAfterThreeNewDraws) {
  const auto [task, first] = start_quorum();
  ASSERT_TRUE(mesh_.report(first, RunStatus::ok).has_value());
  std::vector<Offer> offers;
  for (int second = 0; second < 80 && offers.empty(); ++second) {
    wait(1);
    offers = ask_eagerly();
  }
  EXPECT_EQ(offers.size(), 1U);
}

TEST_F(BusyMesh, ANodeThatLeavesIsNotAwaited) {
  const auto [task, first] = start_quorum();
  const NodeId drawn = mesh_.wait_status(task).drawn.value();
  ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), drawn).has_value());
  ask_eagerly();
  EXPECT_NE(mesh_.wait_status(task).drawn, drawn);
  EXPECT_EQ(mesh_.scheduler().counts().trust.redraws, 1U);
}

TEST_F(BusyMesh, ACancelledTaskLeavesItsLine) {
  const auto [task, first] = start_quorum();
  const std::string drawn = mesh_.wait_status(task).drawn.value().value;
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task->id).has_value());
  free(drawn);
  EXPECT_TRUE(mesh_.lease(drawn).empty());
}

TEST_F(BusyMesh, AFewBusyNodesHoldUpAnIdleMeshOnlyBriefly) {
  add_busy_nodes(kNodes);
  for (int i = 3; i < kNodes; ++i) free(name(i));
  for (int round = 0; round < 20; ++round) {
    const TaskPtr task = submit_quorum();
    for (int second = 0; second < 8 && !is_final(mesh_.task(task)->status); ++second) {
      for (int i = 3; i < kNodes; ++i) {
        EXPECT_TRUE(mesh_.beat(name(i)).has_value());
        mesh_.wait_for_lease(name(i), 1, Duration(1'000));
      }
      for (const Offer& offer : mesh_.take_all()) {
        ASSERT_TRUE(mesh_.report(offer, RunStatus::ok).has_value());
      }
      wait(1);
    }
    ASSERT_EQ(mesh_.task(task)->status, TaskStatus::completed);
  }
  EXPECT_LE(mesh_.scheduler().counts().trust.redraws, 3U);  // Each is awaited only once.
}

TEST_F(BusyMesh, ASmallMeshWaitsForNobody) {
  add_busy_nodes(2);
  add_eager_nodes();
  for (int task = 0; task < 20; ++task) submit_quorum();
  EXPECT_EQ(ask_eagerly().size(), 40U);
}

TEST_F(BusyMesh, AMeshWithOneOwnerWaitsForNobody) {
  add_busy_nodes(kNodes, "lab");
  add_eager_nodes("lab");
  for (int task = 0; task < 20; ++task) submit_quorum();
  EXPECT_EQ(ask_eagerly().size(), 40U);
}

TEST_F(BusyMesh, NodesThatNeverAskForWorkAreNotDrawn) {
  for (int i = 0; i < kNodes; ++i) mesh_.add_node_of(name(i), name(i));
  add_eager_nodes();
  submit_quorum();
  EXPECT_EQ(ask_eagerly().size(), 2U);
}

TEST_F(BusyMesh, AGangWaitsForTheNodesThatWereDrawnForIt) {
  add_busy_nodes(kNodes);
  for (int i = 0; i < 4; ++i) free(name(i));
  const TaskPtr gang = submit_quorum(2);
  for (int i = 0; i < 4; ++i) mesh_.wait_for_lease(name(i));
  wait(5);
  EXPECT_EQ(mesh_.task(gang)->status, TaskStatus::pending);
  for (int i = 4; i < kNodes; ++i) {
    free(name(i));
    mesh_.wait_for_lease(name(i));
  }
  EXPECT_EQ(mesh_.task(gang)->leases.size(), 4U);
}

TEST_F(BusyMesh, AGangTakesTheReadyNodesInTheEnd) {
  add_busy_nodes(kNodes);
  for (int i = 0; i < 4; ++i) free(name(i));
  const TaskPtr gang = submit_quorum(2);
  for (int second = 0; second < 80 && mesh_.task(gang)->leases.empty(); ++second) {
    for (int i = 0; i < 4; ++i) {
      EXPECT_TRUE(mesh_.beat(name(i)).has_value());
      mesh_.wait_for_lease(name(i), 1, Duration(2'000));
    }
    wait(1);
  }
  EXPECT_EQ(mesh_.task(gang)->leases.size(), 4U);
}

class BusyMeshWithQuota : public BusyMesh {
 protected:
  BusyMeshWithQuota() : BusyMesh(settings()) {}

  static Settings settings() {
    Settings settings = without_audits();
    settings.any_owner.max_running = 1;
    settings.owners["other"] = {};
    return settings;
  }
};

TEST_F(BusyMeshWithQuota, ATaskKeepsItsPlaceInTheQuotaWhileItAwaitsItsNode) {
  const auto [task, first] = start_quorum();
  const std::string drawn = mesh_.wait_status(task).drawn.value().value;
  const TaskPtr next = submit_quorum();
  ASSERT_TRUE(mesh_.report(first, RunStatus::ok).has_value());
  EXPECT_TRUE(ask_eagerly().empty());
  free(drawn);
  ASSERT_TRUE(mesh_.report(mesh_.lease(drawn).at(0), RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::completed);
  EXPECT_EQ(mesh_.task(next)->status, TaskStatus::running);
}

TEST(WaitStatus, ANodeThatHasJustHandedTheTaskBackIsNotMissing) {
  Mesh mesh;
  mesh.add_node("only");
  const TaskPtr task = mesh.submit();
  ASSERT_TRUE(mesh.report(mesh.lease("only").at(0), RunStatus::handed_back).has_value());
  mesh.pass(Duration(1'000));
  EXPECT_EQ(mesh.wait_status(task).waiting_for, WaitReason::back_off);
  EXPECT_EQ(mesh.wait_status(task).eligible(), 1U);
}

TEST(WaitStatus, ANodeInACooldownIsNotMissing) {
  Mesh mesh;
  mesh.add_node("only", 16);
  for (int i = 0; i < 12; ++i) mesh.submit();
  for (const Offer& offer : mesh.lease("only", 16)) {
    ASSERT_TRUE(mesh.report(offer, RunStatus::handed_back).has_value());
  }
  const WaitStatus status = mesh.wait_status(mesh.submit());
  EXPECT_EQ(status.waiting_for, WaitReason::back_off);
  EXPECT_EQ(status.until, mesh.now() + Duration(8'000));
}

TEST(Share, FallsWithEachDroppedReplicaPassesToANewNameAndReturnsWithTime) {
  Mesh mesh;
  mesh.add_node_of("ann", "old", 1);
  TaskSpec spec;
  spec.verification.mode = VerificationMode::quorum;
  mesh.submit(std::move(spec));
  ASSERT_TRUE(mesh.report(mesh.lease("old").at(0), RunStatus::handed_back).has_value());
  EXPECT_EQ(mesh.node("old")->share(), 0.5);
  EXPECT_EQ(mesh.add_node_of("ann", "new", 1)->share(), 0.5);
  EXPECT_EQ(mesh.add_node_of("ann", "other", 2)->share(), 1);
  for (int i = 0; i < 3; ++i) mesh.pass(std::chrono::minutes(10));
  EXPECT_EQ(mesh.node("old")->share(), 1);
}

}  // namespace
}  // namespace vcp::scheduler
