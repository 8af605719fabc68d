// SPDX-License-Identifier: Apache-2.0
// Tests how a task with checkpoints goes from stretch to stretch, and from node to node.
#include <chrono>
#include <string>
#include <vector>

#include "long_mesh.hpp"
#include "stretches/logs.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/text/state_flaws.hpp"

namespace vcp::scheduler {
namespace {

std::uint64_t intervals_in(const Offer& offer) {
  const StretchToRun stretch = leased_stretch(*offer.task);
  const std::uint64_t interval = offer.task->spec->checkpoint_interval();
  return (stretch.until_gas / interval) - (offer.task->stretches->verified.gas() / interval);
}

/// Lets time pass while all nodes keep their leases.
void work_for(LongMesh& mesh, Duration time) {
  for (const Time end = mesh.now() + time; mesh.now() < end; mesh.pass(std::chrono::seconds(10))) {
    for (const auto& [id, conduct] : mesh.conducts) {
      std::vector<LeaseRef> held;
      for (const Lease& lease : mesh.current()->leases)
        held.push_back({mesh.current()->id, lease.epoch});
      EXPECT_TRUE(mesh.beat(id, {}, held).has_value());
    }
  }
}

TaskSpec sized_spec(const Verification& verification = {}) {
  TaskSpec spec = LongMesh::spec_of(verification);
  spec.checkpoint_gas.reset();
  spec.checkpoints = true;
  return spec;
}

TEST(Stretches, MakeOneTaskWithABoundedRecord) {
  LongMesh mesh(4'000);
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of());
  mesh.after_step = [&] { EXPECT_LE(mesh.references.size(), 1U); };
  mesh.expect_true_result();
  EXPECT_EQ(mesh.verified().stretches, 501U);
  EXPECT_EQ(mesh.leases_of.size(), 1U);
  EXPECT_EQ(mesh.current()->node_results.size(), 1U);
  EXPECT_EQ(mesh.current()->history, nullptr);
  EXPECT_EQ(mesh.node("a")->completed + mesh.node("b")->completed, 1U);
}

TEST(Stretches, KeepAVoucherOnProbationWhenTheyHaveTooMany) {
  LongMesh mesh((kMaxVouchers + 2) * LongMesh::kStretch);
  mesh.join("0", {.lies_from = 1});
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck}));
  mesh.round();
  ASSERT_TRUE(mesh.scheduler().cancel(mesh.now(), mesh.current()->id).has_value());
  mesh.begin(LongMesh::spec_of());
  for (std::size_t i = 0; i <= kMaxVouchers; ++i) {
    mesh.play_until([&] { return mesh.verified().stretches > i; });
    mesh.leave(std::to_string(i));
    mesh.join(std::to_string(i + 1));
  }
  const std::vector<model::Voucher> vouchers = mesh.verified().vouchers;
  ASSERT_EQ(vouchers.size(), kMaxVouchers);
  EXPECT_EQ(vouchers.front().node.value, "0");
  EXPECT_TRUE(vouchers.front().on_probation);
  EXPECT_EQ(vouchers.back().node.value, std::to_string(kMaxVouchers));
}

TEST(Stretches, DoNotTrustLiarsWhoseConvictionsHaveLeftTheRecord) {
  constexpr std::size_t kLiars = 34;
  LongMesh mesh(2 * kLiars * LongMesh::kStretch);
  mesh.join("honest");
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  for (std::size_t i = 0; i < kLiars; ++i) {
    mesh.join(std::to_string(i), {.lies_from = 1});
    mesh.play_until([&] { return mesh.caught().size() > i; });
    mesh.conducts.erase(std::to_string(i));
  }
  ASSERT_EQ(mesh.verified().checks.disputes, kLiars);
  const TaskPtr task = mesh.current();
  EXPECT_EQ(std::ranges::count(task->node_results, Judgement::disputed, &NodeResult::judgement),
            32);
  mesh.leave("honest");
  mesh.conducts["0"] = mesh.conducts["1"] = {.lies_from = 1};
  mesh.play_until([&] { return mesh.caught().size() > kLiars; });
  EXPECT_GT(mesh.caught().size(), kLiars);
  mesh.join("one");
  mesh.join("two");
  mesh.expect_true_result();
}

TEST(Stretches, HaveTheGasThatTheTaskFixes) {
  for (const std::uint64_t gas : {1'000ULL, 1'000'000'000'007ULL}) {
    LongMesh mesh(100);
    mesh.join("a");
    TaskSpec spec = LongMesh::spec_of();
    spec.checkpoint_gas = gas;
    mesh.begin(spec);
    const std::uint64_t until = leased_stretch(*mesh.current()).until_gas;
    EXPECT_EQ(until % spec.checkpoint_interval(), 0U);
    EXPECT_LE(gas - until, 3U);
    mesh.expect_true_result();
  }
}

TEST(Stretches, AreSizedForTenMinutesWhateverTimeOneReplicaClaims) {
  for (const std::uint64_t claimed_ms : {0ULL, 10'000ULL, 1ULL << 40}) {
    LongMesh mesh(10'000);
    mesh.join("honest", {.interval_ms = 10'000});
    mesh.join("other", {.interval_ms = claimed_ms});
    mesh.begin(sized_spec(kLongQuorum));
    std::uint64_t intervals = 0;
    for (int stretch = 0; stretch < 5; ++stretch) {
      const std::vector<Offer> offers = mesh.offers();
      ASSERT_EQ(offers.size(), 2U);
      intervals = intervals_in(offers[0]);
      work_for(mesh, std::chrono::seconds(10 * intervals));
      for (const Offer& offer : offers) mesh.answer(offer);
    }
    EXPECT_GE(intervals, 59U);
    EXPECT_LE(intervals, 60U);
  }
}

TEST(Stretches, EndAtTheTimeLimitOfTheWholeTask) {
  LongMesh mesh(10'000);
  mesh.join("a", {.interval_ms = 10'000});
  TaskSpec spec = LongMesh::spec_of();
  spec.requirements.max_execution_time_sec = 160;
  mesh.begin(spec);
  for (const std::uint32_t left : {160U, 80U}) {
    const Offer offer = mesh.offers().at(0);
    EXPECT_EQ(leased_stretch(*offer.task).time_limit_sec, left);
    work_for(mesh, std::chrono::seconds(80));
    mesh.answer(offer);
  }
  EXPECT_EQ(mesh.current()->reason, RunStatus::timeout);
  EXPECT_TRUE(mesh.current()->last_run()->log.ends_with("15\n16\n"));
  EXPECT_TRUE(mesh.references.empty());
}

TEST(Stretches, GetMoreTimeAfterATimeoutAndExpireLongBeforeTheTask) {
  LongMesh mesh(100);
  mesh.join("a");
  mesh.begin(LongMesh::spec_of());
  EXPECT_EQ(leased_stretch(*mesh.offers().at(0).task).time_limit_sec, 900U);
  work_for(mesh, std::chrono::minutes(16));
  EXPECT_EQ(mesh.current()->failures.at(0).outcome, RunStatus::timeout);
  EXPECT_EQ(leased_stretch(*mesh.current()).time_limit_sec, 1'800U);
}

TEST(Stretches, CountLossesAndPlacementsFromTheLastVerifiedState) {
  LongMesh mesh(150 * LongMesh::kStretch);
  mesh.begin(LongMesh::spec_of());
  for (int i = 0; i < 150; ++i) {
    const std::string id = "n" + std::to_string(i);
    mesh.join(id);
    mesh.round();
    ASSERT_EQ(mesh.offers().size(), 1U);
    mesh.pass(std::chrono::seconds(31));
    ASSERT_EQ(mesh.current()->failures.size(), 1U);
    mesh.leave(id);
    mesh.pass(std::chrono::seconds(1));
  }
  mesh.join("last");
  mesh.expect_true_result();
}

TEST(Stretches, WaitEquallyLongForAFitNodeIfTheClockIsSet) {
  for (const int hours : {-48, 48}) {
    Settings settings;
    settings.fit_node_wait = std::chrono::hours(1);
    LongMesh mesh(100, settings);
    mesh.join("a");
    mesh.begin(LongMesh::spec_of());
    mesh.round();
    mesh.conducts["a"].alters = [](Report& report) { report.outcome = RunStatus::node_error; };
    mesh.round();
    mesh.set_clock(std::chrono::hours(hours));
    for (int i = 0; i < 60; ++i, mesh.pass(std::chrono::seconds(20))) mesh.round();
    EXPECT_NE(mesh.current()->status, TaskStatus::failed);
    for (int i = 0; i < 600; ++i, mesh.pass(std::chrono::seconds(20))) mesh.round();
    EXPECT_EQ(mesh.current()->status, TaskStatus::failed);
  }
}

TEST(Stretches, EndIfTheyMakeNoProgress) {
  for (const RunStatus outcome : {RunStatus::handed_back, RunStatus::node_error}) {
    Settings settings;
    settings.fit_node_wait = std::chrono::hours(1);
    LongMesh mesh(100, settings);
    mesh.join("a");
    mesh.begin(LongMesh::spec_of());
    mesh.round();
    mesh.conducts["a"].alters = [outcome](Report& report) { report.outcome = outcome; };
    mesh.after_step = [&] { mesh.pass(std::chrono::seconds(14)); };
    for (int i = 0; i < 300; ++i, mesh.pass(std::chrono::minutes(1))) mesh.round();
    EXPECT_EQ(mesh.current()->status, TaskStatus::failed);
    EXPECT_TRUE(mesh.references.empty());
  }
}

TEST(Stretches, WaitForRoomInTheQuotaWithoutBlame) {
  LongMesh mesh(20);
  mesh.join("a", {.alters = [](Report& report) {
              report.outcome = RunStatus::handed_back;
              report.over_quota = true;
            }});
  mesh.begin(LongMesh::spec_of());
  mesh.play_until([&] { return mesh.leases_of["a"] == 6; });
  EXPECT_EQ(mesh.current()->not_before - mesh.now(), std::chrono::seconds(32));
  EXPECT_TRUE(mesh.current()->failures.empty());
  mesh.conducts["a"] = {};
  mesh.expect_true_result();
}

TEST(Stretches, KeepTheirReplicasWhileTheQuotaIsFull) {
  LongMesh mesh(20);
  const Conduct refused{.alters = [](Report& report) {
    report.outcome = RunStatus::handed_back;
    report.over_quota = true;
  }};
  for (const char* const id : {"a", "b"}) mesh.join(id, refused);
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  const std::vector<Offer> first = mesh.offers();
  ASSERT_EQ(first.size(), 2U);
  for (const char* const id : {"liar-1", "liar-2"}) mesh.join(id, {.lies_from = 1});
  for (const Offer& offer : first) mesh.answer(offer);
  mesh.play_until([&] { return mesh.leases_of["a"] == 4; });
  mesh.conducts["a"] = mesh.conducts["b"] = {};
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of["liar-1"] + mesh.leases_of["liar-2"], 0);
}

TEST(Stretches, RefuseClaimsThatNoRunCanMake) {
  const std::vector<std::function<void(StretchClaim&, RunStatus&)>> changes{
      [](StretchClaim& claim, RunStatus&) { claim.checkpoints.clear(); },
      [](StretchClaim& claim, RunStatus&) { claim.state = {}; },
      [](StretchClaim& claim, RunStatus&) {
        claim.checkpoints[1].gas = claim.checkpoints[0].gas + 1;
      },
      [](StretchClaim& claim, RunStatus&) { claim.checkpoints.back().gas = UINT64_MAX; },
      [](StretchClaim& claim, RunStatus&) { claim.checkpoints.push_back({.gas = 1ULL << 60}); },
      [](StretchClaim&, RunStatus& outcome) { outcome = RunStatus::ok; }};
  for (const auto& change : changes) {
    LongMesh mesh(100);
    mesh.join("a", {.alters = [&](Report& report) {
                StretchClaim claim = *report.result.claim;
                change(claim, report.outcome);
                report.result.claim = claim;
              }});
    mesh.begin(LongMesh::spec_of());
    mesh.round();
    EXPECT_EQ(mesh.current()->failures.at(0).outcome, RunStatus::node_error);
    EXPECT_TRUE(mesh.stored.empty());
  }
}

TEST(Stretches, GoOnlyToNodesWithTheSameRules) {
  LongMesh mesh(20);
  Registration future = LongMesh::registration_of("future");
  future.engine = "engine/rules-2";
  mesh.add_node(future);
  mesh.begin(LongMesh::spec_of());
  EXPECT_TRUE(mesh.lease("future").empty());
  EXPECT_EQ(mesh.wait_status(mesh.current()).nodes_with(Obstacle::unsuitable), 1U);
}

TEST(Stretches, LetOnlyTheirNodeDownloadTheStateAndReleaseItWhenCancelled) {
  LongMesh mesh(100);
  mesh.join("a");
  mesh.begin(LongMesh::spec_of());
  mesh.round();
  const Digest state = *mesh.verified().state.value().file.content;
  EXPECT_FALSE(mesh.scheduler().needs_content(NodeId{"a"}, state));
  ASSERT_EQ(mesh.offers().size(), 1U);
  EXPECT_TRUE(mesh.scheduler().needs_content(NodeId{"a"}, state));
  ASSERT_TRUE(mesh.scheduler().cancel(mesh.now(), mesh.current()->id).has_value());
  mesh.turn();
  EXPECT_TRUE(mesh.references.empty());
  EXPECT_TRUE(mesh.current()->aborted_run->log.ends_with("7\n8\n"));
}

TEST(Stretches, PassTheirChecksOnToATaskThatReusesThem) {
  LongMesh mesh(20);
  mesh.join("a");
  mesh.begin(LongMesh::spec_of());
  const TaskPtr first = mesh.play();
  const auto second = mesh.scheduler().submit_reused(mesh.now(), LongMesh::spec_of(), *first, {});
  mesh.turn();
  EXPECT_EQ(second.value()->stretches->verified.checks, first->stretches->verified.checks);
  EXPECT_TRUE(mesh.references.empty());
}

TEST(Stretches, YieldToATaskWithAHigherPriority) {
  LongMesh mesh(100);
  mesh.join("a");
  mesh.begin(LongMesh::spec_of(kLongQuorum));
  mesh.join("b");
  mesh.round();
  TaskSpec urgent;
  urgent.priority = 9;
  const TaskPtr other = mesh.submit(urgent);
  const Offer offer = mesh.lease("a").at(0);
  EXPECT_EQ(offer.task->id, other->id);
  ASSERT_TRUE(mesh.report(offer, RunStatus::ok).has_value());
  mesh.expect_true_result();
}

TEST(Stretches, AreNeverCopied) {
  EXPECT_FALSE(replication_of(LongMesh::spec_of()).allows_copies());
}

TEST(Seats, KeepTheReplicasOfATaskUntilOneIsLost) {
  LongMesh mesh(400);
  for (int i = 0; i < 12; ++i) mesh.join("n" + std::to_string(i));
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.play_until([&] { return mesh.stored.size() >= 200; });
  ASSERT_EQ(mesh.leases_of.size(), 2U);
  const std::string stays = mesh.leases_of.rbegin()->first;
  mesh.leave(std::string(mesh.leases_of.begin()->first));
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of.size(), 3U);
  EXPECT_EQ(mesh.leases_of[stays], 51);
  EXPECT_EQ(mesh.verified().checks.fewest_votes, 2U);
  EXPECT_EQ(mesh.verified().vouchers.size(), 3U);
}

TEST(Seats, WaitForABusyNodeButNotForOneThatStaysAway) {
  LongMesh mesh(100);
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of(kLongQuorum));
  mesh.round();
  mesh.join("eager");
  TaskSpec urgent;
  urgent.priority = 9;
  urgent.requirements.max_execution_time_sec = 3'600;
  mesh.submit(urgent);
  const Offer other = mesh.lease("a").at(0);
  mesh.answer(mesh.lease("b").at(0));
  for (int i = 0; i < 180; ++i) {
    ASSERT_TRUE(mesh.beat("a", {}, {{other.task->id, other.lease.epoch}}).has_value());
    ASSERT_TRUE(mesh.beat("eager").has_value());
    ASSERT_TRUE(mesh.lease("eager").empty());
    mesh.pass(std::chrono::seconds(10));
  }
  EXPECT_EQ(mesh.wait_status(mesh.current()).drawn, NodeId{"a"});
  const PoolOffer pool{.node = LongMesh::registration_of("new")};
  const Demand demand = mesh.scheduler().survey_demand(pool)().value();
  for (const DemandPart& part : demand) {
    EXPECT_FALSE(part.waiting > 0 && part.fits_pool);
  }
  ASSERT_TRUE(mesh.report(other, RunStatus::ok).has_value());
  mesh.pass(std::chrono::seconds(10));
  EXPECT_EQ(mesh.lease("eager").size(), 1U);
}

TEST(Seats, AreNotInheritedWithAName) {
  LongMesh mesh(100);
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of(kLongQuorum));
  mesh.round();
  mesh.leave("a");
  mesh.join("a");
  mesh.pass(std::chrono::seconds(1));
  EXPECT_TRUE(mesh.lease("a").empty());
  EXPECT_EQ(mesh.wait_status(mesh.current()).drawn, NodeId{"b"});
}

TEST(Seats, OutlastAClockThatIsSetBack) {
  LongMesh mesh(200);
  for (int i = 0; i < 12; ++i) mesh.join("n" + std::to_string(i));
  mesh.set_clock(-std::chrono::minutes(600));
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of.size(), 2U);
}

TEST(Stretches, BlameNoNodeForAStateThatCannotBeResumed) {
  LongMesh mesh(100);
  mesh.join("forger");
  mesh.begin(LongMesh::spec_of());
  mesh.round();
  mesh.leave("forger");
  mesh.join("honest", {.alters = [](Report& report) {
              report.outcome = RunStatus::node_error;
              report.detail = std::string(kStateNotLoadedDetail) +
                              refuse_state(StateFlaw::malformed_host).error().message;
            }});
  EXPECT_EQ(mesh.play()->reason, RunStatus::node_error);
  EXPECT_EQ(mesh.node("honest")->failed, 0U);
  EXPECT_EQ(mesh.node("honest")->consecutive_errors, 0U);
}

TEST(HandOver, IsConfirmedByTheBeginningOfAClaimWhoseRestStands) {
  LongMesh mesh(20);
  mesh.join("drained", {.pauses_after = 3});
  mesh.join("stays");
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  const std::vector<Offer> offers = mesh.offers();
  ASSERT_TRUE(mesh.scheduler().set_draining(mesh.now(), NodeId{"drained"}, true).has_value());
  mesh.answer(offers.at(0));
  EXPECT_TRUE(mesh.stored.empty());
  mesh.answer(offers.at(1));
  EXPECT_EQ(mesh.stored.size(), 3U);
  mesh.join("next");
  const Offer rest = mesh.offers().at(0);
  EXPECT_EQ(intervals_in(rest), 5U);
  mesh.answer(rest);
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of["stays"], 3);
  EXPECT_EQ(mesh.rerun, 0U);
  EXPECT_EQ(mesh.current()->history->leases.at(0).outcome, RunStatus::paused);
}

TEST(HandOver, WorksWhereverEachReplicaPauses) {
  for (const std::uint64_t first : {1U, 3U, 8U}) {
    for (const std::uint64_t second : {2U, 3U, 7U}) {
      LongMesh mesh(30);
      mesh.join("a", {.pauses_after = first});
      mesh.join("b", {.pauses_after = second});
      mesh.join("c");
      mesh.begin(LongMesh::spec_of({.mode = VerificationMode::quorum, .agree = 3}));
      mesh.expect_true_result();
      EXPECT_TRUE(mesh.caught().empty());
    }
  }
}

TEST(HandOver, CarriesALimitOfThirtyDaysThroughJobsOfThirtyMinutes) {
  LongMesh mesh(200);
  mesh.begin(LongMesh::spec_of());
  for (int job = 0; job < 40 && !is_final(mesh.current()->status); ++job) {
    const std::string id = "job" + std::to_string(job);
    Registration node = LongMesh::registration_of(id);
    node.life_sec = 1'800;
    node.ephemeral = true;
    mesh.add_node(node);
    mesh.conducts[id] = {.pauses_after = 5};
    mesh.round();
    mesh.round();
    mesh.pass(std::chrono::seconds(1'790));
    static_cast<void>(mesh.offers());  // The job ends before this lease has a checkpoint.
    mesh.leave(id);
  }
  mesh.expect_true_result();
  EXPECT_GT(mesh.leases_of.size(), kMaxExcusedLosses);
}

TEST(StretchLogs, KeepTheStartAndTheEndOfTheWholeTask) {
  std::string whole;
  KeptLog kept;
  for (const std::size_t size : {10U, 100'000U, 5U, 70'000U, 40'000U}) {
    std::string text;
    while (text.size() < size) text += std::to_string(whole.size() + text.size()) + ' ';
    whole += text;
    kept = joined(kept, as_text({.text = text}));
    const KeptLog expected = as_text({.text = whole});
    EXPECT_EQ(with_cut_shown(kept), with_cut_shown(expected));
  }
  const KeptLog cut{.text = "abcxyz", .cut_at = 3, .omitted = 4};
  EXPECT_EQ(with_cut_shown(after({.text = "a"}, cut)), "bc\n[... 4 bytes omitted ...]\nxyz");
  EXPECT_EQ(with_cut_shown(after({.text = "abcd"}, cut)), "[... 3 bytes omitted ...]\nxyz");
  EXPECT_EQ(with_cut_shown(after({.text = "abcdefgx"}, cut)), "yz");
}

}  // namespace
}  // namespace vcp::scheduler
