// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>

#include "settings.hpp"
#include "vcp/base/time.hpp"
#include "vcp/node/agent.hpp"

namespace vcp::node {

/// When a node stops by itself.
struct Lifetime {
  using Clock = std::chrono::steady_clock;

  std::optional<Clock::time_point> stop_at = {};  ///< when the grace period for its tasks begins
  std::optional<Duration> idle_exit = {};
};

/// Plans the node's end from its settings and its Slurm job, and fits the options to that plan.
[[nodiscard]] Lifetime plan_lifetime(const Settings& settings, AgentOptions& options);

}  // namespace vcp::node
