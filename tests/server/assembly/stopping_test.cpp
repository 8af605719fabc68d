// SPDX-License-Identifier: Apache-2.0
#include <atomic>
#include <chrono>
#include <thread>

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

/// A local variable of a coroutine that uses one of the parts when it is destroyed.
struct UsesAPart {
  const Views& views;
  int& destroyed;

  ~UsesAPart() { destroyed += views.nodes.all().size() == 1 ? 1 : 0; }
};

class Stopping : public CoordinatorTest {
 protected:
  void SetUp() override { ASSERT_TRUE(await(add_node("node")).has_value()); }

  template <class T>
  Async<bool> while_using_a_part(Async<T> operation) {
    const UsesAPart local{parts_->services.views, destroyed_};
    (void)co_await std::move(operation);
    co_return true;
  }

  int destroyed_ = 0;
};

TEST_F(Stopping, DestroysEveryWaitingCoroutineBeforeAnyPart) {
  model::TaskSpec unplaceable = spec("physics");
  unplaceable.requirements.min_nodes = 2;
  const model::TaskPtr task = await(submit(unplaceable)).value();
  start(while_using_a_part(wait_for_end(task->id, std::chrono::hours(1))));
  start(while_using_a_part(lease("node", std::chrono::hours(1))));
  start(while_using_a_part(parts_->coordinator.durable(1'000)));
  start(while_using_a_part(parts_->services.receipts.covering(1'000, std::chrono::hours(1))));
  settle();
  start(while_using_a_part(look()));
  run_until([this] { return parts_->coordinator.queued_commands() == 1; });
  ASSERT_EQ(destroyed_, 0);
  parts_->discard_work();
  EXPECT_EQ(destroyed_, 5);
}

TEST_F(Stopping, WaitsForARunningJobAndDropsAQueuedOne) {
  std::atomic<int> jobs_begun = 0;
  int destroyed_when_the_job_ended = -1;
  const auto job = [&]() -> Result<> {
    ++jobs_begun;
    while (!parts_->services.pools.stopping.stop_requested()) std::this_thread::yield();
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    destroyed_when_the_job_ended = destroyed_;
    return {};
  };
  start(while_using_a_part(parts_->services.pools.slow.run(job)));
  start(while_using_a_part(parts_->services.pools.slow.run(job)));
  settle();
  run_until([&] { return jobs_begun > 0; });
  parts_->discard_work();
  EXPECT_EQ(destroyed_when_the_job_ended, 0);
  EXPECT_EQ(destroyed_, 2);
}

using AbandonedWaits = Stopping;

TEST_F(AbandonedWaits, EndAtOnce) {
  const auto poll = start(lease("node", std::chrono::hours(1)));
  model::TaskSpec unplaceable = spec("physics");
  unplaceable.requirements.min_nodes = 2;
  const model::TaskPtr task = await(submit(unplaceable)).value();
  const auto watch = start(wait_for_end(task->id, std::chrono::hours(1)));
  settle();
  ASSERT_FALSE(poll->has_value() || watch->has_value());
  client_.request_stop();
  EXPECT_TRUE(await(poll).value().empty());
  EXPECT_EQ(await(watch).value()->status, model::TaskStatus::pending);
  EXPECT_EQ(await(wait_for_end(task->id, std::chrono::hours(1))).value()->id, task->id);
}

}  // namespace
}  // namespace vcp::server
