// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <stop_token>
#include <utility>
#include <vector>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "rerun_queue.hpp"
#include "retry_timer.hpp"
#include "vcp/base/byte_source.hpp"

namespace vcp::server {

/// How the coordinator's own run ended.
struct OwnRun {
  explicit(false) OwnRun(scheduler::Report ended, ByteSource state_file = {})
      : report(std::move(ended)), state(std::move(state_file)) {}

  scheduler::Report report;  ///< names no node, and its claim names no state file yet
  ByteSource state;          ///< the state of a paused run, or else the written files in a row
};

/// Reruns one rank of a task, or its `stretch_to_rerun`, in this process and on the calling thread.
/// Fails if the run could not be carried out or was stopped.
using Rerun = std::function<Result<OwnRun>(const model::Task& task, std::uint32_t rank,
                                           const std::stop_token& stop)>;

/// Returns how long the coordinator may run one rank of the task. It may be slower than the nodes,
/// so it gets longer than they do where only its run can keep a faulty node from failing the task.
[[nodiscard]] std::chrono::seconds rerun_time_limit(const model::Task& task);

/// Returns that longer time for a task with this limit.
[[nodiscard]] std::chrono::seconds generous_time_limit(std::chrono::seconds limit);

/// Stores the state or the files of the coordinator's own run.
[[nodiscard]] Result<Contents::Pin> store_own_state(Contents& contents, const ByteSource& state);

/// Does the verification work that the scheduler cannot do itself: rerunning a task's ranks,
/// verifying its proof, and joining the outputs of a gang. The work runs on a pool, and its verdict
/// is queued as a command.
class TaskVerifier final : public Consumer {
 public:
  TaskVerifier(Services& services, CommandQueue& queue, RerunQueue& reruns, RetryTimer retry,
               Rerun rerun)
      : services_(services),
        queue_(queue),
        reruns_(reruns),
        retry_(retry),
        rerun_(std::move(rerun)) {}

  void start(const scheduler::Changes& changes) override { post_all(changes); }
  void on_commit(scheduler::Changes& changes, CommitCycle& /*cycle*/) override {
    post_all(changes);
  }

  /// Returns the gas of the stretches that it has run since startup. Thread-safe.
  [[nodiscard]] std::uint64_t refereed_gas() const { return refereed_gas_; }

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
  RerunQueue& reruns_;
  const RetryTimer retry_;
  const Rerun rerun_;
  std::atomic<std::uint64_t> refereed_gas_ = 0;
};

}  // namespace vcp::server
