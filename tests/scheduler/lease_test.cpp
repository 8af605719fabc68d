// SPDX-License-Identifier: Apache-2.0
#include "mesh.hpp"

namespace vcp::scheduler {
namespace {

const Duration kTtl = Settings{}.lease_ttl;

TEST(Lease, IsGivenToANodeThatWaits) {
  Mesh mesh;
  mesh.add_node("a");
  const PollId poll = mesh.wait_for_lease("a");
  EXPECT_FALSE(mesh.answered(poll));
  const TaskPtr task = mesh.submit();
  const auto offers = mesh.take(poll);
  ASSERT_EQ(offers.size(), 1U);
  EXPECT_EQ(offers[0].task->id, task->id);
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::running);
}

TEST(Lease, PollEndsEmptyWhenItsTimeIsUp) {
  Mesh mesh;
  mesh.add_node("a");
  const PollId poll = mesh.wait_for_lease("a", 1, Duration(5'000));
  mesh.pass(Duration(4'999));
  EXPECT_FALSE(mesh.answered(poll));
  mesh.pass(Duration(1));
  EXPECT_TRUE(mesh.answered(poll));
  EXPECT_TRUE(mesh.take(poll).empty());
}

TEST(Lease, EpochsRiseAcrossTasks) {
  Mesh mesh;
  mesh.add_node("a", 2);
  mesh.submit();
  mesh.submit();
  const auto offers = mesh.lease("a", 2);
  ASSERT_EQ(offers.size(), 2U);
  EXPECT_LT(offers[0].lease.epoch, offers[1].lease.epoch);
}

TEST(Lease, EpochsGoOnAfterARestart) {
  Mesh mesh;
  mesh.scheduler().restore_epoch(Epoch{41});
  mesh.add_node("a");
  mesh.submit();
  EXPECT_EQ(mesh.lease("a").at(0).lease.epoch, Epoch{42});
}

TEST(Lease, ResultEndsTheTask) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  const auto reported = mesh.report(offer, RunStatus::ok, "answer");
  ASSERT_TRUE(reported.has_value());
  EXPECT_EQ((*reported)->status, TaskStatus::completed);
  EXPECT_EQ(mesh.task(task)->result()->output.bytes, "answer");
  EXPECT_EQ(mesh.node("a")->leases, 0U);
}

TEST(Lease, ResultWithStaleEpochIsRefused) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.submit();
  const Offer first = mesh.lease("a").at(0);
  mesh.pass(kTtl);
  mesh.pass(Settings{}.max_retry_backoff);
  EXPECT_TRUE(mesh.beat("a"));
  const Offer second = mesh.lease("a").at(0);
  ASSERT_GT(second.lease.epoch, first.lease.epoch);
  const auto late = mesh.report(first, RunStatus::ok);
  ASSERT_FALSE(late.has_value());
  EXPECT_EQ(late.error().code, Code::conflict);
  EXPECT_TRUE(mesh.report(second, RunStatus::ok).has_value());
}

TEST(Lease, TimeOfATaskBeginsWhenItIsPrepared) {
  Mesh mesh;
  mesh.add_node("a");
  TaskSpec spec;
  spec.requirements.max_execution_time_sec = 1;
  const TaskPtr task = mesh.submit(std::move(spec));
  const Offer offer = mesh.lease("a").at(0);
  const auto beat = [&](bool preparing) {
    mesh.pass(kTtl / 2);
    const LeaseRef named{.task = task->id, .epoch = offer.lease.epoch, .preparing = preparing};
    return mesh.beat("a", {}, {named})->cancelled.empty();
  };
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(beat(true)) << i;
  EXPECT_TRUE(beat(false));
  EXPECT_TRUE(beat(false));
  EXPECT_FALSE(beat(false));
}

TEST(Lease, IsBeingPreparedUntilItsNodeSaysOtherwise) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  const auto prepared_after_beat = [&](bool preparing) {
    const LeaseRef named{.task = task->id, .epoch = offer.lease.epoch, .preparing = preparing};
    EXPECT_TRUE(mesh.beat("a", {}, {named}).has_value());
    return mesh.scheduler().wait_status(mesh.now(), task->id).preparing;
  };
  EXPECT_EQ(prepared_after_beat(true), std::vector{offer.lease.epoch});
  EXPECT_TRUE(prepared_after_beat(false).empty());
}

TEST(Lease, CannotBePreparedForEver) {
  Settings settings;
  settings.max_preparation = 2 * kTtl;
  Mesh mesh(settings);
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  int renewed = 0;
  for (bool held = true; held && renewed < 100; ++renewed) {
    mesh.pass(kTtl / 2);
    const LeaseRef named{.task = task->id, .epoch = offer.lease.epoch, .preparing = true};
    held = mesh.beat("a", {}, {named})->cancelled.empty();
  }
  EXPECT_LT(renewed, 20);
}

TEST(Lease, ResultOfAnotherNodeIsRefused) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.add_node("b");
  mesh.submit();
  Offer offer = mesh.lease("a").at(0);
  offer.lease.node.value = "b";
  EXPECT_EQ(mesh.report(offer, RunStatus::ok).error().code, Code::conflict);
}

TEST(Lease, SameReportOfAFailureAgainIsAnswered) {
  Mesh mesh;
  mesh.add_node("a");
  mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  ASSERT_TRUE(mesh.report(offer, RunStatus::timeout).has_value());
  EXPECT_TRUE(mesh.report(offer, RunStatus::timeout).has_value());
  EXPECT_FALSE(mesh.report(offer, RunStatus::ok).has_value());
}

TEST(Lease, SameResultAgainIsAnsweredAndAnotherRefused) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  ASSERT_TRUE(mesh.report(offer, RunStatus::ok, "answer").has_value());
  Report again;
  again.task = task->id;
  again.node = offer.lease.node;
  again.epoch = offer.lease.epoch;
  again.result.output_sha256 = sha256("answer");
  EXPECT_TRUE(handle_late_report(mesh.task(task), again).has_value());
  again.result.output_sha256 = sha256("another");
  EXPECT_EQ(handle_late_report(mesh.task(task), again).error().code, Code::conflict);
}

TEST(Lease, IsPlacedAgainAfterItsDeadlineNotBefore) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  ASSERT_EQ(mesh.lease("a").size(), 1U);
  mesh.pass(kTtl - Duration(1));
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::running);
  mesh.pass(Duration(1));
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::pending);
  EXPECT_EQ(mesh.task(task)->failures.at(0).outcome, RunStatus::node_lost);
}

TEST(Lease, HeartbeatRenewsIt) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  mesh.pass(kTtl / 2);
  const auto reply = mesh.beat("a", {}, {{task->id, offer.lease.epoch}});
  EXPECT_TRUE(reply->cancelled.empty());
  mesh.pass(kTtl - Duration(1));
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::running);
  mesh.pass(Duration(1));
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::pending);
}

TEST(Lease, RenewalStopsATermAfterTheTimeLimit) {
  Mesh mesh;
  mesh.add_node("a");
  TaskSpec spec;
  spec.requirements.max_execution_time_sec = 60;
  const TaskPtr task = mesh.submit(std::move(spec));
  const Offer offer = mesh.lease("a").at(0);
  for (int i = 0; i < 9; ++i) {
    EXPECT_EQ(mesh.task(task)->status, TaskStatus::running) << i;
    mesh.pass(Duration(10'000));
    EXPECT_TRUE(mesh.beat("a", {}, {{task->id, offer.lease.epoch}}));
  }
  EXPECT_EQ(mesh.task(task)->failures.at(0).outcome, RunStatus::timeout);
}

TEST(Lease, HeartbeatTellsOfLeasesThatAreGone) {
  Mesh mesh;
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  const Offer offer = mesh.lease("a").at(0);
  ASSERT_TRUE(mesh.scheduler().cancel(mesh.now(), task->id).has_value());
  mesh.turn();
  const auto reply = mesh.beat("a", {}, {{task->id, offer.lease.epoch}});
  ASSERT_EQ(reply->cancelled.size(), 1U);
  EXPECT_EQ(reply->cancelled[0].epoch, offer.lease.epoch);
}

TEST(Lease, RegisteringAnewGivesBackWhatTheNodeHeldAndCountsNoRetry) {
  Mesh mesh;
  const NodePtr node = mesh.add_node("a");
  TaskSpec spec;
  spec.max_retries = 0;
  const TaskPtr task = mesh.submit(std::move(spec));
  const Offer offer = mesh.lease("a").at(0);
  ASSERT_TRUE(mesh.scheduler().register_node(mesh.now(), node->registration, true).has_value());
  mesh.turn();
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::pending);
  EXPECT_EQ(mesh.report(offer, RunStatus::ok).error().code, Code::conflict);
}

TEST(Lease, HandingBackCountsNoRetry) {
  Mesh mesh;
  mesh.add_node("a");
  TaskSpec spec;
  spec.max_retries = 0;
  const TaskPtr task = mesh.submit(std::move(spec));
  ASSERT_TRUE(mesh.report(mesh.lease("a").at(0), RunStatus::handed_back).has_value());
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::pending);
  EXPECT_TRUE(mesh.task(task)->failures.empty());
  mesh.pass(Settings{}.prefer_other_node + Settings{}.retry_backoff);
  EXPECT_EQ(mesh.lease("a").size(), 1U);
}

TEST(Lease, HandedBackForEverIsGivenUp) {
  Settings settings;
  settings.max_placements = 3;
  Mesh mesh(settings);
  mesh.add_node("a");
  const TaskPtr task = mesh.submit();
  for (int placed = 0; placed < 3; mesh.pass(Duration(1'000))) {
    const auto offers = mesh.lease("a");  // none while the task backs off and the node rests
    if (offers.empty()) continue;
    ASSERT_TRUE(mesh.report(offers.at(0), RunStatus::handed_back).has_value());
    ++placed;
  }
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::failed);
}

TEST(Lease, OutlivesARestartByOneTerm) {
  Mesh before;
  const NodePtr node = before.add_node("a");
  const TaskPtr task = before.submit();
  const Offer offer = before.lease("a").at(0);

  Mesh after;
  after.scheduler().restore(std::make_shared<Node>(*before.node("a")));
  after.scheduler().restore(std::make_shared<Task>(*before.task(task)));
  after.scheduler().restore_epoch(offer.lease.epoch);
  after.scheduler().start(after.now());
  after.turn();
  after.pass(kTtl - Duration(1));
  EXPECT_TRUE(after.report(offer, RunStatus::ok).has_value());
}

TEST(Lease, RunsOutATermAfterARestart) {
  Mesh before;
  before.add_node("a");
  const TaskPtr task = before.submit();
  before.lease("a");
  const auto stored = std::make_shared<Node>(*before.node("a"));
  stored->leases = 0;
  stored->reserved_mb = 0;

  Mesh after;
  after.scheduler().restore(stored);
  after.scheduler().restore(std::make_shared<Task>(*before.task(task)));
  after.scheduler().start(after.now());
  EXPECT_EQ(after.node("a")->leases, 1U);
  after.pass(kTtl);
  EXPECT_EQ(after.task(task)->status, TaskStatus::pending);
  EXPECT_EQ(after.node("a")->leases, 0U);
}

TEST(Lease, NodeMayFetchOnlyWhatItsLeasesNeed) {
  Mesh mesh;
  mesh.add_node("a");
  TaskSpec spec;
  spec.module = sha256("module");
  mesh.submit(std::move(spec));
  EXPECT_FALSE(mesh.scheduler().needs_content(NodeId{"a"}, sha256("module")));
  const Offer offer = mesh.lease("a").at(0);
  EXPECT_TRUE(mesh.scheduler().needs_content(NodeId{"a"}, sha256("module")));
  EXPECT_FALSE(mesh.scheduler().needs_content(NodeId{"a"}, sha256("another")));
  ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
  EXPECT_FALSE(mesh.scheduler().needs_content(NodeId{"a"}, sha256("module")));
}

}  // namespace
}  // namespace vcp::scheduler
