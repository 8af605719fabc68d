// SPDX-License-Identifier: Apache-2.0
// Tests the coordinator's run as the referee, for refereed quorums and for nodes that name no
// rules.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

class OwnRuns : public testing::Test {
 protected:
  static constexpr int kNodes = 6;

  OwnRuns() {
    for (int i = 0; i < kNodes; ++i) mesh_.add_node(name(i));
  }

  static std::string name(int node) { return "n" + std::to_string(node); }

  void submit(const Verification& verification, std::uint64_t gas = kNoGasLimit) {
    TaskSpec spec;
    spec.verification = verification;
    spec.limits.gas = gas;
    task_ = mesh_.submit(std::move(spec));
  }

  void submit_refereed(std::uint32_t agree, std::uint32_t most = 5) {
    submit({.mode = VerificationMode::quorum,
            .agree = agree,
            .max_replicas = most,
            .adaptive = false,
            .referee = true});
  }

  void wait(Duration time) {
    mesh_.pass(time);
    for (int i = 0; i < kNodes; ++i) EXPECT_TRUE(mesh_.beat(name(i)).has_value());
  }

  /// Makes the node lease the task, after any back-off, and report a result.
  void answer(int node, RunStatus outcome, const std::string& output = "") {
    wait(Duration(3'000));
    ASSERT_TRUE(mesh_.report(mesh_.lease(name(node)).at(0), outcome, output).has_value());
  }

  /// The coordinator's run succeeds without output, and uses this much gas.
  void run_with_gas(std::uint64_t gas) {
    const auto result = std::make_shared<TaskResult>();
    result->output_sha256 = sha256("");
    result->gas_used = gas;
    Verdict verdict;
    verdict.runs.push_back({.rank = 0, .outcome = RunStatus::ok, .result = result});
    mesh_.scheduler().verified(mesh_.now(), task_->id, verdict);
    mesh_.turn();
  }

  [[nodiscard]] TaskPtr task() const { return mesh_.task(task_); }
  [[nodiscard]] NodePtr node(int number) const { return mesh_.node(name(number)); }

  Mesh mesh_;
  TaskPtr task_;
};

TEST_F(OwnRuns, AreNotNeededWhereAllReplicasAgree) {
  submit_refereed(2);
  answer(0, RunStatus::ok, "x");
  answer(1, RunStatus::ok, "x");
  EXPECT_EQ(task()->status, TaskStatus::completed);
  EXPECT_FALSE(task()->checks.is_confirmed_by_rerun());
}

TEST_F(OwnRuns, SideWithOneHonestNodeAgainstAMajority) {
  submit_refereed(3);
  answer(0, RunStatus::ok, "lie");
  answer(1, RunStatus::ok, "lie");
  answer(2, RunStatus::ok, "truth");
  mesh_.run_again(task_, RunStatus::ok, "truth");
  EXPECT_EQ(task()->result()->output.bytes, "truth");
  EXPECT_TRUE(task()->checks.is_confirmed_by_rerun());
  EXPECT_EQ(node(0)->disputed + node(1)->disputed, 2U);
  EXPECT_EQ(node(2)->valid_in_a_row, 1U);
}

TEST_F(OwnRuns, AreMadeOnceAndLeaveNothingToVotesUntilTheReplicasAreSpent) {
  submit_refereed(2, 4);
  answer(0, RunStatus::ok, "lie");
  answer(1, RunStatus::ok, "another lie");
  mesh_.run_again(task_, RunStatus::ok, "truth");
  for (const int liar : {2, 3}) {
    answer(liar, RunStatus::ok, "lie");
    ASSERT_EQ(task()->status, TaskStatus::verifying);
    EXPECT_TRUE(ranks_to_run(*task()).empty());
    mesh_.run_again(task_, RunStatus::ok, "truth");
  }
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
  EXPECT_EQ(mesh_.scheduler().counts().trust.rechecked, 1U);
}

TEST_F(OwnRuns, ThatCannotBeMadeFailARefereedTask) {
  submit_refereed(2);
  answer(0, RunStatus::ok, "x");
  answer(1, RunStatus::ok, "y");
  Verdict verdict;
  verdict.undecided = "The module is too large.";
  mesh_.scheduler().verified(mesh_.now(), task_->id, verdict);
  mesh_.turn();
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
  EXPECT_EQ(task()->result(), nullptr);
}

TEST_F(OwnRuns, CostTheNodeThatCausedThemFourTimesAsLong) {
  for (const RunStatus claim : {RunStatus::ok, RunStatus::stack_overflow}) {
    submit_refereed(2);
    answer(0, claim, "lie");
    answer(1, RunStatus::ok, "truth");
    mesh_.run_again(task_, RunStatus::ok, "truth", 5'000);
    wait(Duration(19'999));
    EXPECT_TRUE(node(0)->in_cooldown);
    EXPECT_FALSE(node(1)->in_cooldown);
    wait(Duration(1));
    EXPECT_FALSE(node(0)->in_cooldown);
  }
}

TEST_F(OwnRuns, ThatOverflowAloneBlameNobodyAndEndInNoAgreement) {
  submit({.mode = VerificationMode::recheck});
  for (int honest = 0; honest <= static_cast<int>(task_->spec->max_retries); ++honest) {
    answer(honest, RunStatus::ok, "truth");
    mesh_.run_again(task_, RunStatus::stack_overflow);
    EXPECT_EQ(task()->node_results.back().judgement, Judgement::inconclusive);
    EXPECT_EQ(node(honest)->disputed + node(honest)->failed + node(honest)->valid_in_a_row, 0U);
  }
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
}

TEST_F(OwnRuns, ThatAreInconclusiveEndATaskWhenNoNodeIsLeft) {
  for (int i = 1; i < kNodes; ++i) {
    ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), NodeId{name(i)}).has_value());
  }
  submit({.mode = VerificationMode::recheck});
  ASSERT_TRUE(mesh_.report(mesh_.lease(name(0)).at(0), RunStatus::stack_overflow).has_value());
  mesh_.run_again(task_, RunStatus::ok, "truth");
  EXPECT_EQ(task()->status, TaskStatus::pending);
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
}

TEST_F(OwnRuns, AreNeverSkippedForAnOverflowWhichEarnsNoTrust) {
  submit({.mode = VerificationMode::recheck, .probability = 1e-9});
  answer(0, RunStatus::stack_overflow);
  ASSERT_EQ(task()->status, TaskStatus::verifying);
  mesh_.run_again(task_, RunStatus::stack_overflow);
  EXPECT_EQ(task()->reason, RunStatus::stack_overflow);
  EXPECT_EQ(node(0)->valid_in_a_row, 0U);
}

TEST_F(OwnRuns, ExcuseAClaimOfTooLittleGasOnlyNearTheLimit) {
  submit({.mode = VerificationMode::recheck}, 1'000);
  answer(0, RunStatus::out_of_gas);
  run_with_gas(990);
  EXPECT_EQ(task()->node_results.back().judgement, Judgement::inconclusive);
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task_->id).has_value());
  submit({.mode = VerificationMode::recheck}, 1'000);
  answer(0, RunStatus::out_of_gas);
  run_with_gas(500);
  EXPECT_EQ(task()->node_results.back().judgement, Judgement::disputed);
}

TEST_F(OwnRuns, ReplaceTheGasOfAnotherEngineAndGiveNoCreditForIt) {
  submit({.mode = VerificationMode::recheck});
  answer(0, RunStatus::ok);
  run_with_gas(77);
  EXPECT_EQ(task()->result()->gas_used, 77U);
  EXPECT_EQ(node(0)->valid_in_a_row + node(0)->disputed, 0U);
}

TEST_F(OwnRuns, AreNotMadeForFilesThatTheOwnerHasNoRoomFor) {
  submit({.mode = VerificationMode::recheck});
  const Offer offer = mesh_.lease(name(0)).at(0);
  const Report report{.task = task_->id,
                      .node = offer.lease.node,
                      .epoch = offer.lease.epoch,
                      .outcome = RunStatus::output_too_large,
                      .detail = {},
                      .result = {},
                      .over_quota = true};
  ASSERT_TRUE(mesh_.scheduler().report(mesh_.now(), report).has_value());
  mesh_.turn();
  EXPECT_EQ(task()->status, TaskStatus::pending);
  EXPECT_EQ(node(0)->disputed + node(0)->failed, 0U);
}

TEST_F(OwnRuns, ThatTimeOutCostTheNodeWhoseClaimOfAFailureCausedThem) {
  submit({.mode = VerificationMode::recheck, .probability = 1e-9});
  answer(0, RunStatus::stack_overflow);
  Verdict verdict;
  verdict.undecided = "It took too long.";
  verdict.wasted_time = Duration(1'000);
  mesh_.scheduler().verified(mesh_.now(), task_->id, verdict);
  EXPECT_TRUE(node(0)->in_cooldown);
}

TEST_F(OwnRuns, CoverAllRanksOfAGangEvenIfItStartsAgainAfterADisagreement) {
  TaskSpec spec;
  spec.verification = {.mode = VerificationMode::quorum, .adaptive = false, .referee = true};
  spec.requirements.min_nodes = 2;
  task_ = mesh_.submit(std::move(spec));
  const auto start = [this] {
    wait(Duration(3'000));
    for (int i = 0; i < kNodes; ++i) mesh_.wait_for_lease(name(i), 1, Duration(1'000));
    std::vector<Offer> offers = mesh_.take_all();
    std::ranges::sort(offers, {}, [](const Offer& offer) { return offer.lease.rank; });
    return offers;
  };
  const std::vector<Offer> first = start();
  ASSERT_TRUE(mesh_.report(first.at(0), RunStatus::ok, "lie").has_value());
  ASSERT_TRUE(mesh_.report(first.at(1), RunStatus::ok, "truth").has_value());
  ASSERT_TRUE(mesh_.report(first.at(2), RunStatus::handed_back).has_value());
  for (const Offer& offer : start())
    ASSERT_TRUE(mesh_.report(offer, RunStatus::ok, "lie").has_value());
  EXPECT_EQ(ranks_to_run(*task()).size(), 2U);
}

using Stalling = OwnRuns;

TEST_F(Stalling, AQuorumWhoseEnginesDifferEndsWhenNoOtherNodeIsOnline) {
  submit({.mode = VerificationMode::quorum, .adaptive = false});
  answer(0, RunStatus::ok, "truth");
  answer(1, RunStatus::stack_overflow);
  wait(Duration(20'000));
  EXPECT_EQ(task()->status, TaskStatus::pending);
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(task()->reason, RunStatus::no_agreement);
}

TEST_F(Stalling, OneNodeCannotSpendTheRetriesOfAVerifiedTask) {
  submit({.mode = VerificationMode::recheck});
  for (std::uint32_t i = 0; i <= task_->spec->max_retries; ++i) answer(0, RunStatus::timeout);
  wait(Duration(5'000));
  EXPECT_TRUE(mesh_.lease(name(0)).empty());
  answer(1, RunStatus::ok, "truth");
  mesh_.run_again(task_, RunStatus::ok, "truth");
  EXPECT_EQ(task()->status, TaskStatus::completed);
}

TEST_F(Stalling, SuchATaskEndsWithTheLastFailureWhenTheOtherNodesAreGone) {
  submit({.mode = VerificationMode::recheck});
  for (std::uint32_t i = 0; i <= task_->spec->max_retries; ++i) answer(0, RunStatus::timeout);
  mesh_.pass(Duration(60'000));
  EXPECT_EQ(task()->reason, RunStatus::timeout);
}

using Votes = OwnRuns;

TEST_F(Votes, DoNotBlameANodeForOneVotersFalseCountOfGas) {
  submit({.mode = VerificationMode::quorum, .max_replicas = 3, .adaptive = false}, 1'000);
  answer(0, RunStatus::ok);
  answer(1, RunStatus::out_of_gas);
  const Lease lease = mesh_.lease(name(2)).at(0).lease;
  Report report{
      .task = task_->id, .node = lease.node, .epoch = lease.epoch, .detail = {}, .result = {}};
  report.result.output_sha256 = sha256("");
  report.result.gas_used = 990;
  ASSERT_TRUE(mesh_.scheduler().report(mesh_.now(), report).has_value());
  mesh_.turn();
  EXPECT_EQ(task()->node_results.at(1).judgement, Judgement::inconclusive);
}

TEST(AdaptiveQuorum, WithdrawsItsTrustFromLeasesOfANodeThatIsCaught) {
  Mesh mesh({.trusted_after = 1, .any_owner = {}, .owners = {}});
  mesh.add_node("liar", 2);
  mesh.add_node("other");
  TaskSpec spec;
  spec.verification.mode = VerificationMode::quorum;
  TaskPtr task = mesh.submit(spec);
  Offer held = mesh.lease("liar").at(0);
  for (int round = 0; round < 100 && !held.lease.trusted; ++round) {
    ASSERT_TRUE(mesh.report(held, RunStatus::ok).has_value());
    ASSERT_TRUE(mesh.report(mesh.lease("other").at(0), RunStatus::ok).has_value());
    task = mesh.submit(spec);
    held = mesh.lease("liar").at(0);
  }
  ASSERT_TRUE(held.lease.trusted);
  spec.verification.mode = VerificationMode::recheck;
  const TaskPtr checked = mesh.submit(spec);
  ASSERT_TRUE(mesh.report(mesh.lease("liar").at(0), RunStatus::ok, "lie").has_value());
  mesh.run_again(checked, RunStatus::ok, "truth");
  ASSERT_TRUE(mesh.report(held, RunStatus::ok, "lie").has_value());
  EXPECT_EQ(mesh.task(task)->status, TaskStatus::pending);
}

TEST(AdaptiveQuorum, DoesNotTakeAnOverflowOnTrust) {
  Mesh mesh({.trusted_after = 1, .any_owner = {}, .owners = {}});
  mesh.add_node("trusted");
  mesh.add_node("other");
  TaskSpec spec;
  spec.verification.mode = VerificationMode::quorum;
  int lone_runs = 0;
  for (int round = 0; round < 40; ++round) {
    const TaskPtr task = mesh.submit(spec);
    const Offer first = mesh.lease("trusted").at(0);
    lone_runs += static_cast<int>(first.lease.trusted);
    const RunStatus outcome = first.lease.trusted ? RunStatus::stack_overflow : RunStatus::ok;
    ASSERT_TRUE(mesh.report(first, outcome).has_value());
    ASSERT_FALSE(is_final(mesh.task(task)->status));
    ASSERT_TRUE(mesh.report(mesh.lease("other").at(0), outcome).has_value());
  }
  EXPECT_GT(lone_runs, 0);
}

}  // namespace
}  // namespace vcp::scheduler
