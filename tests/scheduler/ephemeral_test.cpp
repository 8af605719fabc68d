// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

using std::chrono::minutes;

class EphemeralNodes : public testing::Test {
 protected:
  struct Job {
    std::optional<std::uint32_t> minutes = {};
    std::string host = {};
    std::string owner = "lab";
  };

  /// Adds a node, whose owner has one token, and returns its name.
  std::string start(const Job& job) {
    mesh_.pass(Duration(1'000));  // A task that was handed back waits for a moment.
    Registration node;
    node.id.value = "job" + std::to_string(++jobs_);
    node.owner = job.owner;
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 4};
    node.joined_with = TokenId{{static_cast<std::uint8_t>(job.owner.front())}};
    node.ephemeral = true;
    node.host = job.host;
    if (job.minutes) node.life_sec = *job.minutes * 60;
    return mesh_.add_node(std::move(node))->id().value;
  }

  void leave(const std::string& node) {
    ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), NodeId{node}).has_value());
    mesh_.turn();
  }

  TaskPtr submit(Verification verification = {}) {
    TaskSpec spec;
    spec.max_retries = 0;
    spec.requirements.max_execution_time_sec = 3'600;
    spec.verification = std::move(verification);
    return mesh_.submit(std::move(spec));
  }

  TaskPtr submit_quorum(bool distinct_owners = false) {
    return submit(
        {.mode = VerificationMode::quorum, .adaptive = false, .distinct_owners = distinct_owners});
  }

  /// Lets the node work on a task until its time is up, hand the task back, and leave.
  void work_to_the_end(const std::string& node) {
    const Offer offer = mesh_.lease(node).at(0);
    while (mesh_.node(node)->time_left > Duration::zero()) {
      mesh_.pass(Duration(10'000));
      ASSERT_TRUE(mesh_.beat(node, {}, {{offer.task->id, offer.lease.epoch}}).has_value());
    }
    ASSERT_TRUE(mesh_.report(offer, RunStatus::handed_back).has_value());
    leave(node);
  }

  void kill_under_a_task() {
    ASSERT_EQ(mesh_.lease(start({})).size(), 1U);
    mesh_.pass(Settings().lease_ttl);
  }

  void answer(const std::string& node, const std::string& output) {
    ASSERT_TRUE(mesh_.report(mesh_.lease(node).at(0), RunStatus::ok, output).has_value());
  }

  Mesh mesh_;
  int jobs_ = 0;
};

TEST_F(EphemeralNodes, UseNoRetryWhenKilledUntilATaskHasKilledTooMany) {
  const TaskPtr task = submit();
  for (int i = 0; i < kMaxExcusedLosses; ++i) kill_under_a_task();
  EXPECT_TRUE(mesh_.task(task)->failures.empty());
  kill_under_a_task();
  EXPECT_EQ(mesh_.task(task)->reason, RunStatus::node_lost);
}

TEST_F(EphemeralNodes, AreChosenByTheTimeThatTheyHaveLeft) {
  for (int i = 0; i < 8; ++i) mesh_.wait_for_lease(start({.minutes = 10}));
  const PollId longer = mesh_.wait_for_lease(start({.minutes = 30}));
  const PollId enough = mesh_.wait_for_lease(start({.minutes = 90}));
  submit();
  EXPECT_EQ(mesh_.take(enough).size(), 1U);
  submit();
  EXPECT_EQ(mesh_.take(longer).size(), 1U);
}

TEST_F(EphemeralNodes, GetNoTaskThatHasOutlastedOneOfTheirKind) {
  const TaskPtr task = submit();
  work_to_the_end(start({.minutes = 30}));
  EXPECT_TRUE(mesh_.lease(start({.minutes = 30})).empty());
  EXPECT_EQ(mesh_.wait_status(task).waiting_for, WaitReason::eligible_nodes);
  EXPECT_EQ(mesh_.wait_status(task).nodes_with(Obstacle::ends_soon), 1U);
  EXPECT_EQ(mesh_.lease(start({.minutes = 61})).size(), 1U);
}

TEST_F(EphemeralNodes, GetATaskThatBeganTooLateOnOneOfTheirKind) {
  const std::string old = start({.minutes = 30});
  mesh_.pass(minutes(12));
  ASSERT_TRUE(mesh_.beat(old).has_value());
  submit();
  work_to_the_end(old);
  EXPECT_TRUE(mesh_.lease(start({.minutes = 20})).empty());
  EXPECT_EQ(mesh_.lease(start({.minutes = 30})).size(), 1U);
}

TEST_F(EphemeralNodes, AskNoMoreTimeOfOthersWhenPreemptedEarly) {
  submit();
  const std::string node = start({.minutes = 30});
  ASSERT_TRUE(mesh_.report(mesh_.lease(node).at(0), RunStatus::handed_back).has_value());
  EXPECT_EQ(mesh_.lease(start({.minutes = 1})).size(), 1U);
}

TEST_F(EphemeralNodes, CountOnlyTheTimeThatATaskHadWhenPreemptedNearTheirEnd) {
  const std::string node = start({.minutes = 30});
  mesh_.pass(minutes(27));
  ASSERT_TRUE(mesh_.beat(node).has_value());
  submit();
  ASSERT_TRUE(mesh_.report(mesh_.lease(node).at(0), RunStatus::handed_back).has_value());
  EXPECT_TRUE(mesh_.lease(start({.minutes = 2})).empty());
  EXPECT_EQ(mesh_.lease(start({.minutes = 4})).size(), 1U);
}

TEST_F(EphemeralNodes, KeepNoOtherOwnerFromAQuorumByTheirEnd) {
  submit_quorum();
  work_to_the_end(start({.minutes = 1, .owner = "cheat"}));
  EXPECT_TRUE(mesh_.lease(start({.minutes = 1, .owner = "cheat"})).empty());
  EXPECT_EQ(mesh_.lease(start({.minutes = 1})).size(), 1U);
}

TEST_F(EphemeralNodes, ShareAQuorumOnOneHostOnlyIfNoOtherIsPresent) {
  const std::string first = start({.host = "a"});
  const std::string second = start({.host = "a"});
  const std::string other = start({.host = "b"});
  mesh_.submit();
  ASSERT_EQ(mesh_.lease(other).size(), 1U);
  submit_quorum();
  answer(first, "42");
  leave(first);
  EXPECT_TRUE(mesh_.lease(second).empty());
  ASSERT_TRUE(mesh_.scheduler().set_draining(mesh_.now(), NodeId{other}, true).has_value());
  mesh_.pass(Duration(10'000));
  EXPECT_EQ(mesh_.lease(second).size(), 1U);
}

TEST_F(EphemeralNodes, KeepNoOtherOwnerFromAQuorumByClaimingItsHost) {
  const std::string honest = start({.host = "a"});
  mesh_.submit();
  ASSERT_EQ(mesh_.lease(start({.host = "b", .owner = "cheat"})).size(), 1U);
  submit_quorum();
  ASSERT_EQ(mesh_.lease(start({.host = "a", .owner = "cheat"})).size(), 1U);
  EXPECT_EQ(mesh_.lease(honest).size(), 1U);
}

TEST_F(EphemeralNodes, DoNotConfirmThemselvesUnderANewName) {
  mesh_.submit();
  ASSERT_EQ(mesh_.lease(start({})).size(), 1U);
  submit_quorum();
  const std::string cheat = start({.host = "a", .owner = "cheat"});
  answer(cheat, "lie");
  leave(cheat);
  EXPECT_TRUE(mesh_.lease(start({.host = "b", .owner = "cheat"})).empty());
}

TEST_F(EphemeralNodes, StillKeepTheirOwnerFromAQuorumWhenTheyHaveLeft) {
  const TaskPtr task = submit_quorum(/*distinct_owners=*/true);
  const std::string first = start({});
  ASSERT_EQ(mesh_.lease(start({.owner = "other"})).size(), 1U);
  answer(first, "42");
  leave(first);
  mesh_.pass(Settings().lease_ttl);  // The other replica is lost, and the task is queued afresh.
  EXPECT_TRUE(mesh_.lease(start({})).empty());
  EXPECT_EQ(mesh_.wait_status(task).waiting_for, WaitReason::eligible_nodes);
  EXPECT_EQ(mesh_.wait_status(task).nodes_with(Obstacle::same_owner), 1U);
}

TEST_F(EphemeralNodes, PutTheirTokenOnProbationWhenCaughtAfterTheyHaveLeft) {
  const TaskPtr task = submit({.mode = VerificationMode::recheck, .probability = 1});
  const std::string sibling = start({});
  const std::string liar = start({});
  answer(liar, "lie");
  leave(liar);
  mesh_.run_again(task, RunStatus::ok, "truth");
  ASSERT_EQ(mesh_.offences().size(), 1U);
  EXPECT_EQ(mesh_.offences().front().node.value, liar);
  EXPECT_TRUE(mesh_.node(sibling)->is_on_probation());
  leave(sibling);
  EXPECT_TRUE(mesh_.node(start({}))->is_on_probation());
  EXPECT_FALSE(mesh_.node(start({.owner = "other"}))->is_on_probation());
}

TEST_F(EphemeralNodes, LeaveTheirDebtToTheirTokenUntilItHasFaded) {
  submit_quorum();
  const std::string node = start({});
  ASSERT_EQ(mesh_.lease(node).size(), 1U);
  leave(node);
  const std::string heir = start({});
  EXPECT_EQ(mesh_.node(heir)->credit, -kCreditPerDrop);
  leave(heir);
  for (int i = 0; i < 3; ++i) mesh_.pass(minutes(10));
  EXPECT_EQ(mesh_.node(start({}))->credit, 0);
}

}  // namespace
}  // namespace vcp::scheduler
