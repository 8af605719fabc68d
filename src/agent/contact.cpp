// SPDX-License-Identifier: Apache-2.0
#include "contact.hpp"

#include "vcp/base/logging.hpp"

namespace vcp::agent {

void Contact::failed(std::string_view what, const Error& why) {
  std::scoped_lock lock(mutex_);
  if (lost_at_) {
    spdlog::debug("{}: {}", what, why.message);
    return;
  }
  lost_at_ = Clock::now();
  spdlog::warn("{}; retrying until the coordinator answers: {}", what, why.message);
}

void Contact::made() {
  std::scoped_lock lock(mutex_);
  if (!lost_at_) return;
  const auto silence = std::chrono::round<std::chrono::seconds>(Clock::now() - *lost_at_);
  spdlog::info("the coordinator is answering again after {} s", silence.count());
  lost_at_.reset();
}

}  // namespace vcp::agent
