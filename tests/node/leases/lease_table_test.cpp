// SPDX-License-Identifier: Apache-2.0
#include "leases/lease_table.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <future>
#include <thread>

namespace vcp::node {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::UnorderedElementsAre;

constexpr Load::Seconds kQuick{0.001};

Lease sized_lease(std::uint64_t epoch, std::uint32_t memory_mb = 10) {
  Lease made;
  made.task_id = "t" + std::to_string(epoch);
  made.epoch = Epoch{epoch};
  made.limits = {.memory_mb = memory_mb};
  made.max_execution_time = std::chrono::seconds(60);
  return made;
}

class LeaseTableTest : public ::testing::Test {
 protected:
  LeaseEntryPtr accept_ready(std::uint64_t epoch, std::uint32_t memory_mb = 10) {
    LeaseEntryPtr held = lease_table_.accept(sized_lease(epoch, memory_mb));
    lease_table_.ready(held);
    return held;
  }

  std::vector<Report> finished() { return lease_table_.take_finished(1000, 1 << 20); }

  static Report ok(const LeaseEntryPtr& held) {
    return {.task_id = held->lease.task_id, .epoch = held->lease.epoch, .status = RunStatus::ok};
  }

  LeaseTable lease_table_{{.slots = 8, .threads = 2, .memory_mb = 100}};
};

TEST_F(LeaseTableTest, LeasesAreRunInTheOrderOfTheirComing) {
  accept_ready(1);
  accept_ready(2);
  EXPECT_EQ(lease_table_.take()->lease.epoch, Epoch{1});
  EXPECT_EQ(lease_table_.take()->lease.epoch, Epoch{2});
}

TEST_F(LeaseTableTest, ALeaseCountsAsWaitingUntilItBeginsOrEndsInAnyWay) {
  const LeaseEntryPtr abandoned = lease_table_.accept(sized_lease(1));
  const LeaseEntryPtr cancelled = lease_table_.accept(sized_lease(2));
  for (const std::uint64_t epoch : {3, 4, 5, 6}) accept_ready(epoch);
  EXPECT_EQ(lease_table_.accept(sized_lease(3)), nullptr);         // given twice
  EXPECT_EQ(lease_table_.accept(sized_lease(7, 1'000)), nullptr);  // too large
  EXPECT_EQ(lease_table_.load().waiting, 6U);

  lease_table_.abandon(abandoned, RunStatus::node_error, "no content");
  lease_table_.cancel(Epoch{2});
  lease_table_.ready(cancelled);
  lease_table_.cancel(Epoch{4});
  EXPECT_EQ(lease_table_.load().waiting, 3U);
  const LeaseEntryPtr running = lease_table_.take();
  lease_table_.cancel(Epoch{3});
  lease_table_.finish(running, ok(running), kQuick);
  EXPECT_EQ(lease_table_.load().waiting, 2U);
  lease_table_.hand_back_unstarted();
  EXPECT_EQ(lease_table_.load().waiting, 0U);
  accept_ready(8);
  lease_table_.cancel_all();
  EXPECT_EQ(lease_table_.load().waiting, 0U);
}

TEST_F(LeaseTableTest, ALeaseIsHeldUntilItsResultIsSettled) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), kQuick);
  EXPECT_EQ(finished().size(), 1U);
  EXPECT_EQ(lease_table_.renewals().size(), 1U);
  lease_table_.settle(Epoch{1});
  EXPECT_EQ(lease_table_.size(), 0U);
}

TEST_F(LeaseTableTest, TimeOfATaskDoesNotRunWhileItIsPrepared) {
  const auto renewal = [this] { return lease_table_.renewals().at(0); };
  LeaseEntryPtr held = lease_table_.accept(sized_lease(1));
  EXPECT_TRUE(renewal().preparing);
  lease_table_.ready(held);
  EXPECT_EQ(lease_table_.take(), held);
  EXPECT_FALSE(renewal().preparing);
  lease_table_.set_preparing(*held, true);
  EXPECT_TRUE(renewal().preparing);
  EXPECT_FALSE(renewal().progress);
  held->preparing_since = *held->preparing_since - std::chrono::seconds(30);
  held->since = held->since - std::chrono::seconds(30);
  lease_table_.set_preparing(*held, false);
  EXPECT_FALSE(renewal().preparing);
  EXPECT_LT(renewal().progress.value(), 0.4);
}

TEST_F(LeaseTableTest, ALeaseThatWantsAProofWithoutItsFilesIsHandedBack) {
  Lease wanting = sized_lease(1);
  wanting.proof.emplace();
  EXPECT_EQ(lease_table_.accept(std::move(wanting)), nullptr);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, RunStatus::handed_back)));
}

TEST_F(LeaseTableTest, ALeaseWithAProvingKeyButNoWitnessGeneratorIsHandedBack) {
  Lease wanting = sized_lease(1);
  wanting.proof = {.proving_key = sha256("key")};
  EXPECT_THAT(wanting.contents(), ::testing::ElementsAre(wanting.module_id));
  EXPECT_EQ(lease_table_.accept(std::move(wanting)), nullptr);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, RunStatus::handed_back)));
}

TEST_F(LeaseTableTest, OnlyTheFirstUnreportedResultAsksForTheReporter) {
  accept_ready(1);
  accept_ready(2);
  LeaseEntryPtr first = lease_table_.take();
  LeaseEntryPtr second = lease_table_.take();
  EXPECT_TRUE(lease_table_.finish(first, ok(first), kQuick));
  EXPECT_FALSE(lease_table_.finish(second, ok(second), kQuick));
}

TEST_F(LeaseTableTest, WhatCanNeverFitIsHandedBackAtOnce) {
  EXPECT_EQ(lease_table_.accept(sized_lease(1, 101)), nullptr);
  auto reports = finished();
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].status, RunStatus::handed_back);
}

TEST_F(LeaseTableTest, WhatMayRunForLongerThanAnyTaskIsHandedBack) {
  Lease endless = sized_lease(1);
  endless.max_execution_time = std::chrono::hours(2);
  EXPECT_EQ(lease_table_.accept(endless), nullptr);
  endless.epoch = Epoch{2};
  endless.training.emplace();  // as long as its round
  EXPECT_NE(lease_table_.accept(endless), nullptr);
}

TEST_F(LeaseTableTest, MoreLeasesThanSlotsAreHandedBack) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) accept_ready(epoch);
  EXPECT_EQ(lease_table_.accept(sized_lease(9)), nullptr);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, RunStatus::handed_back)));
}

TEST_F(LeaseTableTest, ALeaseInExchangeForAResultThatWasSentIsTaken) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) {
    accept_ready(epoch);
    const LeaseEntryPtr held = lease_table_.take();
    lease_table_.finish(held, ok(held), kQuick);
  }
  EXPECT_EQ(finished().size(), 8U);
  for (std::uint64_t epoch = 9; epoch <= 16; ++epoch)
    EXPECT_TRUE(lease_table_.accept(sized_lease(epoch)));
  EXPECT_FALSE(lease_table_.accept(sized_lease(17)));
}

TEST_F(LeaseTableTest, AResultThatCouldNotBeSentTakesItsSlotAgain) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) accept_ready(epoch);
  const LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), kQuick);
  lease_table_.requeue(finished());
  EXPECT_EQ(lease_table_.accept(sized_lease(9)), nullptr);
}

TEST_F(LeaseTableTest, OutputIsBoundedByTheMemoryOfTheNode) {
  Lease greedy = sized_lease(1);
  greedy.limits.output_bytes = std::uint64_t{1} << 40;
  const LeaseEntryPtr held = lease_table_.accept(greedy);
  EXPECT_EQ(held->lease.limits.output_bytes, std::uint64_t{25} << 20);
  lease_table_.ready(held);
  // That it wrote too much for this node says nothing of the task.
  const LeaseEntryPtr taken = lease_table_.take();
  lease_table_.finish(taken, {.status = RunStatus::output_too_large}, kQuick);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, RunStatus::handed_back)));
}

TEST_F(LeaseTableTest, FilesAreBoundedByTheDiskOfTheNode) {
  LeaseTable lease_table({.slots = 8, .threads = 2, .memory_mb = 100, .file_bytes = 1'000});
  Lease greedy = sized_lease(1);
  greedy.limits.files_bytes = 501;
  const LeaseEntryPtr held = lease_table.accept(greedy);
  EXPECT_EQ(held->lease.limits.files_bytes, 500U);
  lease_table.ready(held);
  lease_table.finish(lease_table.take(), {.status = RunStatus::output_too_large}, kQuick);
  const auto reports = lease_table.take_finished(1, 1);
  ASSERT_THAT(reports, ElementsAre(Field(&Report::status, RunStatus::handed_back)));
  EXPECT_TRUE(reports[0].unfit);
}

TEST_F(LeaseTableTest, FilesThatAreNotSentYetHoldUpOthers) {
  LeaseTable lease_table({.slots = 8, .threads = 2, .memory_mb = 100, .file_bytes = 1'000});
  for (const std::uint64_t epoch : {1, 2})
    lease_table.ready(lease_table.accept(sized_lease(epoch)));
  const LeaseEntryPtr first = lease_table.take();
  Report report = ok(first);
  report.file_bytes.size = 1'001;
  lease_table.finish(first, std::move(report), kQuick);
  EXPECT_EQ(lease_table.take_finished(1, 1).size(), 1U);
  LeaseEntryPtr second;
  std::jthread taker([&] { second = lease_table.take(); });
  lease_table.settle(Epoch{1});
  taker.join();
  EXPECT_EQ(second->lease.epoch, Epoch{2});
}

TEST_F(LeaseTableTest, OutputThatTheLeaseCountsIsAllowed) {
  Lease training = sized_lease(1);
  training.memory_mb = 90;
  training.limits.output_bytes = std::uint64_t{80} << 20;
  EXPECT_EQ(lease_table_.accept(training)->lease.limits.output_bytes, std::uint64_t{80} << 20);
}

TEST_F(LeaseTableTest, WhatDoesNotFitNowWaitsForMemory) {
  accept_ready(1, 60);
  accept_ready(2, 60);
  LeaseEntryPtr first = lease_table_.take();
  EXPECT_EQ(lease_table_.running(), 1U);
  LeaseEntryPtr second;
  std::jthread taker([&] { second = lease_table_.take(); });
  lease_table_.finish(first, ok(first), kQuick);
  taker.join();
  EXPECT_EQ(second->lease.epoch, Epoch{2});
}

TEST_F(LeaseTableTest, AllThatFitStartWhenALargeTaskEnds) {
  // Several times, because it shows only if the takers are asleep by then.
  for (std::uint64_t epoch = 0; epoch < 150; epoch += 3) {
    accept_ready(epoch + 1, 100);
    const LeaseEntryPtr large = lease_table_.take();
    accept_ready(epoch + 2);
    accept_ready(epoch + 3);
    const auto take = [this] { return lease_table_.take(); };
    std::array takers{std::async(std::launch::async, take), std::async(std::launch::async, take)};
    std::this_thread::yield();
    lease_table_.finish(large, ok(large), kQuick);
    const bool all_started = std::ranges::all_of(takers, [](const auto& taker) {
      return taker.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
    });
    if (!all_started) lease_table_.shut_down();
    ASSERT_TRUE(all_started);
    lease_table_.cancel_all();
    for (auto& taker : takers) lease_table_.finish(taker.get(), {}, kQuick);
  }
}

TEST_F(LeaseTableTest, ACancelledLeaseThatWaitsIsDroppedWithoutAWord) {
  accept_ready(1);
  accept_ready(2);
  lease_table_.cancel(Epoch{1});
  EXPECT_EQ(lease_table_.take()->lease.epoch, Epoch{2});
  EXPECT_TRUE(finished().empty());
}

TEST_F(LeaseTableTest, ACancelledLeaseThatRunsIsStoppedAndItsResultDropped) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.cancel(Epoch{1});
  EXPECT_TRUE(held->stop.stop_requested());
  lease_table_.finish(held, ok(held), kQuick);
  EXPECT_TRUE(finished().empty());
  EXPECT_EQ(lease_table_.size(), 0U);
}

TEST_F(LeaseTableTest, TheLogOfACancelledRunIsOfferedOnce) {
  accept_ready(1);
  const LeaseEntryPtr held = lease_table_.take();
  lease_table_.cancel(Epoch{1});
  EXPECT_TRUE(lease_table_.finish(held, {.status = RunStatus::cancelled, .log = "row 7"}, kQuick));
  std::vector<Report> reports = finished();
  EXPECT_THAT(reports, ElementsAre(Field(&Report::log, "row 7")));
  lease_table_.requeue(std::move(reports));
  EXPECT_EQ(lease_table_.size(), 0U);
}

TEST_F(LeaseTableTest, TheNextLeaseOfATaskFreesTheStateOfAnUnansweredUpload) {
  const auto accept_stretch = [this](std::uint64_t epoch, const std::string& task) {
    Lease lease = sized_lease(epoch);
    lease.task_id = task;
    lease.stretch.emplace();
    return lease_table_.accept(std::move(lease));
  };
  lease_table_.ready(accept_stretch(1, "long"));
  const auto disk = std::make_shared<int>();
  Report paused{.epoch = Epoch{1}, .status = RunStatus::paused};
  paused.state_size = paused.file_bytes.size = 1;
  paused.file_bytes.read = [disk](std::uint64_t, std::span<char>) {
    return Result<std::size_t>(1);
  };
  lease_table_.finish(lease_table_.take(), std::move(paused), kQuick);
  const std::vector<Report> in_flight = finished();

  accept_stretch(2, "other");
  EXPECT_TRUE(in_flight.at(0).file_bytes.read(0, {}));
  accept_stretch(3, "long");
  EXPECT_EQ(disk.use_count(), 1);
  EXPECT_FALSE(in_flight.at(0).file_bytes.read(0, {}));
}

TEST_F(LeaseTableTest, AFinishedResultIsNotCancelled) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), kQuick);
  lease_table_.cancel(Epoch{1});
  EXPECT_EQ(finished().size(), 1U);
}

TEST_F(LeaseTableTest, HandsBackWhatHasNotBegun) {
  accept_ready(1);
  LeaseEntryPtr running = lease_table_.take();
  accept_ready(2);
  LeaseEntryPtr fetching = lease_table_.accept(sized_lease(3));
  lease_table_.hand_back_unstarted();
  EXPECT_THAT(finished(), UnorderedElementsAre(Field(&Report::epoch, Epoch{2}),
                                               Field(&Report::epoch, Epoch{3})));
  lease_table_.ready(fetching);  // comes too late
  EXPECT_EQ(lease_table_.load().waiting, 0U);
}

TEST_F(LeaseTableTest, HandsBackOnlyWhatHasWaitedTooLong) {
  accept_ready(1);
  auto between = LeaseEntry::Clock::now();
  accept_ready(2);
  lease_table_.hand_back_ready_before(between);
  EXPECT_THAT(finished(), UnorderedElementsAre(Field(&Report::epoch, Epoch{1})));
}

TEST_F(LeaseTableTest, StartsTheHighestPriorityFirstAndKnowsTheLongestWait) {
  EXPECT_FALSE(lease_table_.waiting_since());
  accept_ready(1);
  const auto between = LeaseEntry::Clock::now();
  for (const std::uint64_t epoch : {2U, 3U}) {
    Lease urgent = sized_lease(epoch);
    urgent.priority = 9;
    lease_table_.ready(lease_table_.accept(std::move(urgent)));
  }
  EXPECT_LE(lease_table_.waiting_since().value(), between);
  EXPECT_EQ(lease_table_.take()->lease.epoch, Epoch{2});
}

TEST_F(LeaseTableTest, ALongFetchIsNotTakenForAWait) {
  LeaseEntryPtr fetching = lease_table_.accept(sized_lease(1));
  lease_table_.hand_back_ready_before(LeaseEntry::Clock::now() + std::chrono::hours(1));
  EXPECT_TRUE(finished().empty());
}

TEST_F(LeaseTableTest, WhatIsStoppedByTheNodeIsHandedBack) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.hand_back_running();
  EXPECT_TRUE(held->stop.stop_requested());
  lease_table_.finish(held, {.epoch = Epoch{1}, .status = RunStatus::cancelled}, kQuick);
  auto reports = finished();
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].status, RunStatus::handed_back);
  EXPECT_EQ(reports[0].task_id, "t1");
}

TEST_F(LeaseTableTest, WhatEndsAtTheLastMomentCounts) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.hand_back_running();
  lease_table_.finish(held, ok(held), kQuick);
  EXPECT_EQ(finished().at(0).status, RunStatus::ok);
}

TEST_F(LeaseTableTest, OnceClosedItHandsBackEverythingNew) {
  lease_table_.close();
  EXPECT_EQ(lease_table_.accept(sized_lease(1)), nullptr);
  EXPECT_EQ(finished().at(0).status, RunStatus::handed_back);
}

TEST_F(LeaseTableTest, ReportsAreTakenUpToASize) {
  for (std::uint64_t epoch = 1; epoch <= 3; ++epoch) {
    accept_ready(epoch);
    LeaseEntryPtr held = lease_table_.take();
    Report report = ok(held);
    report.output = std::string(600, 'x');
    lease_table_.finish(held, std::move(report), kQuick);
  }
  EXPECT_EQ(lease_table_.take_finished(10, 1300).size(), 2U);
  EXPECT_EQ(lease_table_.take_finished(10, 10).size(), 1U) << "one too large is taken alone";
}

TEST_F(LeaseTableTest, WhatCouldNotBeHandedInGoesBehindTheOthers) {
  for (std::uint64_t epoch = 1; epoch <= 2; ++epoch) {
    accept_ready(epoch);
    LeaseEntryPtr held = lease_table_.take();
    lease_table_.finish(held, ok(held), kQuick);
  }
  lease_table_.requeue(lease_table_.take_finished(1, 1));
  EXPECT_THAT(finished(),
              ElementsAre(Field(&Report::epoch, Epoch{2}), Field(&Report::epoch, Epoch{1})));
}

TEST_F(LeaseTableTest, AResultThatIsCancelledIsNotHandedInTwice) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), kQuick);
  auto reports = finished();
  lease_table_.cancel(Epoch{1});
  lease_table_.requeue(std::move(reports));
  EXPECT_TRUE(finished().empty());
  EXPECT_EQ(lease_table_.size(), 0U);
}

TEST_F(LeaseTableTest, ALeaseWhoseResultIsOnItsWayTakesNoSlot) {
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), kQuick);
  EXPECT_EQ(lease_table_.load().held, 1U);
  EXPECT_EQ(finished().size(), 1U);
  EXPECT_EQ(lease_table_.load().held, 0U);
}

TEST_F(LeaseTableTest, AfterANewRegistrationNothingIsLeft) {
  accept_ready(1);
  LeaseEntryPtr running = lease_table_.take();
  accept_ready(2);
  accept_ready(3);
  lease_table_.cancel_all();
  EXPECT_TRUE(running->stop.stop_requested());
  EXPECT_TRUE(lease_table_.renewals().empty());
  EXPECT_EQ(lease_table_.load().waiting, 0U);
  EXPECT_EQ(lease_table_.load().held, 0U);
}

TEST_F(LeaseTableTest, LoadTellsWhatTasksTookOfLate) {
  EXPECT_EQ(lease_table_.load().per_task, std::nullopt);
  accept_ready(1);
  LeaseEntryPtr held = lease_table_.take();
  lease_table_.finish(held, ok(held), Load::Seconds(2));
  EXPECT_EQ(lease_table_.load().per_task, Load::Seconds(2));
}

TEST_F(LeaseTableTest, TakersLeaveOnceItIsShutDown) {
  LeaseEntryPtr taken = accept_ready(1);
  std::jthread taker([&] {
    while (lease_table_.take()) {
    }
    taken = nullptr;
  });
  lease_table_.shut_down();
  taker.join();
  EXPECT_EQ(taken, nullptr);
}

class StretchTableTest : public LeaseTableTest {
 protected:
  LeaseEntryPtr accept_stretch(std::uint64_t epoch) {
    Lease made = sized_lease(epoch);
    made.limits.checkpoint_interval = 10;
    made.stretch =
        protocol::StretchOrder{.until_gas = UINT64_MAX, .from = protocol::LeasedState{.gas = 25}};
    LeaseEntryPtr held = lease_table_.accept(std::move(made));
    lease_table_.ready(held);
    return held;
  }

  const LeaseEntry::Clock::time_point deadline_ = LeaseEntry::Clock::now();
};

TEST_F(StretchTableTest, AStretchIsHandedOverAsSoonAsItHasACheckpoint) {
  const LeaseEntryPtr early = accept_stretch(1);
  const LeaseEntryPtr late = accept_stretch(2);
  ASSERT_EQ(lease_table_.take(), early);
  ASSERT_EQ(lease_table_.take(), late);
  accept_stretch(3);
  accept_ready(4);
  lease_table_.passed_checkpoint(*early);
  EXPECT_FALSE(early->stretch->hand_over.stop_requested());

  lease_table_.hand_over_stretches(deadline_);
  EXPECT_THAT(finished(), ElementsAre(Field(&Report::epoch, Epoch{3})));
  EXPECT_TRUE(early->stretch->hand_over.stop_requested());
  EXPECT_FALSE(late->stretch->hand_over.stop_requested());
  lease_table_.passed_checkpoint(*late);
  EXPECT_TRUE(late->stretch->hand_over.stop_requested());
  lease_table_.hand_back_overdue(deadline_);
  lease_table_.hand_back_running();
  EXPECT_FALSE(late->stop.stop_requested());
}

TEST_F(StretchTableTest, AStretchWithoutACheckpointIsHandedBackAtItsFirstDeadline) {
  const LeaseEntryPtr held = accept_stretch(1);
  ASSERT_EQ(lease_table_.take(), held);
  lease_table_.hand_over_stretches(deadline_);
  lease_table_.hand_over_stretches(deadline_ + std::chrono::seconds(1));
  lease_table_.hand_back_overdue(deadline_ - std::chrono::seconds(1));
  EXPECT_FALSE(held->stop.stop_requested());
  lease_table_.hand_back_overdue(deadline_);
  EXPECT_TRUE(held->stop.stop_requested());
  lease_table_.finish(held, {.status = RunStatus::cancelled}, kQuick);
  EXPECT_THAT(finished(), ElementsAre(Field(&Report::status, RunStatus::handed_back)));
}

TEST_F(StretchTableTest, APausedTaskKeepsItsThreadUntilItsStateIsSettled) {
  const LeaseEntryPtr held = accept_stretch(1);
  lease_table_.finish(lease_table_.take(),
                      {.epoch = Epoch{1}, .status = RunStatus::paused, .file_bytes = {.size = 1}},
                      kQuick);
  EXPECT_EQ(finished().size(), 1U);
  EXPECT_EQ(lease_table_.load().waiting, 1U);
  lease_table_.settle(Epoch{1});
  EXPECT_EQ(lease_table_.load().waiting, 0U);
}

TEST_F(StretchTableTest, AStretchHasNoMoreCheckpointsThanAReportCanList) {
  EXPECT_EQ(accept_stretch(1)->lease.stretch->until_gas,
            20 + 10 * std::uint64_t{protocol::kMaxReportedCheckpoints});
}

}  // namespace
}  // namespace vcp::node
