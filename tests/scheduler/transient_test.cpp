// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <string>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

class TransientNodes : public testing::Test {
 protected:
  void SetUp() override {
    TaskSpec spec;
    spec.max_retries = 0;
    spec.requirements.max_execution_time_sec = 3'600;
    task_ = mesh_.submit(std::move(spec));
  }

  /// Adds a transient node, and returns the leases that it gets.
  std::vector<Offer> open_tab() {
    mesh_.pass(Duration(1'000));  // A task that was handed back waits for a moment.
    Registration node;
    node.id.value = "tab" + std::to_string(++tabs_);
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 4};
    node.features = {std::string(kTransientFeature)};
    return mesh_.lease(mesh_.add_node(std::move(node))->id().value);
  }

  void lose_on_a_tab() {
    ASSERT_EQ(open_tab().size(), 1U);
    mesh_.pass(Settings().lease_ttl);
  }

  void expect_only_other_nodes_to_get_it() {
    EXPECT_TRUE(open_tab().empty());
    mesh_.add_node("native");
    EXPECT_EQ(mesh_.lease("native").size(), 1U);
  }

  Mesh mesh_;
  TaskPtr task_;
  int tabs_ = 0;
};

TEST_F(TransientNodes, UseUpNoRetryWhenTheyVanish) {
  lose_on_a_tab();
  lose_on_a_tab();
  ASSERT_TRUE(mesh_.report(open_tab().at(0), RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.task(task_)->status, TaskStatus::completed);
  EXPECT_TRUE(mesh_.task(task_)->failures.empty());
}

TEST_F(TransientNodes, DoNotGetATaskThatKeepsKillingThem) {
  for (int i = 0; i < kMaxTransientLosses; ++i) lose_on_a_tab();
  expect_only_other_nodes_to_get_it();
}

TEST_F(TransientNodes, DoNotGetATaskThatKeepsMakingThemRegisterAgain) {
  for (int i = 0; i < kMaxTransientLosses; ++i) {
    const Registration again = mesh_.node(open_tab().at(0).lease.node.value)->registration;
    ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), again, true).has_value());
  }
  expect_only_other_nodes_to_get_it();
}

TEST_F(TransientNodes, StillGetATaskThatOthersGaveBackWhenTheyLeft) {
  for (int i = 0; i < kMaxTransientLosses; ++i) {
    const Registration last = mesh_.node(open_tab().at(0).lease.node.value)->registration;
    ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), last, true, true).has_value());
  }
  EXPECT_EQ(open_tab().size(), 1U);
}

TEST_F(TransientNodes, DoNotGetATaskThatSeveralOfThemHadNoRoomFor) {
  for (int i = 0; i < kMaxTransientLosses; ++i) mesh_.refuse(open_tab().at(0), "out of stack");
  expect_only_other_nodes_to_get_it();
}

TEST_F(TransientNodes, LetSuchATaskFailIfNoOtherNodeJoins) {
  for (int i = 0; i < kMaxTransientLosses; ++i) lose_on_a_tab();
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(mesh_.task(task_)->reason, RunStatus::node_lost);
  EXPECT_TRUE(mesh_.task(task_)->detail.contains("no other node can run it"));
}

}  // namespace
}  // namespace vcp::scheduler
