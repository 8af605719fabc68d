// SPDX-License-Identifier: Apache-2.0
// Tests tasks that the coordinator reruns, which may take up to their time limit.
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <stop_token>

#include "server/fixture.hpp"

namespace vcp::server {
namespace {

class Rerunning : public CoordinatorTest {
 protected:
  Rerunning() {
    options_.rerun = [this](const model::Task&, std::uint32_t,
                            const std::stop_token& stop) -> Result<scheduler::Report> {
      ++running_;
      std::mutex mutex;
      std::unique_lock lock(mutex);
      std::condition_variable_any().wait(lock, stop, [] { return false; });
      return fail(Code::unavailable, "stopped");
    };
    open();
    EXPECT_TRUE(await(add_node("node", 16)).has_value());
  }

  /// Submits a task and reports its result, which starts a rerun that never finishes.
  void verify_one() {
    model::TaskSpec rechecked = spec("ann");
    rechecked.verification.mode = model::VerificationMode::recheck;
    ASSERT_TRUE(await(submit(std::move(rechecked))).has_value());
    const Offers offers = await(lease("node")).value();
    ASSERT_EQ(offers.size(), 1U);
    EXPECT_EQ(await(report(offers[0])).value()->status, model::TaskStatus::verifying);
  }

  void run_until_running(std::size_t count) {
    run_until([&] { return running_ == count; });
  }

  std::atomic<std::size_t> running_ = 0;
};

TEST_F(Rerunning, KeepsNobodyWaitingForThePool) {
  for (std::size_t i = 0; i < 2 * options_.pool_threads; ++i) verify_one();
  run_until_running(options_.pool_threads);
  const auto work = [] { return Result<int>(7); };
  EXPECT_EQ(await(parts_->services.pools.quick.run(work)).value(), 7);
}

TEST_F(Rerunning, EndsWithTheCoordinator) {
  verify_one();
  run_until_running(1);
  parts_.reset();
}

/// A coordinator whose own runs all fail.
class FailingReruns : public CoordinatorTest {
 protected:
  /// Returns the number of attempts before the coordinator ends the task, which it must do.
  int runs_until_end(Code failure) {
    options_.retry_delay = std::chrono::milliseconds(0);
    options_.rerun = [this, failure](const model::Task&, std::uint32_t,
                                     const std::stop_token&) -> Result<scheduler::Report> {
      ++runs_;
      return fail(failure, "no room");
    };
    open();
    EXPECT_TRUE(await(add_node("node")).has_value());
    model::TaskSpec rechecked = spec("ann");
    rechecked.verification.mode = model::VerificationMode::recheck;
    const TaskId task = await(submit(std::move(rechecked))).value()->id;
    EXPECT_TRUE(await(report(await(lease("node")).value().at(0))).has_value());
    ended_ = await(wait_for_end(task, Duration(60'000))).value();
    return runs_;
  }

  std::atomic<int> runs_ = 0;
  model::TaskPtr ended_;
};

TEST_F(FailingReruns, EndTheTaskAtOnceIfTheReasonLasts) {
  EXPECT_EQ(runs_until_end(Code::too_large), 1);
  EXPECT_EQ(ended_->reason, RunStatus::no_agreement);
  EXPECT_NE(ended_->detail.find("no room"), std::string::npos) << ended_->detail;
  EXPECT_EQ(parts_->services.views.nodes.find(NodeId{"node"})->failed, 0U)
      << "the node is not at fault";
}

TEST_F(FailingReruns, AreTriedAgainSomeTimes) {
  EXPECT_EQ(runs_until_end(Code::unavailable), 12);
  EXPECT_EQ(ended_->reason, RunStatus::no_agreement);
}

}  // namespace
}  // namespace vcp::server
