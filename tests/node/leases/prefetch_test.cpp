// SPDX-License-Identifier: Apache-2.0
#include "leases/prefetch.hpp"

#include <gtest/gtest.h>

namespace vcp::node {
namespace {

using Seconds = Load::Seconds;

TEST(Prefetch, AsksForOneLeaseAThreadBeforeAnythingIsKnown) {
  EXPECT_EQ(leases_to_request({.slots = 256, .threads = 2}), 2U);
}

TEST(Prefetch, ShortTasksFillTheSlots) {
  EXPECT_EQ(leases_to_request({.slots = 256, .threads = 2, .per_task = Seconds(1e-4)}), 256U);
}

TEST(Prefetch, LongTasksGetFreeThreadsOnly) {
  EXPECT_EQ(leases_to_request({.slots = 256,
                               .threads = 4,
                               .held = 1,
                               .running = {Seconds(3)},
                               .per_task = Seconds(60)}),
            3U);
}

TEST(Prefetch, BusyThreadsAskForWhatTheyComeToWithinThreeRoundTrips) {
  Load load{.slots = 256,
            .threads = 2,
            .held = 2,
            .running = {Seconds(0), Seconds(0)},
            .per_task = Seconds(0.01)};
  EXPECT_EQ(leases_to_request(load), 20U) << "a tenth of a second at least";
  load.round_trip = Seconds(0.25);
  EXPECT_EQ(leases_to_request(load), 150U);
  load.round_trip = Seconds(30);
  EXPECT_EQ(leases_to_request(load), 200U) << "a second at most";
}

TEST(Prefetch, BusyThreadsWithLongTasksAskForNothing) {
  EXPECT_EQ(leases_to_request({.slots = 256,
                               .threads = 2,
                               .held = 2,
                               .running = {Seconds(0), Seconds(0)},
                               .per_task = Seconds(60)}),
            0U);
}

TEST(Prefetch, ATaskThatRunsForLongerThanUsualSlowsItsThread) {
  EXPECT_EQ(leases_to_request({.slots = 256,
                               .threads = 2,
                               .held = 2,
                               .running = {Seconds(0), Seconds(1000)},
                               .per_task = Seconds(0.01)}),
            10U);
}

TEST(Prefetch, WaitsUntilAFairPartIsMissing) {
  Load load{.slots = 256,
            .threads = 1,
            .running = {Seconds(0)},
            .per_task = Seconds(0.001)};  // 100 within a tenth of a second
  load.waiting = 80;
  load.held = 81;
  EXPECT_EQ(leases_to_request(load), 0U);
  load.waiting = 75;
  load.held = 76;
  EXPECT_EQ(leases_to_request(load), 25U);
}

TEST(Prefetch, NeverAsksForMoreThanTheFreeSlots) {
  EXPECT_EQ(leases_to_request({.slots = 8, .threads = 2, .held = 7, .per_task = Seconds(1e-4)}),
            1U);
  EXPECT_EQ(leases_to_request({.slots = 8, .threads = 2, .held = 8, .per_task = Seconds(1e-4)}),
            0U);
}

TEST(TimeToGather, ResultsOfShortTasksWaitForThoseThatAreAboutToEnd) {
  Load load{.slots = 8, .threads = 1, .waiting = 3, .finished = 1, .per_task = Seconds(1e-5)};
  EXPECT_EQ(batching_delay(load).count(), 1);
  load.finished = 2;
  EXPECT_EQ(batching_delay(load).count(), 0) << "a quarter of the slots is enough";
  load.finished = 1;
  load.waiting = 0;
  EXPECT_EQ(batching_delay(load).count(), 0) << "the last one waits for nothing";
}

TEST(TimeToGather, ResultsWaitForAPartOfTheQueue) {
  Load load{.slots = 1024, .threads = 2, .waiting = 100, .finished = 1, .per_task = Seconds(0.001)};
  EXPECT_EQ(batching_delay(load).count(), 12);
  load.waiting = 900;
  EXPECT_EQ(batching_delay(load).count(), 20) << "the delay has a limit";
  load.waiting = 4;
  EXPECT_EQ(batching_delay(load).count(), 0) << "the last results are sent at once";
  load.waiting = 100;
  load.per_task = Seconds(0.05);
  EXPECT_EQ(batching_delay(load).count(), 0) << "results of longer tasks are sent at once";
}

TEST(TimeToGather, BeforeALongJourneyResultsWaitForLonger) {
  Load load{.slots = 2,
            .threads = 2,
            .finished = 1,
            .running = {Seconds(0)},
            .per_task = Seconds(0.001),
            .round_trip = Seconds(0.16)};
  EXPECT_EQ(batching_delay(load).count(), 10);
  load.waiting = 59;
  EXPECT_EQ(batching_delay(load).count(), 30) << "all of them, if that takes a moment";
  load.waiting = 1000;
  EXPECT_EQ(batching_delay(load).count(), 10) << "never for long";
  load.per_task = Seconds(0.02);
  EXPECT_EQ(batching_delay(load).count(), 0) << "the next one would not be there in time";
}

TEST(HeadStart, ResultsThatFreeTheSlotsGoFirst) {
  Load load{.slots = 64, .sent = 40, .held = 0, .round_trip = Seconds(0.16)};
  EXPECT_EQ(lease_request_delay(load, 24).count(), 0) << "so many are free already";
  EXPECT_EQ(lease_request_delay(load, 64).count(), 10);
  load.round_trip = Seconds(0.001);
  EXPECT_EQ(lease_request_delay(load, 64).count(), 0);
}

TEST(SecondRequest, IsOnlyForManyResults) {
  EXPECT_FALSE(is_worth_second_request({.slots = 256, .sent = 100, .held = 20}));
  EXPECT_TRUE(is_worth_second_request({.slots = 256, .sent = 100, .held = 100}));
}

}  // namespace
}  // namespace vcp::node
