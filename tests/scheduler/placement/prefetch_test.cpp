// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/prefetch.hpp"

#include <algorithm>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

class PrefetchTest : public testing::Test {
 protected:
  static constexpr std::uint32_t kSlots = 256;
  static constexpr Duration kRecallDelay{200};
  static inline const Telemetry kNear{.avg_latency_ms = 1};

  /// Adds a node of one thread that has just returned this many results.
  void add(const std::string& id, bool takes_recalls, int results,
           std::string_view engine = "wasmtime-38.0.4/0123456789abcdef/x86_64/rules-1") {
    Registration node;
    node.id.value = node.owner = id;
    node.capabilities = {.bandwidth_mbps = 100, .cpu_cores = 1, .memory_gb = 16};
    node.slots = kSlots;
    node.labels = {{"name", id}};
    node.engine = engine;
    if (takes_recalls) node.features.emplace_back(protocol::kRecallFeature);
    mesh_.add_node(std::move(node));
    ASSERT_TRUE(mesh_.beat(id, kNear).has_value());
    run_tiny(id, results);
  }

  void run_tiny(const std::string& id, int count) {
    TaskSpec spec;
    spec.priority = 9;
    spec.requirements.constraints = Constraints{.labels = {{"name", id}}};
    for (int i = 0; i < count; ++i) {
      mesh_.submit(spec);
      ASSERT_TRUE(mesh_.report(mesh_.lease(id).at(0), RunStatus::ok).has_value());
    }
  }

  void submit(int count, const TaskSpec& spec = {}) {
    for (int i = 0; i < count; ++i) mesh_.submit(spec);
  }

  /// Reports that the first lease runs and the others wait. Returns how many are recalled.
  std::size_t stall(const std::vector<Offer>& offers) {
    std::vector<LeaseRef> held;
    for (const Offer& offer : offers) {
      held.push_back({offer.task->id, offer.lease.epoch, {}, /*preparing=*/!held.empty()});
    }
    return mesh_.beat(offers.at(0).lease.node.value, kNear, held).value().cancelled.size();
  }

  void hand_back_waiting(const std::vector<Offer>& offers) {
    for (std::size_t i = 1; i < offers.size(); ++i) {
      ASSERT_TRUE(mesh_.report(offers[i], RunStatus::handed_back).has_value());
    }
  }

  Mesh mesh_;
};

TEST_F(PrefetchTest, TheWindowFollowsRecentResults) {
  add("old", false, 3);
  add("new", true, 3);
  add("idle", true, 0);
  submit(100);
  EXPECT_EQ(mesh_.lease("old", kSlots).size(), 1U + 3);
  EXPECT_EQ(mesh_.lease("new", kSlots).size(), 1U + 12);
  EXPECT_EQ(mesh_.lease("idle", kSlots).size(), 1U);
}

TEST_F(PrefetchTest, OnlyWithRecallsDoesAWindowOutlastIdleness) {
  add("old", false, 3);
  add("new", true, 3);
  mesh_.pass(Duration(5'000));
  submit(100);
  EXPECT_EQ(mesh_.lease("old", kSlots).size(), 1U);
  EXPECT_EQ(mesh_.lease("new", kSlots).size(), 1U + 12);
}

TEST_F(PrefetchTest, AnOpenPollGetsNothingBehindALongTask) {
  add("a", true, 10);
  submit(1);
  ASSERT_EQ(mesh_.lease("a").size(), 1U);
  const PollId poll = mesh_.wait_for_lease("a", 10);
  mesh_.pass(kRecallDelay);
  submit(1);
  EXPECT_FALSE(mesh_.answered(poll));
}

TEST_F(PrefetchTest, ANodeThatSomebodyElseWroteHasNoWindow) {
  add("nameless", false, 0, "");
  add("named", false, 1, "wasmtime-25/x86_64/rules-1");
  add("tab", false, 1, "browser/rules-1");
  mesh_.pass(Duration(5'000));
  submit(100);
  EXPECT_EQ(mesh_.lease("nameless", 8).size(), 8U);
  EXPECT_EQ(mesh_.lease("named", 8).size(), 8U);
  EXPECT_EQ(mesh_.lease("tab", 8).size(), 1U);
}

TEST_F(PrefetchTest, AFreeThreadGoesBeforeAPlaceInAQueue) {
  add("busy", true, 10);
  add("idle", true, 10);
  submit(1);
  ASSERT_EQ(mesh_.lease("busy").size(), 1U);
  mesh_.wait_for_lease("busy", 10);
  for (int i = 0; i < 20; ++i) {
    const PollId poll = mesh_.wait_for_lease("idle");
    submit(1);
    ASSERT_TRUE(mesh_.report(mesh_.take(poll).at(0), RunStatus::ok).has_value());
  }
}

TEST_F(PrefetchTest, WaitingLeasesAreRecalledOnlyForANodeThatIsIdle) {
  add("a", true, 10);
  add("b", true, 0);
  TaskSpec spec;
  spec.max_retries = 0;
  submit(5, spec);
  const auto offers = mesh_.lease("a", kSlots);
  mesh_.pass(kRecallDelay);
  EXPECT_EQ(stall(offers), 0U);
  const PollId poll = mesh_.wait_for_lease("b");
  EXPECT_EQ(stall(offers), 4U);
  EXPECT_EQ(mesh_.take(poll).at(0).task->id, offers[1].task->id) << "without a back-off";
  EXPECT_TRUE(mesh_.task(offers[1].task)->failures.empty());
  EXPECT_TRUE(mesh_.report(offers[0], RunStatus::ok).has_value());
}

TEST_F(PrefetchTest, AnUrgentTaskRecallsThoseThatWouldGoBeforeIt) {
  add("a", true, 10);
  submit(5);
  const auto offers = mesh_.lease("a", kSlots);
  TaskSpec spec;
  spec.priority = 9;
  const TaskPtr urgent = mesh_.submit(spec);
  EXPECT_EQ(stall(offers), 0U) << "they have only just arrived";
  mesh_.pass(kRecallDelay);
  EXPECT_EQ(stall(offers), 4U);
  ASSERT_TRUE(mesh_.report(offers[0], RunStatus::ok).has_value());
  const Offer next = mesh_.lease("a").at(0);
  EXPECT_EQ(next.task->id, urgent->id);
  EXPECT_EQ(next.priority, 9);
}

TEST_F(PrefetchTest, AnOlderNodeGetsNoRecallAndNoCooldown) {
  add("a", false, 200);
  add("b", true, 0);
  submit(200);
  const auto offers = mesh_.lease("a", kSlots);
  ASSERT_EQ(offers.size(), 200U);
  mesh_.wait_for_lease("b");
  mesh_.pass(Duration(5'000));
  EXPECT_EQ(stall(offers), 0U);
  hand_back_waiting(offers);
  EXPECT_FALSE(mesh_.node("a")->in_cooldown);
  EXPECT_EQ(mesh_.take_all().size(), 1U);
}

TEST_F(PrefetchTest, ANodeCannotSkipThroughTheTasks) {
  add("a", true, 100);
  std::size_t skipped = 0;
  for (int round = 0; round < 20; ++round) {
    submit(40);
    const auto offers = mesh_.lease("a", kSlots);
    hand_back_waiting(offers);
    skipped += offers.size() - 1;
    ASSERT_TRUE(mesh_.report(offers.at(0), RunStatus::ok).has_value());
  }
  EXPECT_LE(skipped, kSlots + 20 / 2);
}

TEST_F(PrefetchTest, ADrawnReplicaStaysWithItsNode) {
  for (const char* const id : {"a", "b", "c", "d", "e", "f"}) add(id, true, 10);
  for (const char* const id : {"b", "c", "d", "e", "f"}) EXPECT_TRUE(mesh_.lease(id).empty());
  submit(1);
  std::vector<Offer> offers = mesh_.lease("a");
  TaskSpec spec;
  spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
  const TaskPtr task = mesh_.submit(spec);
  offers.push_back(mesh_.lease("a").at(0));
  for (const char* const id : {"b", "c", "d", "e", "f"}) mesh_.wait_for_lease(id);
  ASSERT_EQ(mesh_.take_all().size(), 1U);
  mesh_.pass(kRecallDelay);
  EXPECT_EQ(stall(offers), 0U);

  hand_back_waiting(offers);
  EXPECT_TRUE(mesh_.take_all().empty());
  EXPECT_EQ(mesh_.wait_status(task).drawn, NodeId{"a"});
  EXPECT_EQ(mesh_.node("a")->credit, 0);
  ASSERT_TRUE(mesh_.report(offers[0], RunStatus::ok).has_value());
  EXPECT_EQ(mesh_.lease("a").at(0).task->id, task->id);
}

TEST_F(PrefetchTest, ALostNodeCostsOnlyTheTaskThatHadStarted) {
  for (const bool restarts : {false, true}) {
    const std::string id = restarts ? "b" : "a";
    add(id, true, 20);
    TaskSpec spec;
    spec.max_retries = 0;
    spec.requirements.constraints = Constraints{.labels = {{"name", id}}};
    submit(50, spec);
    const auto offers = mesh_.lease(id, kSlots);
    ASSERT_EQ(offers.size(), 50U);
    if (restarts) mesh_.restart();
    mesh_.pass(Duration(31'000));
    const auto has_failed = [this](const Offer& each) {
      return mesh_.task(each.task)->status == TaskStatus::failed;
    };
    EXPECT_TRUE(has_failed(offers[0]));
    EXPECT_EQ(std::ranges::count_if(offers, has_failed), 1);
    EXPECT_EQ(mesh_.node(id)->consecutive_errors, 1U);
  }
}

TEST_F(PrefetchTest, ATaskThatKillsItsNodeFromTheQueueIsExposedOnTheNext) {
  add("a", true, 10);
  TaskSpec spec;
  spec.max_retries = 0;
  submit(1, spec);
  const TaskPtr poisonous = mesh_.submit(spec);
  ASSERT_EQ(mesh_.lease("a", kSlots).size(), 2U);
  mesh_.pass(Duration(31'000));
  ASSERT_EQ(mesh_.task(poisonous)->status, TaskStatus::pending);

  add("b", true, 10);
  spec.priority = 9;
  submit(1, spec);
  const auto offers = mesh_.lease("b", kSlots);
  ASSERT_EQ(offers.size(), 1U) << "it is not prefetched again";
  ASSERT_TRUE(mesh_.report(offers[0], RunStatus::ok).has_value());
  ASSERT_EQ(mesh_.lease("b").at(0).task->id, poisonous->id);
  mesh_.pass(Duration(31'000));
  EXPECT_EQ(mesh_.task(poisonous)->status, TaskStatus::failed);
}

}  // namespace
}  // namespace vcp::scheduler
