// SPDX-License-Identifier: Apache-2.0
// Tests that trouble with machines does not count against a task, and that each excuse has an end.
#include <chrono>
#include <string>
#include <vector>

#include "long_mesh.hpp"

namespace vcp::scheduler {
namespace {

const Verification kThreeReplicas{.mode = VerificationMode::quorum, .agree = 3};

/// Starts a task on these nodes, and plays until it has a verified state.
void save_a_state(LongMesh& mesh, const std::vector<std::string>& nodes,
                  const Verification& verification = {}, std::uint32_t max_retries = 3) {
  for (const std::string& id : nodes) mesh.join(id);
  TaskSpec spec = LongMesh::spec_of(verification);
  spec.max_retries = max_retries;
  mesh.begin(spec);
  mesh.play_until([&] { return mesh.verified().state.has_value(); });
}

void renew_offer(LongMesh& mesh, const Offer& offer) {
  EXPECT_TRUE(
      mesh.beat(offer.lease.node.value, {}, {{offer.task->id, offer.lease.epoch}}).has_value());
}

/// Lets the nodes send no heartbeat until their leases have expired.
void cut_off_all(LongMesh& mesh) {
  for (int second = 0; second < 75; ++second) mesh.pass(std::chrono::seconds(1));
}

TEST(Outage, CountsOnceAlthoughTheLeasesExpireOneByOne) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a", "b", "c"}, kThreeReplicas, 1);
  for (const Offer& offer : mesh.offers()) {
    mesh.pass(std::chrono::seconds(3));
    renew_offer(mesh, offer);
  }
  // This node is cut off too, but its request for work stays open.
  mesh.pass(std::chrono::seconds(1));
  mesh.join("idle");
  mesh.wait_for_lease("idle", 1, std::chrono::seconds(30));
  cut_off_all(mesh);
  EXPECT_EQ(mesh.take_all().size(), 1U);
  EXPECT_EQ(mesh.current()->failures.size(), 1U);
  mesh.expect_true_result();
}

TEST(Outage, CountsOnceAfterABackupIsRestored) {
  for (const int age_in_hours : {0, 5}) {
    LongMesh mesh(40);
    save_a_state(mesh, {"a", "b", "c"}, kThreeReplicas, 1);
    ASSERT_EQ(mesh.offers().size(), 3U);
    mesh.set_clock(std::chrono::hours(age_in_hours));
    mesh.restart();
    mesh.play_until([&] { return !mesh.current()->failures.empty(); });
    EXPECT_EQ(mesh.current()->failures.size(), 1U);
    mesh.expect_true_result();
  }
}

TEST(Outage, DoesNotCoverALeaseThatWasRenewedAfterIt) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a", "b"}, kLongQuorum);
  const Offer survivor = mesh.offers().at(0);
  for (int i = 0; i < 4; ++i) {
    mesh.pass(std::chrono::seconds(10));
    renew_offer(mesh, survivor);
  }
  cut_off_all(mesh);
  EXPECT_EQ(mesh.current()->failures.size(), 2U);
}

TEST(Outage, DoesNotExcuseATaskThatKillsEveryNode) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a", "b", "c"}, kThreeReplicas, 100);
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(mesh.offers().size(), 3U);
    cut_off_all(mesh);
  }
  EXPECT_EQ(mesh.current()->reason, RunStatus::node_lost);
}

/// Returns nodes whose disks are too small, full of other data, and broken.
std::vector<Conduct> unfit_conducts() {
  const auto reporting = [](RunStatus outcome, bool unfit) {
    return Conduct{.alters = [=](Report& report) {
      report.outcome = outcome;
      report.unfit = unfit;
    }};
  };
  return {reporting(RunStatus::handed_back, true), reporting(RunStatus::handed_back, false),
          reporting(RunStatus::node_error, false)};
}

void play_for_hours(LongMesh& mesh, int hours) {
  const Time end = mesh.now() + std::chrono::hours(hours);
  for (; mesh.now() < end; mesh.pass(std::chrono::minutes(5))) mesh.round();
}

TEST(FitNode, IsAwaitedAfreshAfterEachStretch) {
  for (const Conduct& unfit : unfit_conducts()) {
    LongMesh mesh(40);
    save_a_state(mesh, {"job"}, {}, 0);
    mesh.join("unfit", unfit);
    for (const std::uint64_t stretches : {2U, 3U}) {
      mesh.leave("job");
      play_for_hours(mesh, 23);
      EXPECT_GT(mesh.wait_status(mesh.current()).fit_node_until, mesh.now());
      mesh.join("job");
      mesh.play_until([&] { return mesh.verified().stretches == stretches; });
    }
    mesh.expect_true_result();
  }
}

TEST(FitNode, IsNotAwaitedForEverDespiteRestarts) {
  for (const Conduct& unfit : unfit_conducts()) {
    LongMesh mesh(40);
    save_a_state(mesh, {"a"});
    mesh.conducts["a"] = unfit;
    play_for_hours(mesh, 20);
    mesh.restart();
    play_for_hours(mesh, 20);
    EXPECT_EQ(mesh.current()->status, TaskStatus::failed);
  }
}

TEST(FitNode, IsNotAwaitedWithoutSavedWork) {
  for (const Conduct& unfit : unfit_conducts()) {
    LongMesh mesh(40);
    mesh.join("a", unfit);
    mesh.begin(LongMesh::spec_of());
    play_for_hours(mesh, 10);
    EXPECT_EQ(mesh.current()->status, TaskStatus::failed);
  }
}

TEST(FitNode, MayBeTheSameNodeAfterARepair) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a"});
  mesh.conducts["a"] = unfit_conducts().back();
  play_for_hours(mesh, 8);
  EXPECT_LT(mesh.leases_of["a"], 30);
  mesh.conducts["a"] = {};
  play_for_hours(mesh, 3);
  mesh.expect_true_result();
}

/// Returns for how many hours a node keeps a lease whose result is never stored.
std::int64_t hours_of_waiting(StorageDelay delay) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a"});
  const Offer offer = mesh.offers().at(0);
  const Time limit = mesh.now() + std::chrono::hours(30);
  for (; !mesh.current()->leases.empty() && mesh.now() < limit;
       mesh.pass(std::chrono::seconds(25))) {
    EXPECT_EQ(mesh.node("a")->consecutive_errors, 0U);
    mesh.scheduler().wait_for_storage(mesh.now(), offer.lease.node, delay);
    renew_offer(mesh, offer);
  }
  return (mesh.now() - offer.lease.granted_at) / std::chrono::hours(1);
}

TEST(WaitingResult, KeepsItsLeaseForADayOnlyIfTheStorageFails) {
  EXPECT_EQ(hours_of_waiting(StorageDelay::failed), 25);
  EXPECT_EQ(hours_of_waiting(StorageDelay::under_way), 1);
}

/// Plays a task with a limit of 1 s, for which the node "slow" takes 2 s in each stretch.
/// An idle node of `owner` joins after the start, unless that is empty.
void play_with_slow_replica(LongMesh& mesh, const std::string& owner) {
  const auto join = [&mesh](const std::string& id, const std::string& of,
                            std::uint64_t interval_ms) {
    Registration node = LongMesh::registration_of(id);
    node.owner = of;
    mesh.add_node(node);
    mesh.conducts[id] = {.interval_ms = interval_ms};
  };
  join("fast", "lab", 1);
  join("slow", "lab", 2'000);
  TaskSpec spec = LongMesh::spec_of(kLongRefereed);
  spec.checkpoint_gas = 1'000;
  spec.requirements.max_execution_time_sec = 1;
  mesh.begin(spec);
  for (int i = 0; i < 100 && !is_final(mesh.current()->status); ++i) {
    std::vector<Offer> offers = mesh.offers();
    if (i == 0 && !owner.empty()) join("idle", owner, 1);
    if (mesh.conducts.contains("idle")) mesh.wait_for_lease("idle", 1, std::chrono::seconds(3));
    std::ranges::sort(offers, {}, [](const Offer& each) { return each.lease.node; });
    for (const Offer& offer : offers) {
      if (offer.lease.node.value == "slow") mesh.pass(std::chrono::seconds(2));
      mesh.answer(offer);
    }
  }
  mesh.expect_true_result();
}

TEST(SlowReplica, IsReplacedWhereOnePartyHasAllNodes) {
  LongMesh mesh(8);
  play_with_slow_replica(mesh, "lab");
  EXPECT_EQ(mesh.leases_of["slow"], 1);
}

TEST(SlowReplica, StaysOtherwiseAndDoesNotUseUpTheTime) {
  for (const char* const owner : {"stranger", ""}) {
    LongMesh mesh(8);
    play_with_slow_replica(mesh, owner);
    EXPECT_EQ(mesh.leases_of["slow"], 9);
    EXPECT_EQ(leased_stretch(*mesh.current()).time_limit_sec, 4U);
    EXPECT_EQ(mesh.current()->stretches->slow_nodes, std::vector{NodeId{"slow"}});
  }
}

TEST(SlowReplica, IsBelievedIfTheOtherClaimsAnImpossibleSpeed) {
  LongMesh mesh(40);
  mesh.join("a");
  mesh.join("b", {.interval_ms = 2'000});
  mesh.begin(LongMesh::spec_of(kLongQuorum));
  std::vector<Offer> offers = mesh.offers();
  std::ranges::sort(offers, {}, [](const Offer& each) { return each.lease.node; });
  mesh.answer(offers.at(0));
  mesh.pass(std::chrono::seconds(16));
  mesh.answer(offers.at(1));
  EXPECT_EQ(mesh.verified().time_used_ms, 2'000U);
}

/// Plays a stretch whose last replica fails, after which the coordinator finds its state damaged.
void lose_the_state(LongMesh& mesh) {
  const std::vector<Offer> offers = mesh.offers();
  ASSERT_FALSE(offers.empty());
  Conduct& last = mesh.conducts[offers.back().lease.node.value];
  last.alters = [](Report& report) {
    report.outcome = RunStatus::node_error;
    report.is_state_lost = true;
  };
  for (const Offer& offer : offers) mesh.answer(offer);
  last = {};
}

TEST(LostState, IsComputedAgainFromTheRollbackPointByTheSameNodes) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a", "b"}, kLongRefereed, 0);
  mesh.leave("b");
  mesh.join("c");
  mesh.play_until([&] { return mesh.verified().stretches == 3; });
  for (const char* const id : {"x", "y", "z"}) mesh.join(id, {.lies_from = 1});
  lose_the_state(mesh);
  EXPECT_EQ(mesh.stored.size(), LongMesh::kStretch);
  lose_the_state(mesh);
  EXPECT_TRUE(mesh.stored.empty());
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of.size(), 3U);
}

TEST(LostState, FailsTheTaskTheFourthTime) {
  LongMesh mesh(40);
  save_a_state(mesh, {"a"}, {}, 0);
  for (int i = 0; i < 4; ++i, mesh.round()) lose_the_state(mesh);
  EXPECT_EQ(mesh.current()->reason, RunStatus::node_error);
  EXPECT_EQ(mesh.node("a")->failed, 0U);
}

}  // namespace
}  // namespace vcp::scheduler
