// SPDX-License-Identifier: Apache-2.0
// Tests how results are compared under the same sandbox rules, and between different ones.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/mesh.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::scheduler {
namespace {

constexpr const char* kIntel = "wasmtime-48.0.12/aaaa/x86_64+sse4.1+fma/rules-1";
constexpr const char* kArm = "wasmtime-48.0.13/bbbb/aarch64/rules-1";
constexpr const char* kOldEngine = "wasmtime-48.0.10/cccc/x86_64+sse4.1+fma";
constexpr const char* kOldWithoutFma = "wasmtime-48.0.10/cccc/x86_64+sse4.1";
constexpr const char* kFutureEngine = "wasmtime-60.0.0/dddd/aarch64/rules-2";

/// How a run ends.
struct Ending {
  RunStatus outcome = RunStatus::ok;
  std::string output = "truth";
  std::uint64_t gas = 100;
  std::string detail = {};

  [[nodiscard]] TaskResult result() const {
    TaskResult result;
    result.output_sha256 = sha256(output);
    result.gas_used = gas;
    return result;
  }
};

constexpr std::uint64_t kGasLimit = 120;

Ending stopped_by(RunStatus limit) { return {.outcome = limit, .output = "", .gas = kGasLimit}; }

class MixedRules : public testing::Test {
 protected:
  using Judgements = std::vector<Judgement>;
  using enum Judgement;

  void submit(const Verification& verification) {
    TaskSpec spec;
    spec.verification = verification;
    spec.limits.gas = kGasLimit;
    task_ = mesh_.submit(std::move(spec));
  }

  void submit_quorum(std::uint32_t agree = 2, std::uint32_t most = 5, bool referee = false) {
    submit({.mode = VerificationMode::quorum,
            .agree = agree,
            .max_replicas = most,
            .adaptive = false,
            .referee = referee});
  }

  /// Adds a node with this engine, and returns its name.
  std::string join(const char* engine) {
    Registration node;
    node.id.value = "n" + std::to_string(nodes_++);
    node.capabilities = {.bandwidth_mbps = 1'000, .cpu_cores = 4, .memory_gb = 16};
    node.engine = engine;
    node.features.assign(model::kFeatures.begin(), model::kFeatures.end());
    return mesh_.add_node(std::move(node))->id().value;
  }

  Lease lease(const std::string& name) {
    mesh_.pass(Duration(3'000));  // A retry waits for its back-off.
    EXPECT_TRUE(mesh_.beat(name).has_value());
    return mesh_.lease(name).at(0).lease;
  }

  [[nodiscard]] Report report_of(const Lease& held, const Ending& ending) const {
    return {.task = task_->id,
            .node = held.node,
            .epoch = held.epoch,
            .outcome = ending.outcome,
            .detail = ending.detail,
            .result = ending.result()};
  }

  /// Lets the node run the task.
  void run_on(const std::string& name, const Ending& ending = {}) {
    const Report report = report_of(lease(name), ending);
    EXPECT_TRUE(mesh_.scheduler().report(mesh_.now(), report).has_value());
    mesh_.turn();
  }

  /// Lets a new node with this engine run the task, and returns its name.
  std::string answer(const char* engine, const Ending& ending = {}) {
    std::string name = join(engine);
    run_on(name, ending);
    return name;
  }

  void run_on_coordinator(const Ending& ending = {}, Rules rules = kCurrentRules) {
    ASSERT_EQ(task()->status, TaskStatus::verifying);
    Verdict verdict;
    verdict.runs.push_back({.outcome = ending.outcome,
                            .result = std::make_shared<TaskResult>(ending.result()),
                            .rules = rules});
    mesh_.scheduler().verified(mesh_.now(), task_->id, verdict);
    mesh_.turn();
  }

  [[nodiscard]] Judgements judgements() const {
    Judgements all;
    for (const NodeResult& each : task()->node_results) all.push_back(each.judgement);
    return all;
  }

  [[nodiscard]] TaskPtr task() const { return mesh_.task(task_); }

  Mesh mesh_;
  TaskPtr task_;
  int nodes_ = 0;
};

// --- Gas

TEST_F(MixedRules, AThirdNodeDecidesBetweenTwoCountsOfGasUnderTheSameRules) {
  submit_quorum();
  answer(kIntel, {.gas = 1});
  answer(kArm);
  EXPECT_EQ(task()->status, TaskStatus::pending);
  answer(kIntel);
  EXPECT_EQ(judgements(), (Judgements{disputed, accepted, accepted}));
  EXPECT_EQ(task()->result()->gas_used, 100U);
}

TEST_F(MixedRules, NobodyIsBlamedIfTheReplicasRunOutBeforeTheGasIsDecided) {
  submit_quorum(2, 2);
  answer(kIntel, {.gas = 1});
  answer(kArm);
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
  EXPECT_EQ(judgements(), (Judgements{open, open}));
  EXPECT_TRUE(task()->failures.at(0).detail.ends_with(" with 1 gas"));
}

TEST_F(MixedRules, AnOldNodeDecidesAContestedCountOnlyByReportingIt) {
  submit_quorum();
  answer(kIntel, {.gas = 1});
  answer(kArm);
  answer(kOldEngine, {.gas = 90});
  EXPECT_EQ(task()->status, TaskStatus::pending);
  answer(kOldEngine);
  EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted, inconclusive, accepted}));
  EXPECT_EQ(task()->result()->gas_used, 100U);
}

TEST_F(MixedRules, TheRefereeDecidesBetweenTwoCountsOfGas) {
  submit_quorum(2, 5, /*referee=*/true);
  answer(kIntel, {.gas = 1});
  answer(kArm);
  run_on_coordinator();
  EXPECT_EQ(judgements(), (Judgements{disputed, accepted}));
  EXPECT_EQ(task()->result()->gas_used, 100U);
}

TEST_F(MixedRules, AQuorumOfDifferentRulesTakesTheCountUnderTheCurrentOnes) {
  for (const char* other : {kOldEngine, kFutureEngine, ""}) {
    submit_quorum(2, 2);
    answer(other, {.gas = 1});
    const std::string current = answer(kArm);
    EXPECT_EQ(judgements(), (Judgements{accepted, accepted}));
    EXPECT_EQ(task()->accepted(0)->lease.node.value, current);
    EXPECT_EQ(task()->result()->gas_used, 100U);
  }
}

TEST_F(MixedRules, AQuorumOfDifferentRulesTakesTheMostCommonCount) {
  submit_quorum(3);
  answer(kIntel, {.gas = 1});
  answer(kOldEngine);
  answer(kOldEngine);
  EXPECT_EQ(task()->result()->gas_used, 100U);
}

TEST_F(MixedRules, AThirdNodeDecidesBetweenTwoCountsOfGasUnderDifferentRules) {
  const std::string third = join(kOldEngine);
  submit_quorum();
  const std::string honest = answer(kOldEngine);
  const std::string liar = answer(kIntel, {.gas = 1});
  run_on(third);
  EXPECT_EQ(task()->result()->gas_used, 100U);
  EXPECT_EQ(mesh_.node(honest)->valid_in_a_row, 1U);
  EXPECT_EQ(mesh_.node(liar)->valid_in_a_row + mesh_.node(liar)->contradicted(), 0U);
}

TEST_F(MixedRules, TwoLiarsWithoutRulesCannotFixTheGasOfAQuorumOfThree) {
  const std::vector<std::string> others{join(kArm), join(kArm)};
  submit_quorum(3);
  answer("", {.gas = 1});
  answer("", {.gas = 1});
  answer(kIntel);
  for (const std::string& name : others) run_on(name);
  EXPECT_EQ(task()->result()->gas_used, 100U);
}

TEST_F(MixedRules, AnUndecidedCountIsAcceptedWithoutTrustIfThereIsNoOtherNode) {
  submit_quorum();
  const std::vector<std::string> voters{answer(kOldEngine, {.gas = 90}), answer(kIntel)};
  EXPECT_EQ(task()->status, TaskStatus::completed);
  for (const std::string& name : voters) EXPECT_EQ(mesh_.node(name)->valid_in_a_row, 0U);
}

TEST_F(MixedRules, AnUndecidedCountIsAcceptedIfTheOtherNodesGoOffline) {
  submit_quorum();
  answer(kOldEngine, {.gas = 90});
  join(kArm);
  answer(kIntel);
  ASSERT_EQ(task()->status, TaskStatus::pending);
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(task()->status, TaskStatus::completed);
}

TEST_F(MixedRules, AnUndecidedCountIsAcceptedIfTheFurtherRunsFail) {
  submit_quorum();
  answer(kOldEngine, {.gas = 90});
  const std::string third = join(kArm);
  answer(kIntel);
  for (std::uint32_t run = 0; run <= task()->spec->max_retries; ++run) {
    mesh_.pass(Duration(10'000));
    run_on(third, {.outcome = RunStatus::node_error});
  }
  EXPECT_EQ(task()->status, TaskStatus::completed);
}

TEST_F(MixedRules, ASegmentWhoseCountIsSettledLateIsContinuedInTheSameCycle) {
  TaskSpec spec;
  spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
  spec.segments = 2;
  spec.limits.files_bytes = 100;
  task_ = mesh_.submit(std::move(spec));
  join(kArm);  // It could decide the gas, but never asks for work.
  for (const auto& [engine, gas] : {std::pair(kOldEngine, 90U), std::pair(kIntel, 100U)}) {
    Report report = report_of(lease(join(engine)), {.gas = gas});
    report.result.exit_code = kNextSegment;
    report.result.written = WrittenFiles();
    report.result.segment = Segment();
    ASSERT_TRUE(mesh_.scheduler().report(mesh_.now(), report).has_value());
    mesh_.turn();
  }
  ASSERT_EQ(task()->status, TaskStatus::pending);

  // The writer continues runs before it places tasks, and an ended task is gone after that cycle.
  const Time later = mesh_.now() + Duration(60'000);
  mesh_.scheduler().advance(later);
  const std::vector<TaskPtr> next = mesh_.scheduler().continue_runs(later);
  ASSERT_EQ(next.size(), 1U);
  EXPECT_EQ(next.front()->spec->lineage->previous->task, task_->id);
}

TEST_F(MixedRules, TheRefereeDecidesTheGasOfDifferentRulesIfItCan) {
  for (const bool can_run : {true, false}) {
    submit_quorum(2, 5, /*referee=*/true);
    answer(kOldEngine, {.gas = 1});
    answer("", {.gas = 2});
    Verdict undecided;
    undecided.undecided = "too large";
    can_run ? run_on_coordinator() : mesh_.scheduler().verified(mesh_.now(), task_->id, undecided);
    mesh_.turn();
    ASSERT_EQ(judgements(), (Judgements{accepted, accepted}));
    EXPECT_EQ(task()->result()->gas_used, can_run ? 100U : 1U);
  }
}

TEST_F(MixedRules, AnotherCountInALateResultEarnsNoTrust) {
  submit_quorum();
  const Lease lost = lease(join(kOldEngine));
  mesh_.pass(Duration(31'000));
  answer(kArm);
  answer(kArm);
  mesh_.scheduler().note_late(mesh_.now(), report_of(lost, {.gas = 1}));
  const NodePtr node = mesh_.node(lost.node.value);
  EXPECT_EQ(node->completed, 1U);
  EXPECT_EQ(node->valid_in_a_row + node->contradicted(), 0U);
}

TEST_F(MixedRules, ARecheckComparesGasWhateverTheProcessor) {
  submit({.mode = VerificationMode::recheck});
  answer(kArm, {.gas = 99});
  run_on_coordinator();
  EXPECT_EQ(judgements(), Judgements{disputed});
  EXPECT_EQ(task()->failures.at(0).detail, "it used 100 gas, not 99");
}

TEST_F(MixedRules, ARecheckReplacesTheGasOfOtherRules) {
  for (const char* other : {kOldEngine, kFutureEngine}) {
    submit({.mode = VerificationMode::recheck});
    const std::string name = answer(other, {.gas = 99});
    run_on_coordinator();
    EXPECT_EQ(task()->result()->gas_used, 100U);
    EXPECT_EQ(mesh_.node(name)->contradicted() + mesh_.node(name)->valid_in_a_row, 0U);
  }
}

TEST_F(MixedRules, AFalseCountInALateResultIsHeldAgainstItsNode) {
  submit_quorum();
  const Lease lost = lease(join(kIntel));
  mesh_.pass(Duration(31'000));
  answer(kArm);
  answer(kArm);
  mesh_.scheduler().note_late(mesh_.now(), report_of(lost, {.gas = 1}));
  EXPECT_EQ(mesh_.node(lost.node.value)->disputed, 1U);
}

// --- Limits

class LimitUnderRules : public MixedRules, public testing::WithParamInterface<RunStatus> {};

TEST_P(LimitUnderRules, IsRefutedIfItIsFalse) {
  submit({.mode = VerificationMode::recheck});
  answer(kArm, stopped_by(GetParam()));
  run_on_coordinator();
  EXPECT_EQ(judgements(), Judgements{disputed});
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task_->id).has_value());

  submit_quorum();
  answer(kArm, stopped_by(GetParam()));
  answer(kIntel);
  answer(kIntel);
  EXPECT_EQ(judgements(), (Judgements{disputed, accepted, accepted}));
}

TEST_P(LimitUnderRules, RefutesAMadeUpResult) {
  submit({.mode = VerificationMode::recheck});
  answer(kArm);
  run_on_coordinator(stopped_by(GetParam()));
  EXPECT_EQ(judgements(), Judgements{disputed});
}

TEST_P(LimitUnderRules, EarnsTrustIfItIsTrue) {
  submit({.mode = VerificationMode::recheck});
  const std::string name = answer(kArm, stopped_by(GetParam()));
  run_on_coordinator(stopped_by(GetParam()));
  EXPECT_EQ(task()->reason, GetParam());
  EXPECT_EQ(mesh_.node(name)->valid_in_a_row, 1U);
}

TEST_P(LimitUnderRules, IsSampledLikeATrapOnlyUnderTheCurrentRules) {
  submit({.mode = VerificationMode::recheck, .probability = 1e-9});
  answer(kArm, stopped_by(GetParam()));
  EXPECT_EQ(task()->reason, GetParam());
  for (const char* other : {kOldEngine, kFutureEngine}) {
    submit({.mode = VerificationMode::recheck, .probability = 1e-9});
    const std::string name = answer(other, stopped_by(GetParam()));
    run_on_coordinator(stopped_by(GetParam()));
    EXPECT_EQ(mesh_.node(name)->valid_in_a_row, 0U);
  }
}

TEST_P(LimitUnderRules, OfAnotherEngineLeavesNoMark) {
  for (const char* other : {kOldEngine, kFutureEngine}) {
    submit_quorum();
    const std::string name = answer(other, stopped_by(GetParam()));
    answer(kIntel);
    answer(kArm);
    EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted, accepted}));
    EXPECT_EQ(mesh_.node(name)->contradicted(), 0U);
  }
}

TEST_P(LimitUnderRules, ThatOneLiarSharesWithAnOldNodeGetsNobodyBlamed) {
  submit_quorum();
  const std::string honest = answer(kArm);
  answer(kIntel, stopped_by(GetParam()));
  answer(kOldEngine, stopped_by(GetParam()));
  EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted, accepted}));
  EXPECT_EQ(mesh_.node(honest)->contradicted(), 0U);
}

TEST_P(LimitUnderRules, CostsTrustIfOnlyOldNodesContradictIt) {
  submit_quorum();
  const std::string name = answer(kArm, stopped_by(GetParam()));
  answer(kOldEngine);
  answer(kOldEngine);
  EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted, accepted}));
  EXPECT_EQ(mesh_.node(name)->doubted, 1U);
}

TEST_P(LimitUnderRules, InARunFromBeforeAnUpgradeIsNotHeldAgainstANode) {
  submit({.mode = VerificationMode::recheck});
  const std::string name = answer(kArm);
  run_on_coordinator(stopped_by(GetParam()), Rules{});
  EXPECT_EQ(judgements(), Judgements{inconclusive});
  EXPECT_EQ(mesh_.node(name)->contradicted(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Limits, LimitUnderRules,
                         testing::Values(RunStatus::stack_overflow, RunStatus::out_of_gas));

TEST_F(MixedRules, AFullStackCountsAgainstANodeOnlyIfTheTaskCompletes) {
  const Ending full{.outcome = RunStatus::node_error,
                    .detail = std::string(kFullStackDetail) + "64 bytes is full"};
  submit({});
  std::string name;
  for (std::uint32_t run = 0; run <= task()->spec->max_retries; ++run) name = answer(kArm, full);
  EXPECT_EQ(task()->reason, RunStatus::node_error);
  EXPECT_EQ(task()->detail, full.detail);
  EXPECT_EQ(mesh_.node(name)->failed + mesh_.node(name)->consecutive_errors, 0U);

  submit({});
  run_on(name, full);
  answer(kIntel);
  EXPECT_EQ(mesh_.node(name)->failed, 1U);
  EXPECT_EQ(mesh_.node(name)->consecutive_errors, 1U);
}

// --- Differences that other rules may explain

TEST_F(MixedRules, AnExcusedResultCostsTrustButNoReputation) {
  const std::vector<std::pair<const char*, Ending>> cases{
      {kOldWithoutFma, {.output = "a canonical NaN"}},
      {kOldEngine, stopped_by(RunStatus::stack_overflow)},
      {kFutureEngine, stopped_by(RunStatus::out_of_gas)}};
  for (const auto& [engine, on_coordinator] : cases) {
    submit({.mode = VerificationMode::recheck});
    const std::string name = answer(engine);
    run_on_coordinator();
    const NodePtr before = mesh_.node(name);
    ASSERT_EQ(before->valid_in_a_row, 1U);

    submit({.mode = VerificationMode::recheck});
    run_on(name);
    run_on_coordinator(on_coordinator);
    EXPECT_EQ(judgements(), Judgements{inconclusive});
    const NodePtr after = mesh_.node(name);
    EXPECT_EQ(after->valid_in_a_row, 0U);
    EXPECT_EQ(after->contradicted(), 1U);
    EXPECT_EQ(after->reputation(), before->reputation());
    ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task_->id).has_value());
  }
}

TEST_F(MixedRules, OldNodesWithoutFmaDoNotGetANewOneBlamed) {
  submit_quorum();
  answer(kArm);
  answer(kOldWithoutFma, {.output = "another NaN"});
  answer(kOldWithoutFma, {.output = "another NaN"});
  EXPECT_EQ(judgements(), (Judgements{inconclusive, accepted, accepted}));
}

TEST_F(MixedRules, AQuorumThatDiffersInNansEndsWhenNoOtherNodeIsOnline) {
  submit_quorum();
  answer(kArm);
  answer(kOldWithoutFma, {.output = "another NaN"});
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
}

TEST_F(MixedRules, OtherRulesAloneDoNotExcuseAnotherOutput) {
  for (const char* other : {kOldEngine, kFutureEngine, "unknown", ""}) {
    submit_quorum();
    answer(other, {.output = "lie"});
    answer(kIntel);
    answer(kOldEngine);
    EXPECT_EQ(judgements(), (Judgements{disputed, accepted, accepted})) << other;
  }
}

TEST_F(MixedRules, ANodeCannotChangeTheRulesOfAResultThatItHasReported) {
  submit({.mode = VerificationMode::recheck});
  const std::string name = answer(kArm, stopped_by(RunStatus::stack_overflow));
  Registration again = mesh_.node(name)->registration;
  again.engine = kOldEngine;
  ASSERT_TRUE(mesh_.scheduler().register_node(mesh_.now(), again, true).has_value());
  run_on_coordinator();
  EXPECT_EQ(judgements(), Judgements{disputed});
}

}  // namespace
}  // namespace vcp::scheduler
