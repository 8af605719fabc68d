// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "retry_timer.hpp"

namespace vcp::server {

/// Starts the tasks whose predecessors have ended, after collecting their files on a pool. Each
/// large file that a predecessor wrote is stored as separate content, so a node downloads it once
/// however many tasks read it.
class DependentTasks final : public Consumer {
 public:
  DependentTasks(Services& services, CommandQueue& queue, RetryTimer retry)
      : services_(services), queue_(queue), retry_(retry) {}

  void start(const scheduler::Changes& changes) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;

 private:
  void collect_files(model::TaskPtr task, unsigned failures = 0);

  Services& services_;
  CommandQueue& queue_;
  const RetryTimer retry_;
};

}  // namespace vcp::server
