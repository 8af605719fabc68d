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

void CommandQueue::push_read(Read read) {
  const MutexLock lock(mutex_);
  reads_.push_back(std::move(read));
  schedule();
}

void CommandQueue::wake() {
  const MutexLock lock(mutex_);
  woken_ = true;
  schedule();
}

void CommandQueue::discard_steps() {
  std::vector<Step> discarded;  // Destroyed after the lock is released.
  std::deque<Read> unread;
  const MutexLock lock(mutex_);
  discarded.swap(steps_);
  unread.swap(reads_);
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
  bool was_woken = false;
  Read read;
  {
    const MutexLock lock(mutex_);
    VCP_CHECK(scheduled_);
    steps.swap(steps_);
    steps_.reserve(steps.size());
    was_woken = std::exchange(woken_, false);
    if (!reads_.empty()) {
      read = std::move(reads_.front());
      reads_.pop_front();
    }
  }
  if (was_woken || !steps.empty()) run_cycle_(std::move(steps));
  if (read) read();
  const MutexLock lock(mutex_);
  scheduled_ = false;
  if (woken_ || !steps_.empty() || !reads_.empty()) schedule();
}

}  // namespace vcp::server
