// SPDX-License-Identifier: Apache-2.0
// Tests what happens to nodes that are caught, and the audits that catch them.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/mesh.hpp"

namespace vcp::scheduler {
namespace {

const Verification kVoted{.mode = VerificationMode::quorum, .adaptive = false};
const Verification kWithReferee{
    .mode = VerificationMode::quorum, .adaptive = false, .referee = true};

/// Four nodes of one owner, each with its own token, so that a test decides who gets a task.
class Probation : public testing::Test {
 protected:
  explicit Probation(Settings settings = without_audits()) : mesh_(std::move(settings)) {
    std::uint8_t token = 0;
    for (const char* const id : {"a", "b", "c", "d"}) mesh_.add_node_of("lab", id, ++token, 4);
  }

  TaskPtr submit(const Verification& verification) {
    TaskSpec spec;
    spec.verification = verification;
    return mesh_.submit(std::move(spec));
  }

  void answer(const std::string& node, const std::string& text) {
    ASSERT_TRUE(mesh_.report(mesh_.lease(node).at(0), RunStatus::ok, text).has_value());
  }

  /// Lets the coordinator's run judge one result of the node.
  void recheck(const std::string& node, const std::string& text) {
    const TaskPtr task = submit({.mode = VerificationMode::recheck});
    answer(node, text);
    mesh_.run_again(task, RunStatus::ok, "truth");
    static_cast<void>(mesh_.scheduler().cancel(mesh_.now(), task->id));
    mesh_.turn();
  }

  void refute(const std::string& node) { recheck(node, "lie"); }

  /// Makes the node one that has just asked for work.
  void appear(const std::string& node) { EXPECT_TRUE(mesh_.lease(node).empty()); }

  void fail_to_run(const TaskPtr& task) {
    Verdict verdict;
    verdict.undecided = "too slow";
    mesh_.scheduler().verified(mesh_.now(), task->id, verdict);
    mesh_.turn();
  }

  [[nodiscard]] TaskStatus status(const TaskPtr& task) const { return mesh_.task(task)->status; }

  [[nodiscard]] std::string output(const TaskPtr& task) const {
    const TaskPtr now = mesh_.task(task);
    return now->status == TaskStatus::completed ? now->result()->output.bytes : "not completed";
  }

  Mesh mesh_;
};

TEST_F(Probation, TwoRefutedNodesCannotCompleteAQuorum) {
  refute("a");
  refute("b");
  for (const Verification& verification : {kVoted, kWithReferee}) {
    const TaskPtr task = submit(verification);
    answer("a", "lie");
    answer("b", "lie");
    ASSERT_EQ(status(task), TaskStatus::verifying);
    EXPECT_EQ(purpose_of_rerun(*mesh_.task(task)), RerunPurpose::dispute);
    mesh_.run_again(task, RunStatus::ok, "truth");
    EXPECT_EQ(mesh_.wait_status(task).nodes_with(Obstacle::refuted), 2U);
    ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task->id).has_value());
  }
  EXPECT_EQ(mesh_.node("a")->disputed, 3U);
}

TEST_F(Probation, AFullQuorumOfOthersConfirmsTheResult) {
  refute("a");
  for (const Verification& verification : {kVoted, kWithReferee}) {
    appear("c");
    const TaskPtr task = submit(verification);
    answer("a", "truth");
    answer("b", "truth");
    EXPECT_TRUE(mesh_.wait_status(task).only_to_confirm);
    answer("c", "truth");
    EXPECT_EQ(output(task), "truth");
    EXPECT_FALSE(mesh_.task(task)->checks.is_confirmed_by_rerun());
  }
  EXPECT_EQ(mesh_.node("a")->valid_in_a_row, 2U);
}

TEST_F(Probation, OthersOutvoteAsManyNodesOnProbation) {
  refute("a");
  refute("b");
  appear("c");
  appear("d");
  const TaskPtr task = submit(kVoted);
  for (const char* const node : {"a", "b"}) answer(node, "lie");
  for (const char* const node : {"c", "d"}) answer(node, "truth");
  EXPECT_EQ(output(task), "truth");
}

TEST_F(Probation, TheCoordinatorStepsInIfTheOtherNodeGoesAway) {
  refute("a");
  appear("c");
  const TaskPtr task = submit(kVoted);
  answer("a", "truth");
  answer("b", "truth");
  mesh_.pass(Duration(6'000));
  mesh_.run_again(task, RunStatus::ok, "truth");
  EXPECT_EQ(output(task), "truth");
  EXPECT_TRUE(mesh_.task(task)->checks.is_confirmed_by_rerun());
}

TEST_F(Probation, TheCoordinatorStepsInIfTheOtherNodeStaysBusy) {
  refute("a");
  TaskSpec long_task;
  long_task.requirements.max_execution_time_sec = 3'600;
  mesh_.submit(std::move(long_task));
  const Offer work = mesh_.lease("c").at(0);
  const TaskPtr task = submit(kVoted);
  answer("a", "truth");
  answer("b", "truth");
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(status(task), TaskStatus::pending);
    EXPECT_TRUE(mesh_.beat("c", {}, {{work.task->id, work.lease.epoch}}).has_value());
    mesh_.pass(Duration(6'000));
  }
  EXPECT_EQ(status(task), TaskStatus::verifying);
}

TEST_F(Probation, AResultThatNobodyCanConfirmIsNotAccepted) {
  refute("a");
  const TaskPtr task = submit(kWithReferee);
  answer("a", "lie");
  answer("b", "lie");
  fail_to_run(task);
  EXPECT_EQ(mesh_.task(task)->reason, RunStatus::no_agreement);
}

TEST_F(Probation, AppliesToResultsThatWereReturnedBeforeTheNodeWasCaught) {
  const TaskPtr task = submit(kWithReferee);
  answer("a", "lie");
  refute("a");
  answer("b", "lie");
  EXPECT_EQ(status(task), TaskStatus::verifying);
}

TEST_F(Probation, MakesASampledRecheckCertain) {
  refute("a");
  const TaskPtr task = submit({.mode = VerificationMode::recheck, .probability = 1e-9});
  answer("a", "lie");
  EXPECT_EQ(status(task), TaskStatus::verifying);
}

TEST_F(Probation, EndsByItselfAndGrowsWithEachOffence) {
  for (const std::uint32_t length : {20U, 40U, 80U}) {
    refute("a");
    ASSERT_EQ(mesh_.node("a")->probation_left(), length);
    EXPECT_EQ(mesh_.scheduler().counts().on_probation, 1U);
    for (std::uint32_t i = 0; i < length; ++i) recheck("a", "truth");
    EXPECT_EQ(mesh_.scheduler().counts().on_probation, 0U);
  }
  const TaskPtr task = submit(kWithReferee);
  answer("a", "truth");
  answer("b", "truth");
  EXPECT_EQ(output(task), "truth");
}

TEST_F(Probation, IsSharedByTheNodesOfTheTokenThatHaveNoRecord) {
  mesh_.add_node_of("lab", "spare", 1);
  mesh_.add_node_of("lab", "proven", 1);
  recheck("proven", "truth");
  refute("a");
  EXPECT_TRUE(mesh_.node("spare")->is_on_probation());
  EXPECT_TRUE(mesh_.add_node_of("lab", "renamed", 1)->is_on_probation());
  EXPECT_FALSE(mesh_.node("proven")->is_on_probation());
  EXPECT_FALSE(mesh_.node("b")->is_on_probation());
  ASSERT_EQ(mesh_.offences().size(), 1U);
  EXPECT_EQ(mesh_.offences()[0].shared_with, 1U);
  refute("renamed");
  EXPECT_EQ(mesh_.node("renamed")->probation_left(), 40U);
}

TEST_F(Probation, OutlastsTheRemovalOfTheNodeAndARestart) {
  refute("a");
  ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), NodeId{"a"}).has_value());
  const Changes changes = mesh_.scheduler().take_changes(1);
  EXPECT_TRUE(mesh_.add_node_of("lab", "a", 1)->is_on_probation());
  Mesh restarted;
  restarted.scheduler().restore_offender(*changes.removed_offenders.at(0));
  EXPECT_TRUE(restarted.add_node_of("lab", "renamed", 1)->is_on_probation());
}

TEST_F(Probation, DoesNotApplyToLeasesOfEarlierReleases) {
  refute("a");
  const TaskPtr task = submit(kWithReferee);
  const std::vector<Offer> offers{mesh_.lease("a").at(0), mesh_.lease("b").at(0)};
  auto stored = std::make_shared<Task>(*mesh_.task(task));
  for (Lease& lease : stored->leases) lease.screened = false;
  Settings always;
  always.audit_budget = 1;
  Mesh upgraded(always);
  for (const char* const id : {"a", "b"}) {
    auto node = std::make_shared<Node>(*mesh_.node(id));
    node->leases = 0;
    upgraded.scheduler().restore(std::move(node));
  }
  upgraded.scheduler().restore(std::move(stored));
  upgraded.scheduler().start(upgraded.now());
  for (const Offer& offer : offers) ASSERT_TRUE(upgraded.report(offer, RunStatus::ok).has_value());
  EXPECT_EQ(upgraded.task(task)->status, TaskStatus::completed);
}

// --- Served offences

/// The node "a" of token 1 has been caught once, and has served its probation.
class ServedOffences : public Probation {
 protected:
  ServedOffences() {
    refute("a");
    mesh_.add_node_of("lab", "sharer", 1);
    serve("a");
    serve("sharer");
  }

  std::uint32_t left(const std::string& node) { return mesh_.node(node)->probation_left(); }

  void serve(const std::string& node) {
    for (std::uint32_t i = left(node); i > 0; --i) recheck(node, "truth");
  }

  void remove(const std::string& node) {
    ASSERT_TRUE(mesh_.scheduler().remove_node(mesh_.now(), NodeId{node}).has_value());
    mesh_.turn();
  }
};

TEST_F(ServedOffences, LengthenTheProbationOfEachNewNameButStartNone) {
  for (const std::uint32_t length : {40U, 80U, 160U}) {
    mesh_.restart();
    EXPECT_FALSE(mesh_.add_node_of("lab", "renamed", 1)->is_on_probation());
    refute("renamed");
    ASSERT_EQ(left("renamed"), length);
    serve("renamed");
    remove("renamed");
  }
}

TEST_F(ServedOffences, CountOnceAndOnlyForTheirToken) {
  refute("sharer");
  EXPECT_EQ(left("sharer"), 40U);
  refute("b");
  EXPECT_EQ(left("b"), 20U);
}

TEST_F(ServedOffences, DoNotLengthenASharedProbationButKeepGrowing) {
  mesh_.add_node_of("lab", "spare", 1);
  mesh_.add_node_of("lab", "second", 1);
  refute("second");
  EXPECT_EQ(left("spare"), 20U);
  remove("second");
  mesh_.restart();
  EXPECT_EQ(mesh_.add_node_of("lab", "third", 1)->probation_left(), 20U);
  refute("third");
  EXPECT_EQ(left("third"), 80U);
}

TEST_F(ServedOffences, GrowWhenAnEphemeralNodeIsCaughtAfterItHasLeft) {
  Registration brief = mesh_.node("a")->registration;
  brief.id.value = "brief";
  brief.ephemeral = true;
  mesh_.add_node(std::move(brief));
  const TaskPtr task = submit({.mode = VerificationMode::recheck});
  answer("brief", "lie");
  remove("brief");
  mesh_.run_again(task, RunStatus::ok, "truth");
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task->id).has_value());
  mesh_.turn();
  mesh_.restart();
  refute("a");
  EXPECT_EQ(left("a"), 80U);
}

// --- Audits

/// A mesh that audits every quorum of newcomers.
class Audited : public Probation {
 protected:
  Audited() : Probation(settings()) {}

  static Settings settings() {
    Settings settings;
    settings.audit_budget = 1;
    return settings;
  }

  TaskPtr agree_on(const std::string& text) {
    const TaskPtr task = submit(kWithReferee);
    answer("a", text);
    answer("b", text);
    return task;
  }

  /// Returns a quorum that agrees while the coordinator is auditing another.
  TaskPtr agree_while_busy(const std::string& text) {
    agree_on("truth");
    appear("c");
    return agree_on(text);
  }
};

TEST_F(Audited, TheCoordinatorConfirmsAnHonestQuorum) {
  const TaskPtr task = agree_on("truth");
  EXPECT_EQ(purpose_of_rerun(*mesh_.task(task)), RerunPurpose::audit);
  mesh_.run_again(task, RunStatus::ok, "truth");
  EXPECT_EQ(output(task), "truth");
  EXPECT_TRUE(mesh_.task(task)->checks.is_confirmed_by_rerun());
}

TEST_F(Audited, NodesThatLieTogetherAreCaught) {
  const TaskPtr task = agree_on("lie");
  mesh_.run_again(task, RunStatus::ok, "truth");
  EXPECT_EQ(mesh_.offences().size(), 2U);
  mesh_.pass(Duration(3'000));
  answer("c", "truth");
  mesh_.run_again(task, RunStatus::ok, "truth");
  EXPECT_EQ(output(task), "truth");
}

TEST_F(Audited, AFurtherNodeAuditsWhileTheCoordinatorIsBusy) {
  const TaskPtr task = agree_while_busy("truth");
  answer("c", "truth");
  EXPECT_EQ(output(task), "truth");
  EXPECT_FALSE(mesh_.task(task)->checks.is_confirmed_by_rerun());
  EXPECT_EQ(mesh_.task(task)->node_results.size(), 3U);
}

TEST_F(Audited, AFurtherNodeAuditsIfTheCoordinatorIsTooSlow) {
  const TaskPtr task = agree_on("lie");
  appear("c");
  fail_to_run(task);
  answer("c", "truth");
  EXPECT_EQ(purpose_of_rerun(*mesh_.task(task)), RerunPurpose::dispute);
}

TEST_F(Audited, AnAuditorThatLiesOnlyCallsTheReferee) {
  const TaskPtr task = agree_while_busy("truth");
  answer("c", "lie");
  EXPECT_TRUE(mesh_.offences().empty());
  mesh_.run_again(task, RunStatus::ok, "truth");
  EXPECT_EQ(output(task), "truth");
  ASSERT_EQ(mesh_.offences().size(), 1U);
  EXPECT_EQ(mesh_.offences()[0].node.value, "c");
}

TEST_F(Audited, AQuorumStandsIfNobodyCanAuditIt) {
  const TaskPtr task = agree_on("truth");
  fail_to_run(task);
  EXPECT_EQ(output(task), "truth");
  EXPECT_FALSE(mesh_.task(task)->checks.is_confirmed_by_rerun());
}

TEST_F(Audited, AQuorumStandsIfItsAuditorVanishes) {
  const TaskPtr task = agree_while_busy("truth");
  ASSERT_EQ(mesh_.lease("c").size(), 1U);
  mesh_.pass(Duration(30'000));
  EXPECT_EQ(output(task), "truth");
}

TEST_F(Audited, AQuorumStandsAtOnceIfItsOnlyAuditorFails) {
  for (const RunStatus outcome : {RunStatus::handed_back, RunStatus::timeout}) {
    const TaskPtr task = agree_while_busy("truth");
    ASSERT_TRUE(mesh_.report(mesh_.lease("c").at(0), outcome).has_value());
    EXPECT_EQ(output(task), "truth");
    mesh_.pass(Duration(6'000));  // The node no longer counts as present.
    mesh_.turn();
    mesh_.pass(Duration(6'000));
  }
}

TEST_F(Audited, AQuorumWithoutARefereeIsNot) {
  const TaskPtr task = submit(kVoted);
  answer("a", "truth");
  answer("b", "truth");
  EXPECT_EQ(output(task), "truth");
}

TEST(AuditBudget, IsKeptEvenIfAllNodesAreNewcomers) {
  constexpr int kTasks = 2'000;
  Mesh mesh{Settings()};
  for (int i = 0; i < kTasks; ++i) {
    TaskSpec spec;
    spec.verification = kWithReferee;
    const TaskPtr task = mesh.submit(std::move(spec));
    for (const char* const id : {"a", "b"}) {
      mesh.add_node(id);
      ASSERT_TRUE(mesh.report(mesh.lease(id).at(0), RunStatus::ok).has_value());
    }
    if (mesh.task(task)->checks.is_rerun_due()) mesh.run_again(task, RunStatus::ok);
    for (const char* const id : {"a", "b"}) {
      ASSERT_TRUE(mesh.scheduler().remove_node(mesh.now(), NodeId{id}).has_value());
    }
  }
  EXPECT_NEAR(mesh.scheduler().counts().trust.audits_by_coordinator, 0.1 * kTasks + 20, 20);
}

}  // namespace
}  // namespace vcp::scheduler
