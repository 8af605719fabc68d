// SPDX-License-Identifier: Apache-2.0
// Tests when a repair needs the coordinator's run, and how its set counts it.
#include "vcp/model/repair.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "baited_mesh.hpp"
#include "scheduler/stretches/long_mesh.hpp"

namespace vcp::scheduler {
namespace {

TaskSpec spec_to_repair(const Task& old) {
  TaskSpec spec = *old.spec;
  make_repair_of(old, spec);
  return spec;
}

class Repairs : public testing::Test {
 protected:
  Repairs() {
    for (const char* const id : {"a", "b", "c", "d"}) mesh_.add_node(LongMesh::registration_of(id));
  }

  void answer(const std::string& node, const std::string& text, RunStatus outcome = RunStatus::ok) {
    ASSERT_TRUE(mesh_.report(mesh_.lease(node).at(0), outcome, text).has_value());
  }

  /// Completes a task with the word of the node "a", and submits its repair.
  TaskPtr repair(const std::string& old_text, TaskSpec spec = {}) {
    const TaskPtr old = mesh_.submit(std::move(spec));
    answer("a", old_text);
    return repair_of(old);
  }

  TaskPtr repair_of(const TaskPtr& old) {
    EXPECT_TRUE(is_final(status(old)));
    return mesh_.submit(spec_to_repair(*mesh_.task(old)));
  }

  /// Lets the coordinator's run judge one result of the node.
  void recheck(const std::string& node, const std::string& text) {
    TaskSpec spec;
    spec.verification.mode = VerificationMode::recheck;
    const TaskPtr task = mesh_.submit(std::move(spec));
    answer(node, text);
    confirm(task, "truth");
    static_cast<void>(mesh_.scheduler().cancel(mesh_.now(), task->id));
    mesh_.turn();
  }

  void confirm(const TaskPtr& task, const std::string& text, RunStatus outcome = RunStatus::ok) {
    ASSERT_EQ(status(task), TaskStatus::verifying);
    mesh_.run_again(task, outcome, text);
  }

  void fail_to_run(const TaskPtr& task) {
    ASSERT_EQ(status(task), TaskStatus::verifying);
    Verdict verdict;
    verdict.undecided = "too slow";
    mesh_.scheduler().verified(mesh_.now(), task->id, verdict);
    mesh_.turn();
  }

  /// Returns the repair of a quorum that was right, in which two nodes have agreed on `text`.
  TaskPtr repair_quorum_with(const std::string& text) {
    TaskSpec spec;
    spec.verification = {.mode = VerificationMode::quorum, .adaptive = false};
    const TaskPtr old = mesh_.submit(std::move(spec));
    for (const char* const node : {"a", "b"}) answer(node, "truth");
    TaskPtr task = repair_of(old);
    for (const char* const node : {"c", "d"}) answer(node, text);
    return task;
  }

  [[nodiscard]] TaskStatus status(const TaskPtr& task) const { return mesh_.task(task)->status; }

  /// Returns what the repair has done to the old result.
  [[nodiscard]] std::string effect(const TaskPtr& task) const {
    const TaskPtr now = mesh_.task(task);
    if (!is_final(now->status)) return "open";
    if (!replaces_result(*now)) return "left";
    return changes_result(*now) ? "changed" : "confirmed";
  }

  Mesh mesh_;
};

TEST_F(Repairs, AnEqualResultNeedsNoRunOfTheCoordinator) {
  const TaskPtr task = repair("truth");
  answer("b", "truth");
  EXPECT_EQ(effect(task), "confirmed");
  EXPECT_EQ(effect(repair_quorum_with("truth")), "confirmed");
}

TEST_F(Repairs, ADifferingResultCountsAfterTheCoordinatorsRun) {
  const TaskPtr task = repair("lie");
  answer("b", "truth");
  confirm(task, "truth");
  EXPECT_EQ(effect(task), "changed");
}

TEST_F(Repairs, ALieIsRefutedAndAnotherNodeConfirmsTheOldResult) {
  const TaskPtr task = repair("truth");
  answer("b", "lie");
  confirm(task, "truth");
  EXPECT_TRUE(mesh_.node("b")->is_on_probation());
  mesh_.pass(Duration(3'000));
  answer("c", "truth");
  confirm(task, "truth");
  EXPECT_EQ(effect(task), "confirmed");
}

TEST_F(Repairs, AWholeQuorumCannotChangeTheResult) {
  const TaskPtr task = repair_quorum_with("lie");
  confirm(task, "truth");
  EXPECT_EQ(effect(task), "open");
  EXPECT_EQ(mesh_.offences().size(), 2U);
}

TEST_F(Repairs, TheOldResultStaysIfTheCoordinatorCannotRun) {
  const TaskPtr alone = repair("truth");
  answer("b", "lie");
  fail_to_run(alone);
  EXPECT_EQ(effect(alone), "left");
  mesh_.pass(Duration(3'000));
  const TaskPtr voted = repair_quorum_with("lie");
  fail_to_run(voted);
  EXPECT_EQ(effect(voted), "left");
}

TEST_F(Repairs, AFailureReplacesTheResultOnceTheCoordinatorConfirmsIt) {
  const TaskPtr task = repair("lie");
  answer("b", "", RunStatus::trap);
  confirm(task, "", RunStatus::trap);
  EXPECT_EQ(status(task), TaskStatus::failed);
  EXPECT_EQ(effect(task), "changed");
}

TEST_F(Repairs, ANodeThatHasServedItsProbationCannotConfirmItsLie) {
  const TaskPtr old = mesh_.submit();
  answer("a", "lie");
  recheck("a", "lie");
  for (int i = 0; i < 20; ++i) recheck("a", "truth");
  ASSERT_FALSE(mesh_.node("a")->is_on_probation());
  const TaskPtr task = repair_of(old);
  answer("a", "lie");
  confirm(task, "truth");
  EXPECT_EQ(effect(task), "open");
  EXPECT_EQ(mesh_.node("a")->disputed, 2U);
}

TEST_F(Repairs, EachRankOfAGangIsComparedWithItsOwnOldResult) {
  const auto answer_ranks = [this](const char* first, const char* second) {
    for (const char* const node : {"a", "b"}) mesh_.wait_for_lease(node);
    for (const Offer& offer : mesh_.take_all()) {
      ASSERT_TRUE(mesh_.report(offer, RunStatus::ok, offer.lease.rank == 0 ? first : second));
    }
  };
  // The server combines the ranks' results, whether or not it has to run them.
  const auto assemble = [this](const TaskPtr& task) {
    Verdict verdict;
    verdict.assembled = std::make_shared<const TaskResult>();
    mesh_.scheduler().verified(mesh_.now(), task->id, verdict);
    mesh_.turn();
  };
  TaskSpec spec;
  spec.requirements.min_nodes = 2;
  const TaskPtr old = mesh_.submit(std::move(spec));
  answer_ranks("x", "y");
  assemble(old);

  const TaskPtr equal = repair_of(old);
  answer_ranks("x", "y");
  ASSERT_FALSE(mesh_.task(equal)->checks.is_rerun_due());
  assemble(equal);
  EXPECT_EQ(effect(equal), "confirmed");

  const TaskPtr swapped = repair_of(old);
  answer_ranks("y", "x");
  EXPECT_TRUE(mesh_.task(swapped)->checks.is_rerun_due());
  EXPECT_EQ(ranks_to_run(*mesh_.task(swapped)).size(), 2U);
}

TEST(RepairWithCheckpoints, TheCoordinatorChecksEveryStretch) {
  for (const bool was_wrong : {false, true}) {
    LongMesh mesh(20);
    mesh.join("first", {.lies_from = was_wrong ? 3 : kNever});
    mesh.begin(LongMesh::spec_of());
    const TaskPtr old = mesh.play();
    mesh.leave("first");
    mesh.join("partner", {.lies_from = 10});
    mesh.begin(spec_to_repair(*old));
    mesh.play_until([&mesh] { return !mesh.caught().empty(); });
    mesh.leave("partner");
    mesh.join("honest");
    mesh.expect_true_result();
    EXPECT_GT(mesh.rerun, 20U);
    EXPECT_TRUE(replaces_result(*mesh.current()));
    EXPECT_EQ(changes_result(*mesh.current()), was_wrong);
  }
}

// --- Sets

TEST_F(Repairs, AreRefusedUntilTheCancellationOfTheirSetIsOver) {
  constexpr std::uint32_t kRows = 1'500;  // One step cannot cancel them all.
  Scheduler& scheduler = mesh_.scheduler();
  const SetId set = scheduler.create_set(mesh_.now(), {.tasks = kRows})->id;
  TaskSpec row;
  row.set = SetPosition{.set = set};
  const TaskPtr old = mesh_.submit(row);
  answer("a", "truth");
  for (std::uint32_t i = 1; i < kRows; ++i) mesh_.submit(row);
  ASSERT_TRUE(scheduler.cancel_set(mesh_.now(), set).has_value());
  const auto refused = scheduler.submit(mesh_.now(), spec_to_repair(*mesh_.task(old)));
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().message, "the set is still being cancelled");
  mesh_.turn();
  const TaskPtr task = repair_of(old);
  answer("b", "truth");
  EXPECT_EQ(effect(task), "confirmed");
  EXPECT_EQ(scheduler.find_set(set)->status(), SetStatus::cancelled);
}

/// A completed set of one row with the result "old", whose repair has been submitted.
class RepairedSet : public Repairs {
 protected:
  RepairedSet() {
    SetSpec wanted;
    wanted.tasks = 1;
    id_ = mesh_.scheduler().create_set(mesh_.now(), std::move(wanted))->id;
    TaskSpec spec;
    spec.set = SetPosition{.set = id_};
    task_ = repair("old", std::move(spec));
  }

  SetPtr set() { return mesh_.scheduler().find_set(id_); }

  void expect_completed(std::uint32_t results_changed) {
    EXPECT_EQ(set()->status(), SetStatus::completed);
    EXPECT_EQ(set()->completed, 1U);
    EXPECT_EQ(set()->failed + set()->cancelled + set()->running + set()->repairing, 0U);
    EXPECT_EQ(set()->results_changed, results_changed);
  }

  SetId id_;
  TaskPtr task_;
};

TEST_F(RepairedSet, RunsAndCountsTheOldResultUntilTheRepairEnds) {
  EXPECT_EQ(set()->status(), SetStatus::running);
  EXPECT_EQ(set()->repairing, 1U);
  EXPECT_EQ(set()->completed, 1U);
  answer("b", "old");
  expect_completed(0);
}

TEST_F(RepairedSet, CountsAChangedResultOnceAcrossRestarts) {
  mesh_.restart();
  answer("b", "new");
  mesh_.restart();
  EXPECT_EQ(set()->repairing, 1U);
  confirm(task_, "new");
  expect_completed(1);
}

TEST_F(RepairedSet, CountsAConfirmedFailureInPlaceOfTheResult) {
  answer("b", "", RunStatus::trap);
  confirm(task_, "", RunStatus::trap);
  EXPECT_EQ(set()->status(), SetStatus::failed);
  EXPECT_EQ(set()->completed, 0U);
  EXPECT_EQ(set()->results_changed, 1U);
}

TEST_F(RepairedSet, StopsASuccessorThatStillWaitedWhenItFailed) {
  answer("b", "old");
  const TaskPtr other = mesh_.submit();
  const Offer held = mesh_.lease("d").at(0);
  TaskSpec spec;
  spec.after = model::After{.work = {{id_.bytes}, {other->id.bytes}}};
  const TaskPtr successor = mesh_.submit(std::move(spec));
  const TaskPtr second = repair_of(task_);
  answer("c", "", RunStatus::trap);
  confirm(second, "", RunStatus::trap);
  ASSERT_EQ(set()->status(), SetStatus::failed);
  ASSERT_TRUE(mesh_.report(held, RunStatus::ok).has_value());
  EXPECT_EQ(status(successor), TaskStatus::cancelled);
}

TEST_F(RepairedSet, StopsASuccessorThatHadNotBorrowedItsFilesWhenItFailed) {
  answer("b", "old");
  TaskSpec spec;
  spec.after = model::After{.work = {{id_.bytes}}};
  spec.borrowed =
      std::vector<model::BorrowedFiles>{{.path = "in", .from = {id_.bytes}, .from_path = ""}};
  std::vector<TaskPtr> ahead(10);  // Their file lists leave no room for another.
  for (TaskPtr& task : ahead) task = mesh_.submit(spec);
  const TaskPtr successor = mesh_.submit(spec);
  const TaskPtr second = repair_of(task_);
  answer("c", "", RunStatus::trap);
  confirm(second, "", RunStatus::trap);
  for (const TaskPtr& task : ahead) ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task->id));
  mesh_.turn();
  mesh_.turn();
  EXPECT_EQ(status(successor), TaskStatus::cancelled);
}

TEST_F(RepairedSet, StaysCompletedIfTheRepairFails) {
  answer("b", "new");
  fail_to_run(task_);
  expect_completed(0);
}

TEST_F(RepairedSet, StaysCompletedIfTheRepairIsCancelled) {
  answer("b", "new");
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), task_->id).has_value());
  mesh_.turn();
  EXPECT_EQ(effect(task_), "left");
  expect_completed(0);
}

TEST_F(RepairedSet, StaysCompletedIfItIsCancelled) {
  ASSERT_TRUE(mesh_.scheduler().cancel_set(mesh_.now(), id_).has_value());
  mesh_.turn();
  EXPECT_EQ(status(task_), TaskStatus::cancelled);
  expect_completed(0);
}

// --- A short run of `sim_cheats --only repair`

TEST(DeliberateLie, TurnsRightRowsWrongInARerunButNotInARepair) {
  using baited_mesh::Remedy;
  for (const baited_mesh::Mode& mode : baited_mesh::kModes) {
    EXPECT_GT(simulate(mode, Remedy::rerun, 500, 2).turned_wrong, 0U) << mode.name;
    const baited_mesh::Figures repaired = simulate(mode, Remedy::repair, 500, 2);
    EXPECT_GT(repaired.lied_about, 0U) << mode.name;
    EXPECT_EQ(repaired.turned_wrong, 0U) << mode.name;
    EXPECT_LE(repaired.not_replaced, repaired.suspect / 10) << mode.name;
    const baited_mesh::Figures checked = simulate(mode, Remedy::check_and_repair, 500, 1);
    EXPECT_GT(checked.lied_about, 0U) << mode.name;
    EXPECT_EQ(checked.turned_wrong + checked.framed, 0U) << mode.name;
  }
}

}  // namespace
}  // namespace vcp::scheduler
