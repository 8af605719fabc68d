// SPDX-License-Identifier: Apache-2.0
#include "ledger.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <future>
#include <thread>

namespace vcp::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::UnorderedElementsAre;

constexpr Load::Seconds kQuick{0.001};

Lease sized_lease(std::uint64_t epoch, std::uint32_t memory_mb = 10) {
  return {.task_id = "t" + std::to_string(epoch),
          .epoch = Epoch{epoch},
          .limits = {.memory_mb = memory_mb},
          .max_execution_time = std::chrono::seconds(60)};
}

class LedgerTest : public ::testing::Test {
 protected:
  HeldPtr accept_ready(std::uint64_t epoch, std::uint32_t memory_mb = 10) {
    HeldPtr held = ledger_.accept(sized_lease(epoch, memory_mb));
    ledger_.ready(held);
    return held;
  }

  std::vector<Report> finished() { return ledger_.take_finished(1000, 1 << 20); }

  static Report ok(const HeldPtr& held) {
    return {.task_id = held->lease.task_id, .epoch = held->lease.epoch, .status = Status::ok};
  }

  Ledger ledger_{{.slots = 8, .threads = 2, .memory_mb = 100}};
};

TEST_F(LedgerTest, LeasesAreRunInTheOrderOfTheirComing) {
  accept_ready(1);
  accept_ready(2);
  EXPECT_EQ(ledger_.take()->lease.epoch, Epoch{1});
  EXPECT_EQ(ledger_.take()->lease.epoch, Epoch{2});
}

TEST_F(LedgerTest, ALeaseCountsAsWaitingUntilItBeginsOrEndsInAnyWay) {
  const HeldPtr abandoned = ledger_.accept(sized_lease(1));
  const HeldPtr cancelled = ledger_.accept(sized_lease(2));
  for (const std::uint64_t epoch : {3, 4, 5, 6}) accept_ready(epoch);
  EXPECT_EQ(ledger_.accept(sized_lease(3)), nullptr);         // given twice
  EXPECT_EQ(ledger_.accept(sized_lease(7, 1'000)), nullptr);  // too large
  EXPECT_EQ(ledger_.load().waiting, 6U);

  ledger_.abandon(abandoned, Status::node_error, "no content");
  ledger_.cancel(Epoch{2});
  ledger_.ready(cancelled);
  ledger_.cancel(Epoch{4});
  EXPECT_EQ(ledger_.load().waiting, 3U);
  const HeldPtr running = ledger_.take();
  ledger_.cancel(Epoch{3});
  ledger_.finish(running, ok(running), kQuick);
  EXPECT_EQ(ledger_.load().waiting, 2U);
  ledger_.hand_back_not_begun();
  EXPECT_EQ(ledger_.load().waiting, 0U);
  accept_ready(8);
  ledger_.cancel_all();
  EXPECT_EQ(ledger_.load().waiting, 0U);
}

TEST_F(LedgerTest, ALeaseIsHeldUntilItsResultIsSettled) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), kQuick);
  EXPECT_EQ(finished().size(), 1U);
  EXPECT_EQ(ledger_.renewals().size(), 1U);
  ledger_.settle(Epoch{1});
  EXPECT_EQ(ledger_.size(), 0U);
}

TEST_F(LedgerTest, TimeOfATaskDoesNotRunWhileItIsPrepared) {
  const auto renewal = [this] { return ledger_.renewals().at(0); };
  HeldPtr held = ledger_.accept(sized_lease(1));
  EXPECT_TRUE(renewal().preparing);
  ledger_.ready(held);
  EXPECT_EQ(ledger_.take(), held);
  EXPECT_FALSE(renewal().preparing);
  ledger_.set_preparing(*held, true);
  EXPECT_TRUE(renewal().preparing);
  EXPECT_FALSE(renewal().progress);
  held->prepares_since = *held->prepares_since - std::chrono::seconds(30);
  held->since = held->since - std::chrono::seconds(30);
  ledger_.set_preparing(*held, false);
  EXPECT_FALSE(renewal().preparing);
  EXPECT_LT(renewal().progress.value(), 0.4);
}

TEST_F(LedgerTest, ALeaseThatWantsAProofWithoutItsFilesIsHandedBack) {
  Lease wanting = sized_lease(1);
  wanting.proof.emplace();
  EXPECT_EQ(ledger_.accept(std::move(wanting)), nullptr);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, Status::handed_back)));
}

TEST_F(LedgerTest, OnlyTheFirstUnreportedResultAsksForTheReporter) {
  accept_ready(1);
  accept_ready(2);
  HeldPtr first = ledger_.take();
  HeldPtr second = ledger_.take();
  EXPECT_TRUE(ledger_.finish(first, ok(first), kQuick));
  EXPECT_FALSE(ledger_.finish(second, ok(second), kQuick));
}

TEST_F(LedgerTest, WhatCanNeverFitIsHandedBackAtOnce) {
  EXPECT_EQ(ledger_.accept(sized_lease(1, 101)), nullptr);
  auto reports = finished();
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].status, Status::handed_back);
}

TEST_F(LedgerTest, WhatMayRunForLongerThanAnyTaskIsHandedBack) {
  Lease endless = sized_lease(1);
  endless.max_execution_time = std::chrono::hours(2);
  EXPECT_EQ(ledger_.accept(endless), nullptr);
  endless.epoch = Epoch{2};
  endless.training.emplace();  // as long as its round
  EXPECT_NE(ledger_.accept(endless), nullptr);
}

TEST_F(LedgerTest, MoreLeasesThanSlotsAreHandedBack) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) accept_ready(epoch);
  EXPECT_EQ(ledger_.accept(sized_lease(9)), nullptr);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, Status::handed_back)));
}

TEST_F(LedgerTest, ALeaseInExchangeForAResultThatWasSentIsTaken) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) {
    accept_ready(epoch);
    const HeldPtr held = ledger_.take();
    ledger_.finish(held, ok(held), kQuick);
  }
  EXPECT_EQ(finished().size(), 8U);
  for (std::uint64_t epoch = 9; epoch <= 16; ++epoch)
    EXPECT_TRUE(ledger_.accept(sized_lease(epoch)));
  EXPECT_FALSE(ledger_.accept(sized_lease(17)));
}

TEST_F(LedgerTest, AResultThatCouldNotBeSentTakesItsSlotAgain) {
  for (std::uint64_t epoch = 1; epoch <= 8; ++epoch) accept_ready(epoch);
  const HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), kQuick);
  ledger_.give_back(finished());
  EXPECT_EQ(ledger_.accept(sized_lease(9)), nullptr);
}

TEST_F(LedgerTest, OutputIsBoundedByTheMemoryOfTheNode) {
  Lease greedy = sized_lease(1);
  greedy.limits.output_bytes = std::uint64_t{1} << 40;
  const HeldPtr held = ledger_.accept(greedy);
  EXPECT_EQ(held->lease.limits.output_bytes, std::uint64_t{25} << 20);
  ledger_.ready(held);
  // That it wrote too much for this node says nothing of the task.
  const HeldPtr taken = ledger_.take();
  ledger_.finish(taken, {.status = Status::output_too_large}, kQuick);
  EXPECT_THAT(finished(), ::testing::ElementsAre(Field(&Report::status, Status::handed_back)));
}

TEST_F(LedgerTest, FilesAreBoundedByTheDiskOfTheNode) {
  Ledger ledger({.slots = 8, .threads = 2, .memory_mb = 100, .file_bytes = 1'000});
  Lease greedy = sized_lease(1);
  greedy.limits.files_bytes = 501;
  const HeldPtr held = ledger.accept(greedy);
  EXPECT_EQ(held->lease.limits.files_bytes, 500U);
  ledger.ready(held);
  ledger.finish(ledger.take(), {.status = Status::output_too_large}, kQuick);
  const auto reports = ledger.take_finished(1, 1);
  ASSERT_THAT(reports, ElementsAre(Field(&Report::status, Status::handed_back)));
  EXPECT_TRUE(reports[0].unfit);
}

TEST_F(LedgerTest, FilesThatAreNotSentYetHoldUpOthers) {
  Ledger ledger({.slots = 8, .threads = 2, .memory_mb = 100, .file_bytes = 1'000});
  for (const std::uint64_t epoch : {1, 2}) ledger.ready(ledger.accept(sized_lease(epoch)));
  const HeldPtr first = ledger.take();
  Report report = ok(first);
  report.file_bytes.size = 1'001;
  ledger.finish(first, std::move(report), kQuick);
  EXPECT_EQ(ledger.take_finished(1, 1).size(), 1U);
  HeldPtr second;
  std::jthread taker([&] { second = ledger.take(); });
  ledger.settle(Epoch{1});
  taker.join();
  EXPECT_EQ(second->lease.epoch, Epoch{2});
}

TEST_F(LedgerTest, OutputThatTheLeaseCountsIsAllowed) {
  Lease training = sized_lease(1);
  training.memory_mb = 90;
  training.limits.output_bytes = std::uint64_t{80} << 20;
  EXPECT_EQ(ledger_.accept(training)->lease.limits.output_bytes, std::uint64_t{80} << 20);
}

TEST_F(LedgerTest, WhatDoesNotFitNowWaitsForMemory) {
  accept_ready(1, 60);
  accept_ready(2, 60);
  HeldPtr first = ledger_.take();
  EXPECT_EQ(ledger_.running(), 1U);
  HeldPtr second;
  std::jthread taker([&] { second = ledger_.take(); });
  ledger_.finish(first, ok(first), kQuick);
  taker.join();
  EXPECT_EQ(second->lease.epoch, Epoch{2});
}

TEST_F(LedgerTest, AllThatFitStartWhenALargeTaskEnds) {
  // Several times, because it shows only if the takers are asleep by then.
  for (std::uint64_t epoch = 0; epoch < 150; epoch += 3) {
    accept_ready(epoch + 1, 100);
    const HeldPtr large = ledger_.take();
    accept_ready(epoch + 2);
    accept_ready(epoch + 3);
    const auto take = [this] { return ledger_.take(); };
    std::array takers{std::async(std::launch::async, take), std::async(std::launch::async, take)};
    std::this_thread::yield();
    ledger_.finish(large, ok(large), kQuick);
    const bool all_started = std::ranges::all_of(takers, [](const auto& taker) {
      return taker.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
    });
    if (!all_started) ledger_.shut_down();
    ASSERT_TRUE(all_started);
    ledger_.cancel_all();
    for (auto& taker : takers) ledger_.finish(taker.get(), {}, kQuick);
  }
}

TEST_F(LedgerTest, ACancelledLeaseThatWaitsIsDroppedWithoutAWord) {
  accept_ready(1);
  accept_ready(2);
  ledger_.cancel(Epoch{1});
  EXPECT_EQ(ledger_.take()->lease.epoch, Epoch{2});
  EXPECT_TRUE(finished().empty());
}

TEST_F(LedgerTest, ACancelledLeaseThatRunsIsStoppedAndItsResultDropped) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.cancel(Epoch{1});
  EXPECT_TRUE(held->stop.stop_requested());
  ledger_.finish(held, ok(held), kQuick);
  EXPECT_TRUE(finished().empty());
  EXPECT_EQ(ledger_.size(), 0U);
}

TEST_F(LedgerTest, AFinishedResultIsNotCancelled) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), kQuick);
  ledger_.cancel(Epoch{1});
  EXPECT_EQ(finished().size(), 1U);
}

TEST_F(LedgerTest, HandsBackWhatHasNotBegun) {
  accept_ready(1);
  HeldPtr running = ledger_.take();
  accept_ready(2);
  HeldPtr fetching = ledger_.accept(sized_lease(3));
  ledger_.hand_back_not_begun();
  EXPECT_THAT(finished(), UnorderedElementsAre(Field(&Report::epoch, Epoch{2}),
                                               Field(&Report::epoch, Epoch{3})));
  ledger_.ready(fetching);  // comes too late
  EXPECT_EQ(ledger_.load().waiting, 0U);
}

TEST_F(LedgerTest, HandsBackOnlyWhatHasWaitedTooLong) {
  accept_ready(1);
  auto between = Held::Clock::now();
  accept_ready(2);
  ledger_.hand_back_ready_before(between);
  EXPECT_THAT(finished(), UnorderedElementsAre(Field(&Report::epoch, Epoch{1})));
}

TEST_F(LedgerTest, ALongFetchIsNotTakenForAWait) {
  HeldPtr fetching = ledger_.accept(sized_lease(1));
  ledger_.hand_back_ready_before(Held::Clock::now() + std::chrono::hours(1));
  EXPECT_TRUE(finished().empty());
}

TEST_F(LedgerTest, WhatIsStoppedByTheNodeIsHandedBack) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.hand_back_running();
  EXPECT_TRUE(held->stop.stop_requested());
  ledger_.finish(held, {.epoch = Epoch{1}, .status = Status::cancelled}, kQuick);
  auto reports = finished();
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].status, Status::handed_back);
  EXPECT_EQ(reports[0].task_id, "t1");
}

TEST_F(LedgerTest, WhatEndsAtTheLastMomentCounts) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.hand_back_running();
  ledger_.finish(held, ok(held), kQuick);
  EXPECT_EQ(finished().at(0).status, Status::ok);
}

TEST_F(LedgerTest, OnceClosedItHandsBackEverythingNew) {
  ledger_.close();
  EXPECT_EQ(ledger_.accept(sized_lease(1)), nullptr);
  EXPECT_EQ(finished().at(0).status, Status::handed_back);
}

TEST_F(LedgerTest, ReportsAreTakenUpToASize) {
  for (std::uint64_t epoch = 1; epoch <= 3; ++epoch) {
    accept_ready(epoch);
    HeldPtr held = ledger_.take();
    Report report = ok(held);
    report.output = std::string(600, 'x');
    ledger_.finish(held, std::move(report), kQuick);
  }
  EXPECT_EQ(ledger_.take_finished(10, 1300).size(), 2U);
  EXPECT_EQ(ledger_.take_finished(10, 10).size(), 1U) << "one too large is taken alone";
}

TEST_F(LedgerTest, WhatCouldNotBeHandedInGoesBehindTheOthers) {
  for (std::uint64_t epoch = 1; epoch <= 2; ++epoch) {
    accept_ready(epoch);
    HeldPtr held = ledger_.take();
    ledger_.finish(held, ok(held), kQuick);
  }
  ledger_.give_back(ledger_.take_finished(1, 1));
  EXPECT_THAT(finished(),
              ElementsAre(Field(&Report::epoch, Epoch{2}), Field(&Report::epoch, Epoch{1})));
}

TEST_F(LedgerTest, AResultThatIsCancelledIsNotHandedInTwice) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), kQuick);
  auto reports = finished();
  ledger_.cancel(Epoch{1});
  ledger_.give_back(std::move(reports));
  EXPECT_TRUE(finished().empty());
  EXPECT_EQ(ledger_.size(), 0U);
}

TEST_F(LedgerTest, ALeaseWhoseResultIsOnItsWayTakesNoSlot) {
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), kQuick);
  EXPECT_EQ(ledger_.load().held, 1U);
  EXPECT_EQ(finished().size(), 1U);
  EXPECT_EQ(ledger_.load().held, 0U);
}

TEST_F(LedgerTest, AfterANewRegistrationNothingIsLeft) {
  accept_ready(1);
  HeldPtr running = ledger_.take();
  accept_ready(2);
  accept_ready(3);
  ledger_.cancel_all();
  EXPECT_TRUE(running->stop.stop_requested());
  EXPECT_TRUE(ledger_.renewals().empty());
  EXPECT_EQ(ledger_.load().waiting, 0U);
  EXPECT_EQ(ledger_.load().held, 0U);
}

TEST_F(LedgerTest, LoadTellsWhatTasksTookOfLate) {
  EXPECT_EQ(ledger_.load().per_task, std::nullopt);
  accept_ready(1);
  HeldPtr held = ledger_.take();
  ledger_.finish(held, ok(held), Load::Seconds(2));
  EXPECT_EQ(ledger_.load().per_task, Load::Seconds(2));
}

TEST_F(LedgerTest, TakersLeaveOnceItIsShutDown) {
  HeldPtr taken = accept_ready(1);
  std::jthread taker([&] {
    while (ledger_.take()) {
    }
    taken = nullptr;
  });
  ledger_.shut_down();
  taker.join();
  EXPECT_EQ(taken, nullptr);
}

}  // namespace
}  // namespace vcp::agent
