// SPDX-License-Identifier: Apache-2.0
#include "rerun_queue.hpp"

#include <tuple>
#include <utility>

namespace vcp::server {

void RerunQueue::Lane::push(const std::string& owner, Job job) {
  std::deque<Job>& jobs = jobs_[owner];
  if (jobs.empty()) turns_.push_back(owner);
  jobs.push_back(std::move(job));
}

RerunQueue::Job RerunQueue::Lane::pop() {
  std::string owner = std::move(turns_.front());
  turns_.pop_front();
  std::deque<Job>& jobs = jobs_.at(owner);
  Job job = std::move(jobs.front());
  jobs.pop_front();
  if (jobs.empty()) {
    jobs_.erase(owner);
  } else {
    turns_.push_back(std::move(owner));
  }
  return job;
}

void RerunQueue::post_verification(Job job) {
  const MutexLock lock(mutex_);
  start(std::move(job), /*is_verification=*/true);
}

void RerunQueue::post_settlement(const std::string& owner, Job job) {
  const MutexLock lock(mutex_);
  settlements_.push(owner, std::move(job));
  start_due();
}

void RerunQueue::post_check(const std::string& owner, Job job) {
  const MutexLock lock(mutex_);
  checks_.push(owner, std::move(job));
  start_due();
}

bool RerunQueue::is_yielding() const {
  const MutexLock lock(mutex_);
  return verifications_ >= threads_ || !settlements_.empty();
}

void RerunQueue::start_due() {
  while (!settlements_.empty() && others_ < check_threads(threads_)) {
    start(settlements_.pop(), /*is_verification=*/false);
  }
  while (!checks_.empty() && verifications_ + others_ < threads_) {
    start(checks_.pop(), /*is_verification=*/false);
  }
}

void RerunQueue::start(Job job, bool is_verification) {
  ++(is_verification ? verifications_ : others_);
  Pool& pool = is_verification ? pools_.reruns : pools_.checks;
  pool.post([this, is_verification, job = std::move(job)]() mutable {
    // A job that throws must give back its thread too.
    const auto run = [&job]() -> Result<> {
      job();
      return {};
    };
    std::ignore = Pool::guarded(run);
    const MutexLock lock(mutex_);
    --(is_verification ? verifications_ : others_);
    start_due();
  });
}

}  // namespace vcp::server
