// SPDX-License-Identifier: Apache-2.0
// When the wall clock is changed or the machine sleeps, durations are unaffected and reported times
// follow the wall clock.
#include <gtest/gtest.h>

#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

const Duration kTerm = Settings().lease_ttl;
constexpr Duration kOneDay{24 * 60 * 60 * 1000};

class ClockIsSet : public ::testing::TestWithParam<Duration> {
 protected:
  Mesh mesh_;
};

TEST_P(ClockIsSet, ALeaseLastsAsLongAsItWould) {
  mesh_.add_node("a");
  const TaskPtr task = mesh_.submit();
  const Offer offer = mesh_.lease("a").at(0);
  mesh_.pass(kTerm / 2);
  mesh_.set_clock(GetParam());
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::running);
  mesh_.pass(kTerm / 2);
  EXPECT_EQ(mesh_.task(task)->status, TaskStatus::pending);
}

TEST_P(ClockIsSet, ANodeIsNotTakenForSilentNorSilenceForLife) {
  mesh_.add_node("a");
  mesh_.set_clock(GetParam());
  EXPECT_EQ(mesh_.node("a")->status(), NodeStatus::online);
  mesh_.pass(Settings{}.heartbeat_interval * Settings{}.missed_heartbeats);
  EXPECT_EQ(mesh_.node("a")->status(), NodeStatus::offline);
}

TEST_P(ClockIsSet, APollIsAnsweredInTime) {
  mesh_.add_node("a");
  const PollId poll = mesh_.wait_for_lease("a", 1, Duration(10'000));
  mesh_.set_clock(GetParam());
  EXPECT_FALSE(mesh_.answered(poll));
  mesh_.pass(Duration(10'000));
  EXPECT_TRUE(mesh_.answered(poll));
}

TEST_P(ClockIsSet, ABackOffEndsInTime) {
  mesh_.add_node("a");
  const TaskPtr task = mesh_.submit();
  ASSERT_TRUE(mesh_.report(mesh_.lease("a").at(0), RunStatus::node_error).has_value());
  mesh_.set_clock(GetParam());
  EXPECT_TRUE(mesh_.lease("a").empty());
  mesh_.pass(Settings{}.retry_backoff + Settings{}.prefer_other_node);
  EXPECT_EQ(mesh_.lease("a").size(), 1U);
}

TEST_P(ClockIsSet, ALeaseThatIsTakenBackIsPlacedAgainAtOnce) {
  mesh_.add_node("a");
  mesh_.set_clock(GetParam());
  const TaskPtr task = mesh_.submit();
  mesh_.scheduler().take_back(mesh_.now(), mesh_.lease("a").at(0).lease);
  mesh_.pass(Duration::zero());
  EXPECT_EQ(mesh_.task(task)->updated_at, mesh_.now());
  EXPECT_EQ(mesh_.lease("a").size(), 1U);
}

TEST_P(ClockIsSet, WhatIsToldIsTheTimeOfDay) {
  mesh_.add_node("a");
  mesh_.set_clock(GetParam());
  const TaskPtr task = mesh_.submit();
  EXPECT_EQ(task->created_at, mesh_.now());
  const Offer offer = mesh_.lease("a").at(0);
  EXPECT_EQ(offer.lease.granted_at, mesh_.now());
  EXPECT_EQ(offer.deadline, mesh_.now() + kTerm);
  ASSERT_TRUE(mesh_.beat("a"));
  EXPECT_EQ(mesh_.node("a")->last_seen, mesh_.now());
  EXPECT_EQ(mesh_.scheduler().next_event(), mesh_.now() + kTerm);
}

INSTANTIATE_TEST_SUITE_P(ForwardAndBack, ClockIsSet, ::testing::Values(kOneDay, -kOneDay));

/// A fixture with scheduler state that was stored while the clock was a day fast.
class StoredByAFastClock : public ::testing::Test {
 protected:
  StoredByAFastClock() { before_.set_clock(kOneDay); }

  void restart() {
    for (const TaskPtr& task : tasks_) {
      after_.scheduler().restore(std::make_shared<Task>(*before_.task(task)));
    }
    after_.scheduler().start(after_.now());
    after_.add_node("b");
  }

  Mesh before_;
  Mesh after_;
  std::vector<TaskPtr> tasks_;
};

TEST_F(StoredByAFastClock, ATaskThatWaitedIsPlacedAtOnce) {
  tasks_ = {before_.submit()};
  restart();
  EXPECT_EQ(after_.lease("b").size(), 1U);
}

TEST_F(StoredByAFastClock, ATaskThatBackedOffWaitsNoLongerThanItHadTo) {
  tasks_ = {before_.submit()};
  before_.add_node("a");
  ASSERT_TRUE(before_.report(before_.lease("a").at(0), RunStatus::node_error).has_value());
  restart();
  after_.pass(Settings{}.retry_backoff);
  EXPECT_EQ(after_.lease("b").size(), 1U);
}

TEST_F(StoredByAFastClock, ATaskStaysBeforeThoseThatAreSubmittedLater) {
  tasks_ = {before_.submit()};
  restart();
  after_.submit();
  EXPECT_EQ(after_.lease("b").at(0).task->id, tasks_[0]->id);
}

TEST_F(StoredByAFastClock, ALeaseIsNotRenewedUntilTomorrow) {
  before_.add_node("a");
  TaskSpec spec;
  spec.requirements.max_execution_time_sec = 60;
  tasks_ = {before_.submit(std::move(spec))};
  const Offer offer = before_.lease("a").at(0);
  after_.scheduler().restore(std::make_shared<Node>(before_.node("a")->registration));
  restart();
  const std::vector<LeaseRef> held{{offer.task->id, offer.lease.epoch}};
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(after_.beat("a", {}, held));
    after_.pass(Duration(10'000));
  }
  EXPECT_EQ(after_.task(tasks_[0])->status, TaskStatus::pending);
}

}  // namespace
}  // namespace vcp::scheduler
