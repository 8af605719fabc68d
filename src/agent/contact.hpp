// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::agent {

/// Whether the coordinator does not know the node, or no longer does.
[[nodiscard]] inline bool is_unknown_node(const Error& error) {
  return error.code == Code::unauthenticated || error.code == Code::not_found;
}

/// Tells the log of the coordinator's silence: once when it begins, and once when it is over,
/// however often the node tries meanwhile. Any thread.
class Contact {
 public:
  void failed(std::string_view what, const Error& why);
  void made();

 private:
  using Clock = std::chrono::steady_clock;

  std::mutex mutex_;
  std::optional<Clock::time_point> lost_at_;
};

}  // namespace vcp::agent
