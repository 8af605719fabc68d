// SPDX-License-Identifier: Apache-2.0
// Tests that the bound on clients' commands does not apply to the server's own work.
#include <stop_token>

#include "server/fixture.hpp"
#include "vcp/model/protocol/node.hpp"

namespace vcp::server {
namespace {

/// A stepped coordinator whose queue is full after one command.
class FullQueue : public CoordinatorTest {
 protected:
  FullQueue() {
    options_.stepped = true;
    options_.max_queued_commands = 1;
    options_.rerun = [](const model::Task&, std::uint32_t, const std::stop_token&) {
      return Result<scheduler::Report>(scheduler::Report{});
    };
    open();
    RegisterNode add{.node = registration("node"), .kind = RegisterNode::Kind::local};
    add.node.features.assign(protocol::kFeatures.begin(), protocol::kFeatures.end());
    EXPECT_TRUE(commit(parts_->coordinator.send(std::move(add))).has_value());
  }

  template <class T>
  T commit(Async<T> operation) {
    const Pending<T> pending = start(std::move(operation));
    settle();
    parts_->step_commits();
    settle();
    return std::move(pending->value());
  }

  TaskId commit_task(model::TaskSpec task) { return commit(submit(std::move(task))).value()->id; }

  /// Runs the pools' jobs while a client's command fills the queue, then commits what they queued.
  void finish_pool_jobs_with_full_queue() {
    start(look());
    while (parts_->coordinator.queued_commands() == 0) ASSERT_EQ(parts_->io.poll_one(), 1U);
    ASSERT_TRUE(parts_->step_pools());
    while (parts_->step_pools()) {
    }
    settle();
    parts_->step_commits();
    settle();
  }
};

TEST_F(FullQueue, DoesNotLoseAVerdict) {
  model::TaskSpec rechecked = spec("ann");
  rechecked.verification.mode = model::VerificationMode::recheck;
  const TaskId id = commit_task(std::move(rechecked));
  const Offers offers = commit(lease("node")).value();
  ASSERT_EQ(commit(report(offers.at(0))).value()->status, model::TaskStatus::verifying);

  finish_pool_jobs_with_full_queue();
  EXPECT_EQ(parts_->services.views.tasks.find(id).value()->status, model::TaskStatus::completed);
}

TEST_F(FullQueue, DoesNotKeepADependentTaskFromStarting) {
  const TaskId first = commit_task(spec("ann"));
  model::TaskSpec dependent = spec("ann");
  dependent.after = model::After{.work = {model::WorkId{first.bytes}}};
  dependent.reuse = true;  // Such a task is started by a pool job, even if it borrows no files.
  const TaskId second = commit_task(std::move(dependent));
  ASSERT_TRUE(commit(report(commit(lease("node")).value().at(0))).has_value());

  finish_pool_jobs_with_full_queue();
  const Offers offers = commit(lease("node")).value();
  ASSERT_EQ(offers.size(), 1U);
  EXPECT_EQ(offers[0].task->id, second);
}

}  // namespace
}  // namespace vcp::server
