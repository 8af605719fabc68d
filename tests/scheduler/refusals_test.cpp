// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

constexpr Duration kLater{50'000};

class RefusalTest : public ::testing::Test {
 protected:
  RefusalTest() {
    mesh_.add_node("small");
    task_ = mesh_.submit();
    mesh_.refuse(mesh_.lease("small").at(0), "it has 12 MB");
  }

  Mesh mesh_;
  TaskPtr task_;
};

TEST_F(RefusalTest, WhatANodeCanNeverRunDoesNotComeToItAgain) {
  mesh_.pass(kLater);
  ASSERT_TRUE(mesh_.beat("small"));
  EXPECT_TRUE(mesh_.lease("small").empty());
  EXPECT_EQ(mesh_.task(task_)->status, TaskStatus::pending);
}

TEST_F(RefusalTest, AnotherNodeGetsIt) {
  mesh_.add_node("large");
  mesh_.pass(Settings{}.retry_backoff);
  EXPECT_EQ(mesh_.lease("large").size(), 1U);
}

TEST_F(RefusalTest, OtherTasksComeToTheNode) {
  mesh_.submit();
  EXPECT_EQ(mesh_.lease("small").size(), 1U);
}

TEST_F(RefusalTest, ANodeThatRegistersAnewMayBeAbleTo) {
  mesh_.pass(kLater);
  const Registration same = mesh_.node("small")->registration;
  ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), same, true).has_value());
  mesh_.turn();
  EXPECT_EQ(mesh_.lease("small").size(), 1U);
}

TEST_F(RefusalTest, WhatNoNodeCanRunEndsWithWhatTheySaid) {
  mesh_.pass(Duration(60'000));
  const TaskPtr ended = mesh_.task(task_);
  EXPECT_EQ(ended->status, TaskStatus::failed);
  EXPECT_EQ(ended->detail, "no node can run it; small said: it has 12 MB");
}

TEST(Refusal, OfAnAnonymousTrainingDoesNotNameTheNode) {
  Mesh mesh;
  mesh.add_node("small");
  Training training;
  training.anonymous = true;
  TaskSpec spec;
  spec.training = std::move(training);
  const TaskPtr task = mesh.submit(std::move(spec));
  mesh.refuse(mesh.lease("small").at(0), "it has 12 MB");
  mesh.pass(Duration(60'000));
  EXPECT_EQ(mesh.task(task)->detail, "no node can run it; a node said: it has 12 MB");
}

TEST_F(RefusalTest, ItWaitsForANodeThatCouldAndIsAway) {
  mesh_.add_node("large");
  for (int i = 0; i < 5; ++i) mesh_.pass(Duration(60'000));
  EXPECT_EQ(mesh_.node("large")->status(), NodeStatus::offline);
  EXPECT_EQ(mesh_.task(task_)->status, TaskStatus::pending);
  ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), NodeId{"large"}).has_value());
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(mesh_.task(task_)->status, TaskStatus::failed);
}

TEST(HandingBack, ComesLaterEachTime) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  Duration last{0};
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(mesh.report(mesh.lease("a").at(0), RunStatus::handed_back).has_value());
    const Duration wait = mesh.task(task)->not_before - mesh.now();
    EXPECT_GT(wait, last);
    last = wait;
    mesh.pass(wait + Settings{}.prefer_other_node);
  }
}

}  // namespace
}  // namespace vcp::scheduler
