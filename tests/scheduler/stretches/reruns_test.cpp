// SPDX-License-Identifier: Apache-2.0
// Tests how the stretches of a task with checkpoints are verified, against nodes that lie.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "long_mesh.hpp"
#include "verification/rules/trust.hpp"

namespace vcp::scheduler {
namespace {

using Names = std::vector<std::string>;

/// Starts a task on a liar and an honest node, and then lets a further honest node join.
void begin_with_liar(LongMesh& mesh, Conduct liar,
                     const Verification& verification = kLongRefereed) {
  mesh.join("a-liar", std::move(liar));
  mesh.join("honest");
  mesh.begin(LongMesh::spec_of(verification));
  const std::vector<Offer> offers = mesh.offers();
  mesh.join("spare");
  for (const Offer& offer : offers) mesh.answer(offer);
}

/// Returns the conduct of a node that changes its claims with at least three checkpoints.
Conduct forging(const std::function<void(Report&, std::vector<Checkpoint>&)>& change) {
  return {.alters = [change](Report& report) {
    StretchClaim claim = *report.result.claim;
    if (claim.checkpoints.size() < 3) return;
    change(report, claim.checkpoints);
    report.result.claim = claim;
  }};
}

Settings always_auditing() {
  Settings settings;
  settings.audit_budget = 4;
  return settings;
}

TEST(Dispute, CostsTheRefereeOneIntervalWhereverTheLieIs) {
  for (std::uint64_t lie = 1; lie <= 21; ++lie) {
    SCOPED_TRACE(lie);
    LongMesh mesh(20);
    begin_with_liar(mesh, {.lies_from = lie});
    mesh.expect_true_result();
    EXPECT_EQ(mesh.rerun, 1U);
    EXPECT_EQ(mesh.caught(), Names{"a-liar"});
    EXPECT_TRUE(mesh.node("a-liar")->is_on_probation());
    const CheckRecord checks = mesh.verified().checks;
    EXPECT_EQ(checks.rerun, (std::vector<IntervalRange>{{lie, lie}}));
    EXPECT_EQ(checks.fewest_votes, 2U);
    EXPECT_EQ(checks.disputes, 1U);
    EXPECT_FALSE(mesh.current()->checks.is_confirmed_by_rerun());
    EXPECT_EQ(mesh.leases_of["spare"] > 0, lie < 21);
  }
}

TEST(Dispute, CostsOneIntervalWhateverTheLieIs) {
  using List = std::vector<Checkpoint>;
  const auto ends_with = [](RunStatus outcome, std::size_t kept) {
    return forging([=](Report& report, List& list) {
      report.outcome = outcome;
      list.resize(kept);
    });
  };
  const std::vector<Conduct> lies{
      ends_with(RunStatus::ok, 0),
      ends_with(RunStatus::ok, 2),
      ends_with(RunStatus::trap, 2),
      ends_with(RunStatus::stack_overflow, 1),
      ends_with(RunStatus::out_of_gas, 0),
      forging([](Report&, List& list) { list.erase(list.begin() + 1); }),
      forging([](Report&, List& list) { list.erase(list.begin(), list.end() - 1); }),
      forging([](Report&, List& list) { ++list[2].gas; }),
      forging([](Report& report, List&) { ++report.result.gas_used; }),
      forging([](Report& report, List&) { report.result.exit_code = 1; }),
      forging([](Report& report, List& list) {
        if (report.outcome == RunStatus::ok) list.push_back({.gas = report.result.gas_used});
      })};
  for (std::size_t i = 0; i < lies.size(); ++i) {
    SCOPED_TRACE(i);
    LongMesh mesh(20);
    begin_with_liar(mesh, lies[i]);
    mesh.expect_true_result();
    EXPECT_EQ(mesh.rerun, 1U);
    EXPECT_EQ(mesh.caught(), Names{"a-liar"});
  }
}

TEST(Dispute, DoesNotProveTheLaterIntervalsOfTheOtherNode) {
  LongMesh mesh(20);
  mesh.join("early", {.lies_from = 3});
  mesh.join("late", {.lies_from = 6});
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.round();
  mesh.join("one");
  mesh.join("two");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.caught(), (Names{"early", "late"}));
  EXPECT_EQ(mesh.rerun, 2U);
}

TEST(Dispute, WaitsForTheWholeQuorumBeforeItTrustsWhatLiarsAgreeOn) {
  LongMesh mesh(20);
  mesh.join("a", {.lies_from = 2});
  Conduct second = forging([](Report&, std::vector<Checkpoint>& list) { ++list[2].gas; });
  second.lies_from = 2;
  mesh.join("b", second);
  mesh.join("honest");
  Verification three = kLongRefereed;
  three.agree = 3;
  mesh.begin(LongMesh::spec_of(three));
  mesh.round();
  mesh.join("one");
  mesh.join("two");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.caught(), (Names{"a", "b"}));
  EXPECT_EQ(mesh.rerun, 1U);
}

TEST(Dispute, GetsTheAgreedStateFromTheOtherNodeIfOneRefuses) {
  for (const RunStatus refusal : {RunStatus::handed_back, RunStatus::node_error, RunStatus::ok}) {
    LongMesh mesh(20);
    begin_with_liar(mesh, {.lies_from = 6});
    mesh.conducts["a-liar"].alters = [refusal](Report& report) { report.outcome = refusal; };
    mesh.expect_true_result();
    EXPECT_EQ(mesh.leases_of["a-liar"], 2);
    EXPECT_EQ(mesh.rerun, 1U);
  }
}

TEST(Dispute, DoesNotBlameANodeThatStopsWhileItComputesTheAgreedState) {
  LongMesh mesh(20);
  begin_with_liar(mesh, {.lies_from = 6});
  mesh.conducts["a-liar"].pauses_after = mesh.conducts["honest"].pauses_after = 2;
  mesh.expect_true_result();
  EXPECT_EQ(mesh.node("honest")->failed, 0U);
}

TEST(Dispute, RunsFromTheVerifiedStateIfNobodySuppliesTheAgreedOne) {
  LongMesh mesh(20);
  begin_with_liar(mesh, {.lies_from = 6});
  mesh.leave("honest");
  mesh.conducts.erase("a-liar");  // It stays registered, and never asks for work again.
  mesh.join("further");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.rerun, 6U);
  EXPECT_EQ(mesh.caught(), Names{"a-liar"});
}

TEST(Dispute, LetsTheRefereeReplaceTheLiarIfNoNodeCan) {
  LongMesh mesh(20);
  mesh.join("liar", {.lies_from = 4});
  mesh.join("honest");
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.expect_true_result();
  EXPECT_EQ(mesh.verified().checks.rerun, (std::vector<IntervalRange>{{4, 21}}));
}

TEST(Dispute, FailsTheTaskIfTheRefereeCannotRun) {
  LongMesh mesh(20);
  begin_with_liar(mesh, {.lies_from = 1});
  Verdict verdict;
  verdict.undecided = "too large";
  mesh.scheduler().verified(mesh.now(), mesh.current()->id, verdict);
  mesh.turn();
  EXPECT_EQ(mesh.current()->reason, RunStatus::no_agreement);
  EXPECT_TRUE(mesh.caught().empty());
  EXPECT_TRUE(mesh.references.empty());
}

TEST(LongQuorum, OutvotesALiarWithoutTheCoordinator) {
  for (const std::uint64_t pauses_after : {std::uint64_t{4}, kNever}) {
    LongMesh mesh(20);
    begin_with_liar(mesh, {.lies_from = 3, .pauses_after = pauses_after}, kLongQuorum);
    EXPECT_TRUE(mesh.stored.empty());
    mesh.expect_true_result();
    EXPECT_EQ(mesh.caught(), Names{"a-liar"});
    EXPECT_EQ(mesh.verified().checks.outvoted, 1U);
    EXPECT_EQ(mesh.rerun, 0U);
  }
}

TEST(LongQuorum, IsNeverAdaptiveAndKeepsOwnersDistinct) {
  LongMesh mesh(20);
  Verification verification = kLongQuorum;
  verification.distinct_owners = true;
  EXPECT_FALSE(replication_of(LongMesh::spec_of(verification)).adaptive);
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of(verification));
  mesh.round();
  mesh.leave("b");
  Registration twin = LongMesh::registration_of("a-twin");
  twin.owner = "a";
  mesh.add_node(twin);
  mesh.conducts["a-twin"] = {};
  for (int i = 0; i < 5; ++i) mesh.round();
  EXPECT_EQ(mesh.stored.size(), LongMesh::kStretch);
  mesh.join("c");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.leases_of["a-twin"], 0);
}

TEST(LongQuorum, DoesNotCountTheWordOfANodeOnProbation) {
  for (const Verification& verification : {kLongQuorum, kLongRefereed}) {
    LongMesh mesh(20);
    begin_with_liar(mesh, {.lies_from = 1});
    mesh.play();
    mesh.leave("spare");
    mesh.pass(Duration(10'000));                 // The liar is suspended for a while.
    mesh.conducts["honest"] = {.lies_from = 1};  // Both nodes now tell the same lie.
    mesh.begin(LongMesh::spec_of(verification));
    mesh.round();
    mesh.join("one");
    mesh.join("two");
    mesh.expect_true_result();
    EXPECT_EQ(mesh.caught(), (Names{"a-liar", "a-liar", "honest"}));
  }
}

/// Starts a refereed task on four nodes of one token, and plays until one of them is caught.
void share_probation(LongMesh& mesh, const Conduct& of_siblings = {}) {
  const auto join = [&mesh](const std::string& id, const Conduct& conduct) {
    Registration node = LongMesh::registration_of(id);
    node.joined_with = TokenId();
    mesh.add_node(node);
    mesh.conducts[id] = conduct;
  };
  join("culprit", {.lies_from = 3});
  join("a", of_siblings);
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.play_until([&] { return !mesh.caught().empty(); });
  join("b", of_siblings);
  join("c", of_siblings);
}

TEST(LongProbation, EndsThroughStretchesThatTheCoordinatorConfirms) {
  LongMesh mesh(60 * LongMesh::kStretch);
  share_probation(mesh);
  mesh.play_until([&] { return mesh.verified().stretches == 50; });
  for (const Seat& seat : mesh.current()->stretches->seats) {
    EXPECT_FALSE(mesh.node(seat.node.value)->is_on_probation());
  }
  for (const char* id : {"a", "b", "c"}) EXPECT_EQ(mesh.node(id)->valid_in_a_row, 0U);
  mesh.expect_true_result();
  EXPECT_GE(mesh.rerun, 19 * LongMesh::kStretch);
  EXPECT_LE(mesh.rerun, 40 * LongMesh::kStretch);
  EXPECT_EQ(mesh.node("culprit")->probation_left(), 20U);
}

TEST(LongProbation, IsNotShortenedByPausingEarly) {
  LongMesh mesh(5 * LongMesh::kStretch);
  share_probation(mesh, {.pauses_after = 1});
  mesh.expect_true_result();
  for (const char* id : {"a", "b", "c"}) EXPECT_LE(mesh.node(id)->confirmed_stretches, 5U);
}

TEST(LongProbation, IsNotShortenedByAgreeingWithOtherNodes) {
  LongMesh mesh(10 * LongMesh::kStretch);
  share_probation(mesh);
  mesh.join("x");
  mesh.join("y");
  const std::uint32_t before = mesh.node("a")->confirmed_stretches;
  mesh.expect_true_result();
  EXPECT_EQ(mesh.node("a")->confirmed_stretches, before);
  for (const char* id : {"b", "c"}) EXPECT_EQ(mesh.node(id)->confirmed_stretches, 0U);
}

TEST(SecondChance, LetsTheOnlyNodeFinishWithAllItsWorkRechecked) {
  for (const double probability : {1.0, 0.5}) {
    LongMesh mesh(30 * LongMesh::kStretch);
    mesh.join("only");
    mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck, .probability = probability}));
    // A sample that begins at a false state passes, so each claim needs a fresh lie.
    mesh.conducts["only"] = forging([](Report&, std::vector<Checkpoint>& list) {
      for (Checkpoint& checkpoint : list) ++checkpoint.gas;
    });
    mesh.play_until([&] { return !mesh.caught().empty(); });
    mesh.conducts["only"] = {};
    mesh.expect_true_result();
    EXPECT_EQ(mesh.node("only")->confirmed_stretches, 0U);
    EXPECT_TRUE(mesh.current()->checks.is_confirmed_by_rerun());
  }
}

TEST(SecondChance, StaysFullyRecheckedAfterOtherTasksEndTheProbation) {
  LongMesh mesh(30 * LongMesh::kStretch);
  Registration node = LongMesh::registration_of("only");
  node.slots = node.threads = 2;
  mesh.add_node(node);
  mesh.conducts["only"] = forging([](Report&, std::vector<Checkpoint>& list) {
    for (Checkpoint& checkpoint : list) ++checkpoint.gas;
  });
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck, .probability = 0.5}));
  mesh.play_until([&] { return !mesh.caught().empty(); });
  mesh.conducts["only"] = {};
  mesh.play_until([&] { return mesh.verified().stretches >= 3; });
  const Offer held = mesh.offers().at(0);
  ASSERT_TRUE(mesh.node("only")->is_on_probation());
  for (std::uint32_t left = mesh.node("only")->probation_left(); left > 0; --left) {
    TaskSpec spec;
    spec.verification.mode = VerificationMode::recheck;
    const TaskPtr other = mesh.submit(std::move(spec));
    ASSERT_TRUE(mesh.report(mesh.lease("only").at(0), RunStatus::ok).has_value());
    mesh.run_again(other, RunStatus::ok);
  }
  ASSERT_FALSE(mesh.node("only")->is_on_probation());
  mesh.answer(held);
  mesh.expect_true_result();
  EXPECT_TRUE(mesh.current()->checks.is_confirmed_by_rerun());
}

TEST(SecondChance, IsAlsoGivenWithoutCheckpoints) {
  LongMesh mesh(0);
  mesh.join("only");
  TaskSpec spec;
  spec.verification = {.mode = VerificationMode::recheck};
  mesh.begin(spec);
  ASSERT_TRUE(mesh.report(mesh.offers().at(0), RunStatus::trap).has_value());
  Verdict verdict;
  verdict.runs.push_back({.result = std::make_shared<const TaskResult>()});
  mesh.scheduler().verified(mesh.now(), mesh.current()->id, verdict);
  std::vector<Offer> again;
  for (int i = 0; i < 20 && again.empty(); ++i) again = mesh.offers();
  EXPECT_EQ(mesh.caught(), Names{"only"});
  ASSERT_TRUE(mesh.report(again.at(0), RunStatus::ok).has_value());
  EXPECT_EQ(mesh.current()->status, TaskStatus::verifying);
}

TEST(SecondChance, EndsWithTheRetriesOfTheTask) {
  for (const std::uint32_t retries : {0U, 2U}) {
    LongMesh mesh(100);
    mesh.join("only", {.lies_from = 13});
    TaskSpec spec = LongMesh::spec_of({.mode = VerificationMode::recheck});
    spec.max_retries = static_cast<decltype(spec.max_retries)>(retries);
    mesh.begin(spec);
    EXPECT_EQ(mesh.play()->reason, RunStatus::refuted);
    EXPECT_EQ(mesh.caught().size(), retries + 1);
  }
}

TEST(SecondChance, DoesNotLetALiarEndTheWorkOfANodeThatIsAway) {
  LongMesh mesh(100);
  mesh.join("sound");
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck}));
  mesh.round();
  mesh.leave("sound");
  mesh.join("liar", {.lies_from = 1});
  const std::size_t tries = mesh.current()->spec->max_retries + 1U;
  mesh.play_until([&] { return mesh.caught().size() == tries; });
  for (int i = 0; i < 400; ++i) mesh.round();
  mesh.join("sound");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.caught().size(), tries);
}

TEST(LongAudit, SamplesOneIntervalOfAStretch) {
  LongMesh mesh(79, always_auditing());
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.expect_true_result();
  EXPECT_EQ(mesh.rerun, 10U);
  EXPECT_EQ(mesh.verified().checks.audits, 10U);
  EXPECT_FALSE(mesh.current()->checks.is_confirmed_by_rerun());
}

TEST(LongAudit, GivesUpAllThatRestsOnAQuorumThatItConvicts) {
  LongMesh mesh(100, always_auditing());
  mesh.join("a");
  mesh.join("b");
  mesh.begin(LongMesh::spec_of(kLongRefereed));
  mesh.play_until([&] { return mesh.stored.size() == 16; });
  mesh.leave("a");
  mesh.leave("b");
  mesh.join("x");
  mesh.join("y");
  mesh.play_until([&] { return mesh.stored.size() == 40; });
  mesh.conducts["x"] = mesh.conducts["y"] = forging([](Report&, std::vector<Checkpoint>& list) {
    for (Checkpoint& checkpoint : list) ++checkpoint.gas;
  });
  mesh.play_until([&] { return !mesh.caught().empty(); });
  EXPECT_EQ(mesh.caught(), (Names{"x", "y"}));
  EXPECT_EQ(mesh.stored.size(), 16U);
  mesh.join("c");
  mesh.join("d");
  mesh.expect_true_result();
}

TEST(LongRecheck, RunsEverythingAndGoesOnWhenItsTimeRunsOut) {
  LongMesh mesh(20);
  mesh.coordinator.pauses_after = 3;
  mesh.join("liar", {.lies_from = 13});
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck}));
  mesh.play_until([&] { return !mesh.caught().empty(); });
  mesh.join("honest");
  mesh.expect_true_result();
  EXPECT_EQ(mesh.caught(), Names{"liar"});
  EXPECT_EQ(mesh.rerun, 21U);
  EXPECT_TRUE(mesh.current()->checks.is_confirmed_by_rerun());
}

TEST(LongRecheck, SamplesEachIntervalWithItsProbability) {
  for (const double probability : {0.05, 0.3, 0.7}) {
    LongMesh mesh(3'999);
    mesh.join("a");
    mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck, .probability = probability}));
    mesh.expect_true_result();
    std::vector<double> by_place(LongMesh::kStretch);
    for (const IntervalRange& range : mesh.verified().checks.rerun) {
      for (std::uint64_t i = range.first; i <= range.last; ++i) ++by_place[i % LongMesh::kStretch];
    }
    for (const double count : by_place) EXPECT_NEAR(count / 500, probability, 0.07);
    EXPECT_GT(std::ranges::min(by_place), 0);
    EXPECT_FALSE(mesh.current()->checks.is_confirmed_by_rerun());
  }
}

TEST(LongRecheck, SuspendsANodeThatWithholdsTheStateOfASample) {
  LongMesh mesh(400);
  mesh.join("a", {.alters = [&mesh](Report& report) {
              if (mesh.current()->stretches->rerun) report.outcome = RunStatus::handed_back;
            }});
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::recheck, .probability = 0.125}));
  mesh.play_until([&] { return mesh.node("a")->in_cooldown; });
  EXPECT_TRUE(mesh.node("a")->in_cooldown);
  EXPECT_LE(mesh.verified().stretches, 3U);
}

TEST(LongAuto, KeepsTheRiskOfAllItsTeamsWithinMaxWrong) {
  LongMesh mesh(400);
  for (int i = 0; i < 8; ++i) mesh.join("n" + std::to_string(i));
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::automatic, .max_wrong = 0.01}));
  mesh.play_until([&] { return mesh.stored.size() >= 80; });
  EXPECT_EQ(mesh.current()->stretches->planned_teams, 1U);
  for (int i = 0; i < 30; ++i) {
    const std::size_t before = mesh.stored.size();
    mesh.leave(std::string(mesh.current()->stretches->team.at(0).value));
    mesh.join("m" + std::to_string(i));
    mesh.play_until([&] { return mesh.stored.size() > before; });
  }
  mesh.expect_true_result();
  EXPECT_GE(mesh.current()->stretches->planned_teams, 31U);
  EXPECT_GT(mesh.current()->stretches->wrong, 0);
  EXPECT_LE(mesh.current()->stretches->wrong, 0.01);
}

TEST(LongAuto, SurvivesOneLiarAmongTwoNodes) {
  LongMesh mesh(30);
  mesh.join("a-liar", {.lies_from = 13});
  mesh.join("b");
  mesh.begin(LongMesh::spec_of({.mode = VerificationMode::automatic, .max_wrong = 0.007}));
  mesh.expect_true_result();
  EXPECT_EQ(mesh.caught(), Names{"a-liar"});
}

TEST(LongAuto, ExpectsColludersToGatherInTheSeats) {
  const auto risk_of_team = [](double team) {
    const PlanTerms terms{.recheck_cost = 100, .trusted_after = UINT32_MAX, .team = team};
    return choose_plan({.confirmed = 10'000'000}, {.nodes = 1}, terms, 0.01).value().wrong;
  };
  EXPECT_NEAR(risk_of_team(20) / risk_of_team(1), 20, 0.1);
}

TEST(LongTask, SurvivesARestartAfterEveryStep) {
  const Verification automatic{.mode = VerificationMode::automatic, .max_wrong = 1e-9};
  for (const Verification& verification : {kLongQuorum, kLongRefereed, automatic}) {
    LongMesh mesh(30, always_auditing());
    begin_with_liar(mesh, {.lies_from = 13, .pauses_after = 7}, verification);
    mesh.after_step = [&] { mesh.restart(); };
    mesh.expect_true_result();
    EXPECT_EQ(mesh.caught(), Names{"a-liar"});
  }
}

/// Makes one random change to a report, which may leave it plausible or make it impossible.
void garble(Report& report, Random& random) {
  StretchClaim claim = *report.result.claim;
  std::vector<Checkpoint>& list = claim.checkpoints;
  const std::size_t at = random.below(list.size() + 1);
  const std::uint64_t change = random.below(8);
  if (change <= 1) list.resize(at);
  if (change == 1 || change == 2) report.outcome = RunStatus::trap;
  if (change == 3) report.outcome = RunStatus::paused;
  if (change == 4) claim.state = {};
  if (change == 5 && at < list.size()) list[at].gas += std::uint64_t{1} << random.below(64);
  if (change == 6 && at < list.size()) list[at].hash = sha256("garbled");
  report.result.claim = claim;
  if (change == 7) report.result.claim.reset();
}

// The mesh checks the invariants after each report, and a broken precondition would abort.
TEST(Reruns, GarbledReportsBreakNoInvariantAndGetNoHonestNodeBlamed) {
  const std::vector<Verification> methods{
      kLongQuorum, kLongRefereed, {.mode = VerificationMode::recheck, .probability = 0.5}};
  std::size_t convictions = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    SeededRandom random(seed);
    LongMesh mesh(20, Settings());
    mesh.coordinator.pauses_after = 1 + random.below(8);
    for (const char* id : {"0", "1", "2"}) mesh.join(id, {.pauses_after = 1 + random.below(12)});
    const std::string bad = std::to_string(random.below(3));
    mesh.conducts.at(bad).alters = [&](Report& report) { garble(report, random); };
    mesh.begin(LongMesh::spec_of(methods[seed % methods.size()]));
    EXPECT_TRUE(is_final(mesh.play()->status));
    for (const std::string& node : mesh.caught()) EXPECT_EQ(node, bad);
    convictions += mesh.caught().size();
  }
  EXPECT_GT(convictions, 0U);
}

}  // namespace
}  // namespace vcp::scheduler
