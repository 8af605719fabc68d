// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <utility>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "retry_timer.hpp"

namespace vcp::server {

/// Reruns one rank of a task in this process, on the calling thread. Fails if the run could not be
/// carried out or was stopped. The report's fields that identify the node are left empty.
using Rerun = std::function<Result<scheduler::Report>(const model::Task& task, std::uint32_t rank,
                                                      const std::stop_token& stop)>;

/// Returns how long the coordinator may run one rank of the task. It may be slower than the nodes,
/// so it gets longer than they do where only its run can keep a faulty node from failing the task.
[[nodiscard]] std::chrono::seconds rerun_time_limit(const model::Task& task);

/// Does the verification work that the scheduler cannot do itself: rerunning a task's ranks,
/// verifying its proof, and joining the outputs of a gang. The work runs on a pool, and its verdict
/// is queued as a command.
class TaskVerifier final : public Consumer {
 public:
  TaskVerifier(Services& services, CommandQueue& queue, RetryTimer retry, Rerun rerun)
      : services_(services), queue_(queue), retry_(retry), rerun_(std::move(rerun)) {}

  void start(const scheduler::Changes& changes) override { post_all(changes); }
  void on_commit(scheduler::Changes& changes, CommitCycle& /*cycle*/) override {
    post_all(changes);
  }

 private:
  struct Attempt {
    model::TaskPtr task;
    unsigned failures = 0;
    std::vector<model::CoordinatorRun> runs = {};  ///< the reruns that earlier attempts completed
  };

  void post_all(const scheduler::Changes& changes);
  void post(Attempt attempt);
  void verify(Attempt attempt);
  [[nodiscard]] bool retry(Attempt attempt, const Error& failure);

  Services& services_;
  CommandQueue& queue_;
  const RetryTimer retry_;
  const Rerun rerun_;
};

}  // namespace vcp::server
