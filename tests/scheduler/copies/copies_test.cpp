// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

using std::chrono::seconds;

/// Six fast nodes take ten seconds for a task. Nothing expires unless a test waits for an hour.
class SlowTasks : public testing::Test {
 protected:
  using Judgements = std::vector<Judgement>;
  using enum Judgement;

  static Settings patient() {
    Settings settings;
    settings.lease_ttl = settings.heartbeat_interval = std::chrono::hours(1);
    return settings;
  }

  static Verification quorum(bool referee = false) {
    return {.mode = VerificationMode::quorum, .adaptive = false, .referee = referee};
  }

  void SetUp() override {
    spec_.requirements.max_execution_time_sec = 36'000;
    spec_.set = SetPosition{
        .set = mesh_.scheduler().create_set(mesh_.now(), {.tasks = 100, .copies = true})->id};
    for (const std::string& name : fast_) mesh_.add_node(name);
  }

  /// Lets each fast node complete a task of the set, without verification.
  void time_siblings() {
    TaskSpec sibling;
    sibling.set = spec_.set;
    sibling.copy_group = spec_.copy_group;
    std::vector<Offer> offers;
    for (const std::string& name : fast_) {
      mesh_.submit(sibling);
      offers.push_back(mesh_.lease(name).at(0));
    }
    mesh_.pass(seconds(10));
    for (const Offer& offer : offers) answer(offer);
  }

  /// Gives a new node a run of whichever task is queued.
  Offer lease_to_new_node() {
    const std::string name = "slow" + std::to_string(++new_nodes_);
    mesh_.add_node(name);
    return mesh_.lease(name).at(0);
  }

  Offer start_slow_task() {
    task_ = mesh_.submit(spec_);
    return lease_to_new_node();
  }

  /// Lets the fast nodes ask for work, and returns what they get in this time, oldest first.
  std::vector<Offer> offers_within(Duration time) {
    for (const std::string& name : fast_) mesh_.wait_for_lease(name, 1, time);
    mesh_.pass(time);
    std::vector<Offer> offers = mesh_.take_all();
    std::ranges::sort(offers, {}, [](const Offer& each) { return each.lease.epoch; });
    return offers;
  }

  /// Returns the copies that start when the slow task is overdue, once they have run for a while.
  std::vector<Offer> running_copies() {
    std::vector<Offer> copies = offers_within(seconds(20));
    mesh_.pass(seconds(5));
    return copies;
  }

  void answer(const Offer& offer, const std::string& output = "truth") {
    EXPECT_TRUE(mesh_.report(offer, RunStatus::ok, output).has_value());
  }

  [[nodiscard]] TaskPtr task() const { return mesh_.task(task_); }
  [[nodiscard]] SetPtr set() { return mesh_.scheduler().find_set(spec_.set->set); }
  [[nodiscard]] NodePtr node(const Offer& offer) const {
    return mesh_.node(offer.lease.node.value);
  }

  [[nodiscard]] Judgements judgements() const {
    Judgements all;
    for (const NodeResult& each : task()->node_results) all.push_back(each.judgement);
    return all;
  }

  const std::vector<std::string> fast_{"a", "b", "c", "d", "e", "f"};
  Mesh mesh_{patient()};
  TaskSpec spec_;
  TaskPtr task_;
  int new_nodes_ = 0;
};

// --- When copies start

TEST_F(SlowTasks, GetTwoCopiesAfterTwiceTheTypicalTime) {
  time_siblings();
  start_slow_task();
  EXPECT_TRUE(offers_within(seconds(19)).empty());
  EXPECT_EQ(offers_within(seconds(1)).size(), 2U);
  EXPECT_EQ(task()->copies->started, 2U);
  EXPECT_EQ(set()->copies_started, 2U);
}

TEST_F(SlowTasks, WakeTheWriterWhenTheyAreDue) {
  time_siblings();
  start_slow_task();
  mesh_.wait_for_lease("a");
  EXPECT_EQ(mesh_.scheduler().next_event(), mesh_.now() + seconds(20));
}

TEST_F(SlowTasks, GetNoCopiesUnlessTheSubmitterAsks) {
  spec_.set = SetPosition{.set = mesh_.scheduler().create_set(mesh_.now(), {.tasks = 9})->id};
  time_siblings();
  start_slow_task();
  EXPECT_TRUE(offers_within(seconds(100)).empty());
}

TEST_F(SlowTasks, AreComparedOnlyWithTheGroupOfTheirOwner) {
  spec_.set.reset();
  spec_.copy_group = std::string("fits");
  time_siblings();
  spec_.owner = "another";
  start_slow_task();
  EXPECT_TRUE(offers_within(seconds(100)).empty());
  ASSERT_TRUE(mesh_.scheduler().set_draining(mesh_.now(), {"slow1"}, true).has_value());
  spec_.owner = "";
  start_slow_task();
  EXPECT_EQ(running_copies().size(), 2U);
}

TEST_F(SlowTasks, AreNotTimedByResultsThatNobodyConfirmed) {
  spec_.verification = {.mode = VerificationMode::recheck, .probability = 0};
  for (const std::string& name : fast_) {
    mesh_.submit(spec_);
    answer(mesh_.lease(name).at(0));
  }
  ASSERT_EQ(set()->completed, fast_.size());
  start_slow_task();
  EXPECT_TRUE(offers_within(seconds(100)).empty());
}

TEST_F(SlowTasks, GetNoCopiesInAGangOrWithAProof) {
  time_siblings();
  spec_.verification.mode = VerificationMode::proof;
  start_slow_task();
  spec_.verification = {};
  spec_.requirements.min_nodes = 2;
  mesh_.submit(spec_);
  for (const char* name : {"rank0", "rank1"}) {
    mesh_.add_node(name);
    mesh_.wait_for_lease(name);
  }
  ASSERT_EQ(mesh_.take_all().size(), 2U);
  EXPECT_TRUE(offers_within(seconds(100)).empty());
}

TEST_F(SlowTasks, YieldToQueuedTasks) {
  time_siblings();
  start_slow_task();
  for (std::size_t i = 0; i < fast_.size(); ++i) mesh_.submit();
  mesh_.pass(seconds(30));
  for (const Offer& offer : offers_within(seconds(1))) EXPECT_NE(offer.task->id, task_->id);
  EXPECT_EQ(task()->copies->started, 0U);
}

TEST_F(SlowTasks, DoNotFavourTheNodeThatIsAlwaysIdle) {
  time_siblings();
  int first_copies = 0;
  for (int round = 0; round < 30; ++round) {
    start_slow_task();
    const PollId idle = mesh_.wait_for_lease("a", 1, seconds(20));
    mesh_.pass(seconds(20));
    first_copies += static_cast<int>(mesh_.take(idle).size());
    ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task_->id).has_value());
    ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), {"slow" + std::to_string(new_nodes_)}));
  }
  EXPECT_GT(first_copies, 0);
  EXPECT_LT(first_copies, 15);  // One in six is expected.
}

TEST_F(SlowTasks, ShareABudget) {
  time_siblings();
  for (int i = 0; i < 5; ++i) start_slow_task();
  for (int round = 0; round < 10; ++round) {
    const std::vector<Offer> copies = running_copies();
    for (const Offer& copy : copies) answer(copy);
  }
  EXPECT_EQ(set()->copies_started, 6U);  // Four, and a quarter of eleven tasks.
  EXPECT_EQ(set()->copies_won, 3U);
}

// --- Without verification

TEST_F(SlowTasks, CompleteWhenASecondCopyConfirmsTheFirst) {
  time_siblings();
  const Offer slow = start_slow_task();
  const std::vector<Offer> copies = running_copies();
  answer(copies.at(0));
  EXPECT_EQ(task()->status, TaskStatus::running);
  answer(copies.at(1));
  EXPECT_EQ(task()->status, TaskStatus::completed);
  EXPECT_EQ(set()->copies_won, 1U);

  const auto reply = mesh_.beat(slow.lease.node.value, {}, {{task_->id, slow.lease.epoch}});
  EXPECT_EQ(reply->cancelled.size(), 1U);
  EXPECT_EQ(reply->node->failed, 0U);
  EXPECT_TRUE(task()->failures.empty());
}

TEST_F(SlowTasks, KeepTheirOwnResultAgainstOneCopy) {
  time_siblings();
  const Offer slow = start_slow_task();
  const std::vector<Offer> copies = running_copies();
  answer(copies.at(0), "lie");
  answer(slow);
  EXPECT_EQ(task()->result()->output.bytes, "truth");
  EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted}));
  EXPECT_FALSE(task()->copies->won);
  EXPECT_EQ(node(copies.at(1))->leases, 0U);
}

TEST_F(SlowTasks, WaitForTheirOwnRunIfTheCopiesDiffer) {
  time_siblings();
  const Offer slow = start_slow_task();
  const std::vector<Offer> copies = running_copies();
  answer(copies.at(0), "lie");
  answer(copies.at(1));
  EXPECT_TRUE(offers_within(seconds(100)).empty());
  answer(slow);
  EXPECT_EQ(judgements(), (Judgements{disputed, accepted, accepted}));
}

TEST_F(SlowTasks, AreNotDecidedByInstantAnswers) {
  time_siblings();
  start_slow_task();
  for (const Offer& copy : offers_within(seconds(20))) answer(copy, "lie");
  EXPECT_EQ(task()->status, TaskStatus::running);
}

TEST_F(SlowTasks, UseNoRetryForACopyThatFails) {
  spec_.max_retries = 0;
  time_siblings();
  start_slow_task();
  const std::vector<Offer> copies = running_copies();
  ASSERT_TRUE(mesh_.report(copies.at(0), RunStatus::node_error).has_value());
  EXPECT_EQ(task()->status, TaskStatus::running);
  EXPECT_TRUE(task()->failures.empty());
  const std::vector<Offer> replacement = offers_within(seconds(5));
  answer(copies.at(1));
  answer(replacement.at(0));
  EXPECT_EQ(task()->status, TaskStatus::completed);
}

TEST_F(SlowTasks, ReplaceALostRunWithTheFirstCopyAndNotTheFastest) {
  time_siblings();
  const Offer slow = start_slow_task();
  const std::vector<Offer> copies = running_copies();
  answer(copies.at(1), "lie");
  ASSERT_TRUE(mesh_.report(slow, RunStatus::node_error).has_value());
  EXPECT_TRUE(offers_within(seconds(5)).empty());
  answer(copies.at(0));
  EXPECT_EQ(task()->result()->output.bytes, "truth");
}

TEST_F(SlowTasks, LoseTheirCopiesWhenCancelled) {
  time_siblings();
  start_slow_task();
  const std::vector<Offer> copies = running_copies();
  ASSERT_TRUE(mesh_.scheduler().cancel_set(mesh_.now(), set()->id).has_value());
  EXPECT_EQ(node(copies.at(0))->leases + node(copies.at(1))->leases, 0U);
}

TEST_F(SlowTasks, AreCopiedAfterARestartWithoutTheirSiblings) {
  start_slow_task();
  time_siblings();
  SeededRandom random(2);
  Scheduler restarted(patient(), random);
  const auto restore_node = [&](const std::string& name) {
    Node stored = *mesh_.node(name);
    stored.leases = 0;
    restarted.restore(std::make_shared<Node>(stored));
  };
  std::ranges::for_each(fast_, restore_node);
  restore_node("slow1");
  restarted.restore(std::make_shared<Set>(*set()));
  restarted.restore(std::make_shared<Task>(*task()));
  const Time now = mesh_.now() + seconds(10);
  restarted.start(now);
  std::uint64_t polls = 0;
  for (const std::string& name : fast_)
    ASSERT_TRUE(restarted.poll(PollId{++polls}, {name}, 1, now));
  restarted.place(now);
  EXPECT_EQ(restarted.find_task(task_->id)->copies->started, 2U);
}

// --- With verification

TEST_F(SlowTasks, NeedOneMoreResultThanTheirQuorum) {
  spec_.verification = quorum();
  time_siblings();
  start_slow_task();
  answer(lease_to_new_node());
  const std::vector<Offer> copies = running_copies();
  answer(copies.at(0));
  EXPECT_EQ(task()->status, TaskStatus::running);
  answer(copies.at(1));
  EXPECT_EQ(judgements(), (Judgements{accepted, accepted, accepted}));
}

TEST_F(SlowTasks, AreNotOutvotedByTheirCopies) {
  spec_.verification = quorum();
  time_siblings();
  const Offer slow = start_slow_task();
  answer(lease_to_new_node());
  const std::vector<Offer> copies = running_copies();
  ASSERT_EQ(copies.size(), 2U);
  for (const Offer& copy : copies) answer(copy, "lie");
  EXPECT_EQ(task()->status, TaskStatus::running);
  answer(slow);
  EXPECT_EQ(judgements(), (Judgements{accepted, disputed, disputed, accepted}));
}

TEST_F(SlowTasks, StayWithinTheirMaximumOfReplicas) {
  spec_.verification = quorum();
  spec_.verification.max_replicas = 3;
  time_siblings();
  start_slow_task();
  answer(lease_to_new_node());
  EXPECT_TRUE(running_copies().empty());
}

TEST_F(SlowTasks, GoToTheRefereeWhenTheirCopiesWin) {
  spec_.verification = quorum(/*referee=*/true);
  time_siblings();
  start_slow_task();
  answer(lease_to_new_node());
  for (const Offer& copy : running_copies()) answer(copy);
  ASSERT_EQ(task()->status, TaskStatus::verifying);
  mesh_.run_again(task_, RunStatus::ok, "truth");
  EXPECT_EQ(task()->status, TaskStatus::completed);
}

TEST_F(SlowTasks, UseNoRetryForCopiesThatARecheckRefutes) {
  spec_.verification = {.mode = VerificationMode::recheck, .probability = 0.001};
  spec_.max_retries = 0;
  time_siblings();
  start_slow_task();
  for (const Offer& copy : running_copies()) answer(copy, "lie");
  ASSERT_EQ(task()->status, TaskStatus::verifying);
  mesh_.run_again(task_, RunStatus::ok, "truth");
  EXPECT_EQ(task()->status, TaskStatus::pending);
  EXPECT_TRUE(task()->failures.empty());
  EXPECT_FALSE(task()->copies->won);
}

}  // namespace
}  // namespace vcp::scheduler
