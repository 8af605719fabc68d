// SPDX-License-Identifier: Apache-2.0
// Tests changes to the system clock while the coordinator is running or stopped.
#include <gtest/gtest.h>

#include "server/fixture.hpp"
#include "training/commands.hpp"

namespace vcp::server {
namespace {

using model::TaskPtr;
using model::TaskStatus;

constexpr Duration kOneDay{24 * 60 * 60 * 1000};
constexpr Duration kPatience{20'000};

class ClockIsSet : public CoordinatorTest, public testing::WithParamInterface<Duration> {
 protected:
  ClockIsSet() { EXPECT_TRUE(await(add_node("node")).has_value()); }
};

TEST_P(ClockIsSet, WhoWaitsWaitsAsLongAsHeSaid) {
  const TaskPtr task = await(submit()).value();
  const auto ended = start(wait_for_end(task->id, kPatience));
  settle();
  set_clock(GetParam());
  pass(kPatience - Duration(1));
  EXPECT_FALSE(ended->has_value());
  pass(Duration(1));
  EXPECT_EQ(await(ended).value()->status, TaskStatus::pending);
}

TEST_P(ClockIsSet, ALeaseLastsAsLongAsItWould) {
  const TaskPtr task = await(submit()).value();
  const Offers offers = await(lease("node")).value();
  set_clock(GetParam());
  pass(options_.mesh.lease_ttl - Duration(1));
  EXPECT_TRUE(await(report(offers.at(0))).has_value());
}

TEST_P(ClockIsSet, TimesAreToldByTheNewClock) {
  set_clock(GetParam());
  EXPECT_EQ(await(submit()).value()->created_at, clock_.now());
}

TEST_P(ClockIsSet, ARequestThatComesAgainIsStillTheSame) {
  const IdempotencyKey idempotency_key{.owner = "ann", .scope = {}, .key = "key", .request = {}};
  const Created first = await(create(submission(spec("ann")), idempotency_key)).value();
  set_clock(GetParam());
  set_clock(GetParam());
  const Created again = await(create(submission(spec("ann")), idempotency_key)).value();
  EXPECT_TRUE(again.replayed);
  EXPECT_EQ(again.response.subject, first.response.subject);
}

TEST_P(ClockIsSet, ARoundKeepsItsDuration) {
  const FlTerms terms{.round_timeout_ms = static_cast<std::uint64_t>((10 * kOneDay).count())};
  const FlJobId id = await(parts_->coordinator.send(CreateFlJob{"ann", terms})).value().job->id;
  const StoredFile model{.digest = sha256("model"), .size = 5};
  const Time closes_at =
      await(parts_->coordinator.send(SetFlModel{id, model})).value().job->closes_at;
  pass(Duration(1'000));
  set_clock(Duration(20));  // the normal gap between two readings
  EXPECT_EQ(parts_->services.views.fl_jobs.find(id)->job->closes_at, closes_at);
  set_clock(GetParam());
  EXPECT_EQ(parts_->services.views.fl_jobs.find(id)->job->closes_at,
            closes_at + GetParam() + Duration(20));
}

INSTANTIATE_TEST_SUITE_P(ForwardAndBack, ClockIsSet, testing::Values(kOneDay, -kOneDay));

TEST_F(CoordinatorTest, WhatWaitedIsPlacedAtOnceAfterTheClockWasSetBack) {
  const TaskPtr first = await(submit()).value();
  clock_.set(-kOneDay);
  open();
  EXPECT_TRUE(await(add_node("node")).has_value());
  const TaskPtr second = await(submit()).value();
  EXPECT_LT(first->id, second->id);
  EXPECT_EQ(await(lease("node")).value().size(), 2U);
}

TEST_F(CoordinatorTest, NewTasksComeAfterThoseThatEndedBeforeTheClockWasSetBack) {
  EXPECT_TRUE(await(add_node("node")).has_value());
  const TaskPtr ended = completed_task();
  clock_.set(-kOneDay);
  open();
  EXPECT_LT(ended->id, await(submit()).value()->id);
}

}  // namespace
}  // namespace vcp::server
