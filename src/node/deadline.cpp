// SPDX-License-Identifier: Apache-2.0
#include "deadline.hpp"

#include <condition_variable>
#include <mutex>

namespace vcp::node {

Deadline::Deadline(Clock::time_point end, const std::stop_token& stop)
    : end_(end), pass_on_(stop, [this] { source_.request_stop(); }) {
  if (has_passed()) {
    source_.request_stop();
    return;
  }
  timer_ = std::jthread([this] {
    sleep_until(end_, source_.get_token());
    source_.request_stop();
  });
}

Deadline::~Deadline() { source_.request_stop(); }

void sleep_until(Deadline::Clock::time_point end, const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any woken;
  std::unique_lock lock(mutex);
  woken.wait_until(lock, stop, end, [] { return false; });
}

}  // namespace vcp::node
