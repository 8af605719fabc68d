// SPDX-License-Identifier: Apache-2.0
#include "server/fixture.hpp"

namespace vcp::server {
namespace {

using model::TaskPtr;
using store::Table;

constexpr std::chrono::hours kDay{24};

class Retention : public CoordinatorTest {
 protected:
  void reopen_with(std::optional<Duration> age, std::optional<std::uint64_t> number) {
    options_.keep.ended_for = age;
    options_.keep.ended_tasks = number;
    open();
    ASSERT_TRUE(await(add_node("node")).has_value());
  }

  TaskPtr failed_task() {
    const TaskPtr task = await(submit()).value();
    const Offers offers = await(lease("node")).value();
    return await(report(offers.at(0), RunStatus::trap)).value();
  }

  TaskPtr end_later(const TaskPtr& task) {
    pass(Duration(10));
    return await(cancel(task->id)).value();
  }

  /// Ends a new task, and waits until only `kept` are left.
  TaskPtr end_another(std::size_t kept) {
    TaskPtr task = end_later(await(submit()).value());
    run_until_kept(kept);
    return task;
  }

  void run_until_kept(std::size_t count) {
    run_until([&] { return records(Table::finished) == count; });
  }

  bool is_there(const TaskPtr& task) {
    return parts_->services.views.tasks.find(task->id).value() != nullptr;
  }
};

TEST_F(Retention, KeepsEverythingUnlessToldOtherwise) {
  reopen_with({}, {});
  const TaskPtr task = completed_task();
  pass(1'000 * kDay);
  settle();
  EXPECT_TRUE(is_there(task));
}

TEST_F(Retention, DeletesWhatEndedTooLongAgo) {
  reopen_with(2 * kDay, {});
  const TaskPtr old = completed_task();
  pass(kDay);
  const TaskPtr young = await(submit()).value();  // its node is offline by now
  ASSERT_TRUE(await(cancel(young->id)).has_value());
  pass(kDay);
  run_until_kept(1);
  EXPECT_FALSE(is_there(old));
  EXPECT_TRUE(is_there(young));
  EXPECT_EQ(records(Table::by_owner), 1U);
}

TEST_F(Retention, CountsAgeFromTheEndOfATask) {
  reopen_with(2 * kDay, {});
  const TaskPtr waiting = await(submit()).value();
  pass(2 * kDay);
  ASSERT_TRUE(await(cancel(waiting->id)).has_value());
  pass(kDay);
  settle();
  EXPECT_TRUE(is_there(waiting));
}

TEST_F(Retention, DeletesTheOldestOfTooMany) {
  reopen_with({}, 2);
  std::vector<TaskPtr> tasks;
  for (int i = 0; i < 5; ++i) tasks.push_back(completed_task());
  run_until_kept(2);
  EXPECT_FALSE(is_there(tasks[2]));
  EXPECT_TRUE(is_there(tasks[3]));
  EXPECT_TRUE(is_there(tasks[4]));
}

TEST_F(Retention, DeletesATaskThatEndsBehindTheScanInItsTurn) {
  reopen_with({}, 2);
  const TaskPtr slow = await(submit()).value();
  for (const std::size_t kept : {1U, 2U, 2U}) end_another(kept);
  end_later(slow);
  end_another(2);
  EXPECT_TRUE(is_there(slow));
  end_another(2);
  EXPECT_FALSE(is_there(slow));
}

TEST_F(Retention, DeletesASetThatWasPassedWhileItRanInItsTurn) {
  reopen_with({}, 3);
  model::TaskSpec row = spec("ann");
  const auto create_set = [&row](Transaction& transaction) {
    model::SetSpec set;
    set.owner = "ann";
    set.tasks = 2;
    row.set = model::SetPosition{.set = transaction.scheduler.create_set(transaction.now, set)->id};
  };
  ASSERT_TRUE(await(run(create_set)).has_value());
  const TaskPtr first = end_later(await(submit(row)).value());
  const TaskPtr second = await(submit(row)).value();
  for (const std::size_t kept : {2U, 3U, 3U}) end_another(kept);
  end_later(second);
  const TaskPtr newer = end_another(3);
  EXPECT_TRUE(is_there(first));
  end_another(2);
  EXPECT_TRUE(is_there(newer));
  EXPECT_EQ(records(Table::sets), 0U);
}

TEST_F(Retention, DeletesFromEveryTable) {
  reopen_with(kDay, {});
  failed_task();
  pass(2 * kDay);
  run_until_kept(0);
  EXPECT_EQ(records(Table::by_owner), 0U);
  EXPECT_EQ(records(Table::dead), 0U);
}

TEST_F(Retention, LeavesTheTotalsAsTheyAre) {
  reopen_with({}, 1);
  for (int i = 0; i < 4; ++i) completed_task();
  run_until_kept(1);
  EXPECT_EQ(parts_->consumers.statistics.read().ended.completed, 4U);
  open();
  EXPECT_EQ(parts_->consumers.statistics.read().ended.completed, 4U);
  EXPECT_EQ(parts_->consumers.statistics.read().ended.kept(), 1U);
}

TEST_F(Retention, ListsNothingThatIsDeleted) {
  reopen_with({}, 1);
  for (int i = 0; i < 3; ++i) completed_task();
  run_until_kept(1);
  EXPECT_EQ(parts_->services.views.tasks.list({}, {}, 10).value().tasks.size(), 1U);
}

TEST_F(Retention, ReleasesTheInputThatNothingElseNeeds) {
  reopen_with(kDay, {});
  std::optional<Contents::Pin> pin = parts_->services.contents.put(std::string(100, 'x')).value();
  const Digest digest = pin->digest();
  model::TaskSpec wanted = spec("ann");
  wanted.input = {.bytes = {}, .content = digest, .size = 100};
  const TaskPtr task = await(submit(std::move(wanted))).value();
  pin.reset();
  ASSERT_TRUE(await(cancel(task->id)).has_value());
  ASSERT_TRUE(files_.size(digest).has_value());
  pass(2 * kDay);
  run_until([&] { return !files_.size(digest).has_value(); });
  EXPECT_EQ(records(Table::content), 0U);
}

TEST_F(Retention, TakesMoreThanOneSweepForMany) {
  reopen_with(kDay, {});
  constexpr std::size_t kMany = 2'500;
  const auto submit_many = [](Transaction& transaction) {
    for (std::size_t i = 0; i < kMany; ++i) {
      const TaskPtr task = submit_task(transaction, spec("ann")).value();
      EXPECT_TRUE(CancelTask{task->id}.run(transaction).has_value());
    }
  };
  ASSERT_TRUE(await(run(submit_many)).has_value());
  ASSERT_EQ(records(Table::finished), kMany);
  pass(2 * kDay);
  run_until_kept(0);
  EXPECT_EQ(parts_->consumers.statistics.read().ended.cancelled, kMany);
}

}  // namespace
}  // namespace vcp::server
