// SPDX-License-Identifier: Apache-2.0
#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec sized(std::uint32_t memory_mb, std::uint8_t priority = 5, const char* owner = "ada") {
  TaskSpec spec;
  spec.owner = owner;
  spec.priority = priority;
  spec.limits.memory_mb = memory_mb;
  spec.requirements.max_execution_time_sec = 600;
  return spec;
}

/// A node of 1,024 MiB runs a task of 500, and one of 900 has waited for long enough.
class LargeTask : public testing::Test {
 protected:
  explicit LargeTask(Settings settings = without_audits()) : mesh_(std::move(settings)) {
    mesh_.add_node("a", 4, 1);
    mesh_.submit(sized(500));
    running_ = mesh_.lease("a");
    large_ = mesh_.submit(sized(900));
    mesh_.pass(Settings().gang_patience);
  }

  bool starts(const TaskSpec& spec, const std::string& node = "a") {
    const TaskPtr task = mesh_.submit(spec);
    for (const Offer& offer : mesh_.lease(node, 4)) running_.push_back(offer);
    return mesh_.task(task)->status == TaskStatus::running;
  }

  void wait(Duration time) {
    for (; time > Duration::zero(); time -= Duration(10'000)) {
      mesh_.pass(Duration(10'000));
      const LeaseRef held{running_[0].task->id, running_[0].lease.epoch, {}, /*preparing=*/true};
      ASSERT_TRUE(mesh_.beat("a", {}, {held}).has_value());
    }
  }

  Mesh mesh_;
  std::vector<Offer> running_;
  TaskPtr large_;
};

TEST_F(LargeTask, ReservesNothingUnlessItIsOvertaken) {
  EXPECT_TRUE(mesh_.lease("a").empty());
  EXPECT_EQ(mesh_.wait_status(large_).waiting_for, WaitReason::free_slots);
}

TEST_F(LargeTask, KeepsItsRoomFromLaterTasksAndSaysSo) {
  const TaskPtr later = mesh_.submit(sized(300));
  EXPECT_TRUE(mesh_.lease("a", 4).empty());
  EXPECT_EQ(mesh_.wait_status(large_).waiting_for, WaitReason::reservation);
  EXPECT_EQ(mesh_.wait_status(large_).reserved, std::vector{NodeId{"a"}});
  EXPECT_EQ(mesh_.wait_status(later).waiting_for, WaitReason::reservation);
  EXPECT_TRUE(mesh_.wait_status(later).reserved.empty());
  ASSERT_TRUE(mesh_.report(running_[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.lease("a", 4).at(0).task->id, large_->id);
}

TEST_F(LargeTask, LetsSmallTasksFillWhatItWillLeaveFree) {
  EXPECT_TRUE(starts(sized(100)));
  EXPECT_FALSE(starts(sized(100)));
  EXPECT_TRUE(starts(sized(24)));
  ASSERT_TRUE(mesh_.report(running_[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.lease("a", 4).at(0).task->id, large_->id);
}

TEST_F(LargeTask, NeverDelaysAHigherPriority) {
  ASSERT_FALSE(starts(sized(300)));
  EXPECT_TRUE(starts(sized(500, 6, "bob")));
}

TEST_F(LargeTask, StartsWhereverRoomAppearsFirst) {
  const TaskPtr later = mesh_.submit(sized(300));
  const PollId poll = mesh_.wait_for_lease("a");
  mesh_.add_node("b", 1, 1);
  EXPECT_EQ(mesh_.lease("b").at(0).task->id, large_->id);
  EXPECT_EQ(mesh_.take(poll).at(0).task->id, later->id);
}

TEST_F(LargeTask, GivesUpANodeOnlyOnceThatIsPastTheTimeLimit) {
  ASSERT_FALSE(starts(sized(300)));
  wait(std::chrono::seconds(590));
  EXPECT_EQ(mesh_.wait_status(large_).reserved.size(), 1U);
  wait(std::chrono::seconds(20));
  EXPECT_TRUE(mesh_.wait_status(large_).reserved.empty());
}

TEST_F(LargeTask, FreesItsRoomWhenItIsCancelled) {
  ASSERT_FALSE(starts(sized(300)));
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), large_->id).has_value());
  EXPECT_EQ(mesh_.lease("a").size(), 1U);
}

class LargeTaskOfALimitedOwner : public LargeTask {
 protected:
  LargeTaskOfALimitedOwner() : LargeTask(two_at_once()) {}

  static Settings two_at_once() {
    Settings settings;
    settings.owners["ada"].max_running = 2;
    return settings;
  }
};

TEST_F(LargeTaskOfALimitedOwner, KeepsItsRoomWhileItsOwnSmallTasksFillTheQuota) {
  ASSERT_TRUE(starts(sized(10)));
  EXPECT_FALSE(starts(sized(300, 5, "bob")));
  ASSERT_TRUE(mesh_.report(running_[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.lease("a").at(0).task->id, large_->id);
}

TEST(Reservation, IsMadeForSeveralTasksAtOnceOnlyAgainstALowerPriority) {
  for (const std::uint8_t priority : {std::uint8_t{5}, std::uint8_t{9}}) {
    Mesh mesh;
    for (const char* const id : {"a", "b", "c"}) {
      mesh.add_node(id, 4, 1);
      mesh.submit(sized(500));
      ASSERT_EQ(mesh.lease(id).size(), 1U);
    }
    for (int i = 0; i < 3; ++i) mesh.submit(sized(900, priority));
    for (int i = 0; i < 3; ++i) mesh.submit(sized(300));
    mesh.pass(Settings().gang_patience);
    std::size_t overtaking = 0;
    for (const char* const id : {"a", "b", "c"}) overtaking += mesh.lease(id).size();
    EXPECT_EQ(overtaking, priority == 9 ? 0U : 2U);
  }
}

TEST(Reservation, IsNotMadeForAGangThatNeedsANodeWhichNeverAsks) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.add_node("silent");
  TaskSpec gang = sized(1);
  gang.requirements.min_nodes = 2;
  mesh.submit(gang);
  mesh.pass(Duration(10'000));
  mesh.submit(sized(1));
  EXPECT_EQ(mesh.lease("a").size(), 1U);
}

TEST(Reservation, HelpsAnOwnerWhoIsBusyElsewhereToAScarceNodeAfterAMinute) {
  Settings settings;
  settings.lease_ttl = settings.heartbeat_interval = std::chrono::minutes(5);
  Mesh mesh(settings);
  mesh.add_node("big", 1, 8);
  mesh.add_node("small", 4, 1);
  for (int i = 0; i < 4; ++i) mesh.submit(sized(1, 5, "bob"));
  ASSERT_EQ(mesh.lease("small", 4).size(), 4U);
  for (int i = 0; i < 20; ++i) mesh.submit(sized(2'000));
  const TaskPtr task = mesh.submit(sized(2'000, 5, "bob"));
  int seconds = 0;
  for (; seconds < 200; seconds += 10) {
    const Offer offer = mesh.lease("big").at(0);
    if (offer.task->id == task->id) break;
    mesh.pass(std::chrono::seconds(10));
    ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
  }
  EXPECT_EQ(seconds, 60);
}

}  // namespace
}  // namespace vcp::scheduler
