// SPDX-License-Identifier: Apache-2.0
#include "deadline.hpp"

#include "vcp/base/system/threads.hpp"

namespace vcp::node {

Deadline::Deadline(Clock::time_point end, const std::stop_token& stop)
    : end_(end), pass_on_(stop, [this] { source_.request_stop(); }) {
  if (has_passed()) {
    source_.request_stop();
    return;
  }
  timer_ = std::jthread([this] {
    sleep_for(end_ - Clock::now(), source_.get_token());
    source_.request_stop();
  });
}

Deadline::~Deadline() { source_.request_stop(); }

}  // namespace vcp::node
