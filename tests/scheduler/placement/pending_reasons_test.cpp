// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec spec_of_own_class(int number) {
  TaskSpec spec;
  spec.requirements.constraints = Constraints{.min_memory_gb = 1 + number / 1e4};
  return spec;
}

TEST(PendingReasons, AgreeWithEachTasksStatusThroughBackOffsAndReservations) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.add_node("b");
  std::vector<TaskId> ids{mesh.submit()->id, mesh.submit()->id};
  const Offer running = mesh.lease("a").at(0);
  ASSERT_TRUE(mesh.report(mesh.lease("b").at(0), RunStatus::node_error).has_value());
  for (const std::uint32_t width : {2U, 2U, 3U, 1U, 1U}) {
    TaskSpec spec;
    spec.requirements.min_nodes = width;
    ids.push_back(mesh.submit(spec)->id);
  }
  std::set<WaitReason> seen;
  for (int second = 0; second < 120; ++second) {
    const auto reasons = mesh.scheduler().pending_reasons(mesh.now(), ids);
    ASSERT_EQ(reasons.size(), ids.size());
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const WaitReason own = mesh.scheduler().wait_status(mesh.now(), ids[i]).waiting_for;
      EXPECT_EQ(reasons[i], own == WaitReason::result ? WaitReason::nothing : own);
      seen.insert(own);
    }
    const LeaseRef held{.task = running.task->id, .epoch = running.lease.epoch};
    ASSERT_TRUE(mesh.beat("a", {}, {held}).has_value());
    ASSERT_TRUE(mesh.beat("b").has_value());
    if (second >= 10) static_cast<void>(mesh.lease("b"));
    mesh.pass(std::chrono::seconds(1));
  }
  EXPECT_TRUE(seen.contains(WaitReason::back_off));
  EXPECT_TRUE(seen.contains(WaitReason::reservation));
}

TEST(PendingReasons, LookAtTheNodesOncePerQueueAndStopEarlyAmongManyQueues) {
  Mesh mesh;
  for (int i = 0; i < 100; ++i) mesh.add_node(std::to_string(i));
  std::vector<TaskId> alike;
  std::vector<TaskId> different;
  for (int i = 0; i < 200; ++i) {
    alike.push_back(mesh.submit()->id);
    different.push_back(mesh.submit(spec_of_own_class(i))->id);
  }
  EXPECT_EQ(mesh.scheduler().pending_reasons(mesh.now(), alike).size(), 200U);
  EXPECT_EQ(mesh.scheduler().pending_reasons(mesh.now(), different).size(), 100U);
}

TEST(DemandSurvey, GoesOnAfterItsNextQueueIsGone) {
  Mesh mesh;
  std::vector<TaskId> ids(600);
  int number = 0;
  for (TaskId& id : ids) id = mesh.submit(spec_of_own_class(number++))->id;
  PoolOffer pool;
  pool.node.capabilities.memory_gb = 16;
  const DemandSurvey survey = mesh.scheduler().survey_demand(pool);
  EXPECT_EQ(survey().value().size(), 500U);
  for (const TaskId& id : ids) ASSERT_TRUE(mesh.scheduler().cancel(mesh.now(), id).has_value());
  mesh.turn();
  EXPECT_TRUE(survey().value().empty());
  EXPECT_FALSE(survey().has_value());
}

}  // namespace
}  // namespace vcp::scheduler
