// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "mesh.hpp"
#include "stretches/long_mesh.hpp"

namespace vcp::scheduler {
namespace {

class Sets : public testing::Test {
 protected:
  SetPtr make(std::uint32_t tasks, OnFailure on_failure = OnFailure::keep_going) {
    const SetPtr set =
        mesh_.scheduler().create_set(mesh_.now(), {.tasks = tasks, .on_failure = on_failure});
    mesh_.turn();
    return set;
  }

  static TaskSpec in(const SetPtr& set, std::uint32_t index = SetPosition::kNext) {
    TaskSpec spec;
    spec.set = SetPosition{.set = set->id, .index = index};
    return spec;
  }

  [[nodiscard]] SetPtr now(const SetPtr& set) { return mesh_.scheduler().find_set(set->id); }

  void end_next(RunStatus outcome) {
    const auto offers = mesh_.lease("a");
    ASSERT_EQ(offers.size(), 1);
    ASSERT_TRUE(mesh_.report(offers.front(), outcome));
  }

  Mesh mesh_;
};

TEST_F(Sets, CountTheirTasks) {
  mesh_.add_node("a");
  const SetPtr set = make(3);
  for (int i = 0; i < 3; ++i) mesh_.submit(in(set));
  end_next(RunStatus::ok);
  end_next(RunStatus::trap);
  const auto running = mesh_.lease("a");
  EXPECT_EQ(now(set)->submitted, 3);
  EXPECT_EQ(now(set)->running, 1);
  EXPECT_EQ(now(set)->completed, 1);
  EXPECT_EQ(now(set)->failed, 1);
  EXPECT_EQ(now(set)->status(), SetStatus::running);
  ASSERT_TRUE(mesh_.report(running.front(), RunStatus::ok));
  EXPECT_EQ(now(set)->running, 0);
  EXPECT_EQ(now(set)->status(), SetStatus::failed);
}

TEST_F(Sets, GiveTheirTasksTheNextIndexAndNoOther) {
  const SetPtr set = make(2);
  EXPECT_EQ(mesh_.submit(in(set))->spec->set->index, 0);
  EXPECT_EQ(mesh_.scheduler().submit(mesh_.now(), in(set, 0)).error().code, Code::conflict);
  EXPECT_EQ(mesh_.scheduler().submit(mesh_.now(), in(set, 2)).error().code, Code::conflict);
  EXPECT_EQ(mesh_.submit(in(set, 1))->spec->set->index, 1);
  EXPECT_EQ(mesh_.scheduler().submit(mesh_.now(), in(set)).error().code, Code::conflict);
}

TEST_F(Sets, OfOtherOwnersAreNotThere) {
  TaskSpec spec = in(make(1));
  spec.owner = "another";
  EXPECT_EQ(mesh_.scheduler().submit(mesh_.now(), std::move(spec)).error().code, Code::invalid);
}

TEST_F(Sets, AreCancelledAPartAtATime) {
  constexpr std::uint32_t kTasks = 2'500;
  const SetPtr set = make(kTasks);
  for (std::uint32_t i = 0; i < kTasks; ++i) {
    ASSERT_TRUE(mesh_.scheduler().submit(mesh_.now(), in(set)));
  }
  ASSERT_TRUE(mesh_.scheduler().cancel_set(mesh_.now(), set->id));
  EXPECT_GT(now(set)->cancelled, 0);
  EXPECT_LT(now(set)->cancelled, kTasks);
  EXPECT_EQ(mesh_.scheduler().submit(mesh_.now(), in(set)).error().code, Code::conflict);
  for (int turn = 0; turn < 3; ++turn) mesh_.turn();
  EXPECT_EQ(now(set)->cancelled, kTasks);
  EXPECT_EQ(now(set)->status(), SetStatus::cancelled);
  EXPECT_EQ(mesh_.scheduler().next_event(), std::nullopt);
}

TEST_F(Sets, EndWithWhatWasSubmittedWhenTheyAreCancelled) {
  const SetPtr set = make(5);
  mesh_.submit(in(set));
  ASSERT_TRUE(mesh_.scheduler().cancel_set(mesh_.now(), set->id));
  EXPECT_EQ(now(set)->spec.tasks, 1);
  EXPECT_TRUE(now(set)->has_ended());
  EXPECT_EQ(mesh_.scheduler().cancel_set(mesh_.now(), set->id).error().code, Code::conflict);
}

TEST_F(Sets, NeverCompleteARunThatWasCancelledBetweenTwoSegments) {
  mesh_.add_node(LongMesh::registration_of("a"));
  TaskSpec spec;
  spec.segments = 3;
  spec.limits.files_bytes = 100;
  const SetId run = mesh_.submit(std::move(spec))->spec->set->set;
  Report report = Mesh::report_of(mesh_.lease("a").at(0), RunStatus::ok);
  report.result.exit_code = model::kNextSegment;
  report.result.written = WrittenFiles();
  report.result.segment = Segment();
  Scheduler& scheduler = mesh_.scheduler();
  ASSERT_TRUE(scheduler.report(mesh_.now(), report).value()->wants_next());
  ASSERT_TRUE(scheduler.cancel_set(mesh_.now(), run));
  EXPECT_TRUE(scheduler.continue_runs(mesh_.now()).empty());
  mesh_.turn();
  const SetPtr retried = scheduler.reopen_set(mesh_.now(), run).value();
  EXPECT_EQ(retried->completed, 1);
  EXPECT_EQ(retried->status(), SetStatus::cancelled);
}

TEST_F(Sets, MayCancelTheRestWhenATaskFails) {
  mesh_.add_node("a");
  const SetPtr set = make(3, OnFailure::cancel);
  for (int i = 0; i < 3; ++i) mesh_.submit(in(set));
  end_next(RunStatus::trap);
  EXPECT_EQ(now(set)->cancelled, 2);
  EXPECT_EQ(now(set)->status(), SetStatus::failed);
}

TEST_F(Sets, TakeAFailedTaskAgainInItsPlace) {
  mesh_.add_node("a");
  const SetPtr set = make(1);
  const TaskPtr first = mesh_.submit(in(set));
  end_next(RunStatus::trap);
  ASSERT_TRUE(mesh_.scheduler().reopen_set(mesh_.now(), set->id));
  const auto again =
      mesh_.scheduler().submit(mesh_.now(), TaskSpec(*first->spec), TaskStatus::failed);
  ASSERT_TRUE(again);
  EXPECT_EQ((*again)->spec->set->index, 0);
  EXPECT_EQ(now(set)->failed, 0);
  end_next(RunStatus::ok);
  EXPECT_EQ(now(set)->status(), SetStatus::completed);
}

TEST_F(Sets, SayHowLongTheyWillTake) {
  mesh_.add_node("a");
  const SetPtr set = make(4);
  for (int i = 0; i < 4; ++i) mesh_.submit(in(set));
  EXPECT_EQ(now(set)->time_left(mesh_.now()), std::nullopt);
  const auto offers = mesh_.lease("a");
  mesh_.pass(Duration(10'000));
  ASSERT_TRUE(mesh_.report(offers.front(), RunStatus::ok));
  EXPECT_EQ(now(set)->time_left(mesh_.now()), Duration(30'000));
}

// --- Tasks with predecessors

class After : public Sets {
 protected:
  static TaskSpec after(std::vector<WorkId> work, AfterFailure on_failure = AfterFailure::cancel) {
    TaskSpec spec;
    spec.after = model::After{.work = std::move(work), .on_failure = on_failure};
    return spec;
  }
  static WorkId id(const TaskPtr& task) { return {task->id.bytes}; }
  static WorkId id(const SetPtr& set) { return {set->id.bytes}; }

  [[nodiscard]] WaitStatus wait_status(const TaskPtr& task) {
    return mesh_.scheduler().wait_status(mesh_.now(), task->id);
  }
};

TEST_F(After, TheyWaitForAllOfThem) {
  mesh_.add_node("a");
  const TaskPtr first = mesh_.submit();
  const TaskPtr second = mesh_.submit();
  const TaskPtr last = mesh_.submit(after({id(first), id(second)}));
  EXPECT_EQ(wait_status(last).tasks_before, (std::vector{first->id, second->id}));
  end_next(RunStatus::ok);
  EXPECT_EQ(wait_status(last).waiting_for, WaitReason::other_tasks);
  end_next(RunStatus::ok);
  const auto offers = mesh_.lease("a");
  ASSERT_EQ(offers.size(), 1);
  EXPECT_EQ(offers.front().task->id, last->id);
}

TEST_F(After, TheyWaitForTheWholeSet) {
  mesh_.add_node("a");
  const SetPtr set = make(2);
  const TaskPtr last = mesh_.submit(after({id(set)}));
  mesh_.submit(in(set));
  end_next(RunStatus::ok);
  EXPECT_TRUE(mesh_.lease("a").empty());
  EXPECT_EQ(wait_status(last).sets_before, std::vector{set->id});
  mesh_.submit(in(set));
  end_next(RunStatus::ok);
  EXPECT_EQ(mesh_.lease("a").size(), 1);
}

TEST_F(After, TheyRunAfterASetThatWasReopenedAndOutlastsTheirOtherPredecessor) {
  mesh_.add_node("a");
  const SetPtr set = make(1);
  const TaskPtr row = mesh_.submit(in(set));
  const TaskPtr other = mesh_.submit();
  const TaskPtr last = mesh_.submit(after({id(set), id(other)}, AfterFailure::run));
  end_next(RunStatus::trap);
  ASSERT_TRUE(mesh_.scheduler().reopen_set(mesh_.now(), set->id));
  ASSERT_TRUE(mesh_.scheduler().submit(mesh_.now(), TaskSpec(*row->spec), TaskStatus::failed));
  end_next(RunStatus::ok);
  ASSERT_EQ(mesh_.task(other)->status, TaskStatus::completed);
  end_next(RunStatus::ok);
  ASSERT_EQ(now(set)->status(), SetStatus::completed);
  end_next(RunStatus::ok);
  EXPECT_EQ(mesh_.task(last)->status, TaskStatus::completed);
}

TEST_F(After, TheyBorrowNoFilesFromASetThatWasReopenedUntilItEndsAgain) {
  mesh_.add_node("a");
  const SetPtr set = make(1);
  const TaskPtr row = mesh_.submit(in(set));
  end_next(RunStatus::trap);
  std::vector<TaskId> begun;
  mesh_.observe([&begun](const Changes& changes) {
    for (const TaskPtr& task : changes.to_begin) begun.push_back(task->id);
  });
  TaskSpec spec = after({id(set)}, AfterFailure::run);
  spec.borrowed =
      std::vector<model::BorrowedFiles>{{.path = "in", .from = id(set), .from_path = ""}};
  Scheduler& scheduler = mesh_.scheduler();
  const TaskId borrower = scheduler.submit(mesh_.now(), std::move(spec)).value()->id;
  ASSERT_TRUE(scheduler.reopen_set(mesh_.now(), set->id));
  ASSERT_TRUE(scheduler.submit(mesh_.now(), TaskSpec(*row->spec), TaskStatus::failed));
  mesh_.turn();
  EXPECT_TRUE(begun.empty());
  end_next(RunStatus::ok);
  EXPECT_EQ(begun, std::vector{borrower});
}

TEST_F(After, AFailureCancelsThemOneAfterTheOther) {
  mesh_.add_node("a");
  const TaskPtr first = mesh_.submit();
  const TaskPtr second = mesh_.submit(after({id(first)}));
  const TaskPtr third = mesh_.submit(after({id(second)}));
  end_next(RunStatus::trap);
  EXPECT_EQ(mesh_.task(second)->status, TaskStatus::cancelled);
  EXPECT_NE(mesh_.task(second)->detail.find(first->id.to_string()), std::string::npos);
  EXPECT_EQ(mesh_.task(third)->status, TaskStatus::cancelled);
}

TEST_F(After, NoneOfThousandsStartsIfTheLaterOfTwoPredecessorsFails) {
  mesh_.add_node("a", 2);
  mesh_.add_node("b");
  const TaskPtr first = mesh_.submit();
  const TaskPtr second = mesh_.submit();
  const Offer completing = mesh_.lease("a").at(0);
  ASSERT_EQ(completing.task->id, first->id);
  TaskPtr last;
  for (int i = 0; i < 3'000; ++i) last = mesh_.submit(after({id(first), id(second)}));
  ASSERT_EQ(mesh_.lease("a").at(0).task->id, second->id);
  const PollId idle = mesh_.wait_for_lease("b");
  ASSERT_TRUE(
      mesh_.scheduler().report(mesh_.now(), Mesh::report_of(completing, RunStatus::ok, "")));
  ASSERT_TRUE(mesh_.scheduler().cancel(mesh_.now(), second->id));
  for (int i = 0; i < 10; ++i) mesh_.turn();
  EXPECT_FALSE(mesh_.answered(idle));
  EXPECT_EQ(mesh_.task(last)->status, TaskStatus::cancelled);
}

TEST_F(After, TheyRunInAnyCaseIfTheyAreToldTo) {
  mesh_.add_node("a");
  const TaskPtr first = mesh_.submit();
  mesh_.submit(after({id(first)}, AfterFailure::run));
  end_next(RunStatus::trap);
  EXPECT_EQ(mesh_.lease("a").size(), 1);
}

TEST_F(After, NoCircleCanForm) {
  const SetPtr set = make(2);
  const TaskPtr later = mesh_.submit(after({id(set)}));
  const auto refused = [&](const WorkId& before) {
    TaskSpec spec = after({before});
    spec.set = SetPosition{.set = set->id};
    const auto task = mesh_.scheduler().submit(mesh_.now(), std::move(spec));
    return !task && task.error().fields.front().pointer == "/after/0";
  };
  EXPECT_TRUE(refused(id(set)));
  EXPECT_TRUE(refused(id(later)));
  EXPECT_FALSE(refused(id(mesh_.submit(in(set)))));
}

TEST_F(After, ARestartDecidesWhatWasLeftOpen) {
  SeededRandom random(3);
  Scheduler scheduler({}, random);
  const auto restore = [&](TaskSpec spec) {
    auto task = std::make_shared<Task>();
    task->id = UuidSource(random).next<TaskId>(mesh_.now());
    task->spec = std::make_shared<const TaskSpec>(std::move(spec));
    scheduler.restore(task);
    return TaskPtr(task);
  };
  const TaskId failed = UuidSource(random).next<TaskId>(mesh_.now());
  const TaskPtr active = restore({});
  const TaskPtr hopeless = restore(after({{failed.bytes}}));
  const TaskPtr waiting = restore(after({id(active)}));
  scheduler.restore_failure(failed);
  scheduler.start(mesh_.now());
  scheduler.place(mesh_.now());
  EXPECT_EQ(scheduler.find_task(hopeless->id)->status, TaskStatus::cancelled);
  EXPECT_EQ(scheduler.wait_status(mesh_.now(), waiting->id).tasks_before, std::vector{active->id});
}

}  // namespace
}  // namespace vcp::scheduler
