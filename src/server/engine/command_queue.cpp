// SPDX-License-Identifier: Apache-2.0
#include "command_queue.hpp"

#include <boost/asio/post.hpp>

#include "vcp/base/check.hpp"

namespace vcp::server {

void CommandQueue::push(Step step) {
  {
    const MutexLock lock(mutex_);
    if (steps_.size() < capacity_) {
      steps_.push_back(std::move(step));
      return schedule();
    }
  }
  asio::post(io_, [step = std::move(step)]() mutable {
    step(fail(Code::unavailable, "the server is busy; try again soon"));
  });
}

void CommandQueue::push_internal(Step step) {
  const MutexLock lock(mutex_);
  steps_.push_back(std::move(step));
  schedule();
}

void CommandQueue::wake() {
  const MutexLock lock(mutex_);
  woken_ = true;
  schedule();
}

void CommandQueue::discard_steps() {
  std::vector<Step> discarded;  // Destroyed after the lock is released.
  const MutexLock lock(mutex_);
  discarded.swap(steps_);
}

std::size_t CommandQueue::size() const {
  const MutexLock lock(mutex_);
  return steps_.size();
}

/// Posts a cycle unless one is scheduled already.
void CommandQueue::schedule() {
  if (!std::exchange(scheduled_, true)) asio::post(io_, [this] { run(); });
}

void CommandQueue::run() {
  std::vector<Step> steps;
  {
    const MutexLock lock(mutex_);
    VCP_CHECK(scheduled_);
    steps.swap(steps_);
    steps_.reserve(steps.size());
    woken_ = false;
  }
  run_cycle_(std::move(steps));
  const MutexLock lock(mutex_);
  scheduled_ = false;
  if (woken_ || !steps_.empty()) schedule();
}

}  // namespace vcp::server
