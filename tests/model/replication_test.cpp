// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/replication.hpp"

#include <gtest/gtest.h>

#include <cstdint>

namespace vcp::model {
namespace {

TaskSpec verified_by(const Verification& verification, std::uint32_t ranks = 1) {
  TaskSpec spec;
  spec.requirements.min_nodes = ranks;
  spec.verification = verification;
  return spec;
}

TEST(Replication, PlainTaskRunsOnceAndIsRetriedAsAsked) {
  TaskSpec spec;
  spec.max_retries = 7;
  const Replication policy = replication_of(spec);
  EXPECT_EQ(policy.width, 1U);
  EXPECT_EQ(policy.replicas, 1U);
  EXPECT_EQ(policy.max_retries, 7U);
  EXPECT_FALSE(policy.is_gang());
  EXPECT_FALSE(policy.is_verified());
  EXPECT_FALSE(policy.needs_distinct_nodes());
  EXPECT_FALSE(policy.adaptive);
  EXPECT_FALSE(policy.anonymous);
  EXPECT_TRUE(policy.keeps_logs);
}

TEST(Replication, GangStartsAllRanksTogether) {
  const Replication policy = replication_of(verified_by({}, 4));
  EXPECT_TRUE(policy.is_gang());
  EXPECT_EQ(policy.ranks, 4U);
  EXPECT_EQ(policy.width, 4U);
  EXPECT_EQ(policy.runs, 4U);
}

TEST(Replication, QuorumCollectsItsReplicasOneByOne) {
  const Replication policy = replication_of(verified_by(
      {.mode = VerificationMode::quorum, .agree = 3, .max_replicas = 6, .distinct_owners = true}));
  EXPECT_TRUE(policy.votes());
  EXPECT_EQ(policy.replicas, 3U);
  EXPECT_EQ(policy.max_replicas, 6U);
  EXPECT_EQ(policy.width, 1U);
  EXPECT_EQ(policy.check, Replication::Check::none);
  EXPECT_TRUE(policy.is_verified());
  EXPECT_TRUE(policy.needs_distinct_nodes());
  EXPECT_TRUE(policy.distinct_owners);
}

TEST(Replication, GangWithQuorumStartsAllReplicasTogether) {
  const Replication policy =
      replication_of(verified_by({.mode = VerificationMode::quorum, .agree = 3}, 4));
  EXPECT_EQ(policy.width, 12U);
  EXPECT_EQ(policy.runs, 12U);
}

TEST(Replication, GangsAndSegmentsAreNeverTakenOnTrust) {
  const Verification quorum{.mode = VerificationMode::quorum, .adaptive = true};
  TaskSpec spec = verified_by(quorum);
  EXPECT_TRUE(replication_of(spec).adaptive);
  spec.segments = 2;
  EXPECT_FALSE(replication_of(spec).adaptive);
  EXPECT_FALSE(replication_of(verified_by(quorum, 2)).adaptive);
}

TEST(Replication, EachModeNamesTheCoordinatorsCheck) {
  const auto check = [](const Verification& asked) {
    return replication_of(verified_by(asked)).check;
  };
  EXPECT_EQ(check({.mode = VerificationMode::quorum, .referee = true}),
            Replication::Check::referee);
  EXPECT_EQ(check({.mode = VerificationMode::recheck}), Replication::Check::recheck);
  EXPECT_EQ(check({.mode = VerificationMode::proof}), Replication::Check::proof);
  EXPECT_EQ(check({.mode = VerificationMode::automatic}), Replication::Check::unplanned);
}

TEST(Replication, PlanSuppliesTheMethodAndSpecKeepsTheBound) {
  Task task;
  task.spec = std::make_shared<const TaskSpec>(
      verified_by({.mode = VerificationMode::automatic, .max_wrong = 0.01}));
  EXPECT_TRUE(replication_of(task).is_verified());
  task.plan = Plan{.verification = {.mode = VerificationMode::recheck, .probability = 0.25}};
  const Replication policy = replication_of(task);
  EXPECT_EQ(policy.check, Replication::Check::recheck);
  EXPECT_EQ(policy.recheck_probability, 0.25);
  EXPECT_EQ(policy.max_wrong, 0.01);
}

TEST(Replication, TrainingPoolsPrivateResultsUntilItsDeadline) {
  TaskSpec spec;
  spec.training =
      Training{.job = {}, .model = {}, .clients = 5, .excluded = {NodeId{"a"}}, .anonymous = true};
  const Replication policy = replication_of(spec);
  EXPECT_TRUE(policy.pools());
  EXPECT_EQ(policy.replicas, 5U);
  EXPECT_EQ(policy.runs, 5U);
  EXPECT_EQ(policy.width, 1U);
  EXPECT_FALSE(policy.max_retries);
  EXPECT_FALSE(policy.is_verified());
  EXPECT_TRUE(policy.needs_distinct_nodes());
  ASSERT_EQ(policy.excluded.size(), 1U);
  EXPECT_EQ(policy.excluded[0], NodeId{"a"});
  EXPECT_TRUE(policy.anonymous);
  EXPECT_FALSE(policy.keeps_logs);
}

}  // namespace
}  // namespace vcp::model
