// SPDX-License-Identifier: Apache-2.0
#include "lifetime.hpp"

#include <algorithm>
#include <cstdlib>

#include "machine/slurm.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/config/duration.hpp"
#include "vcp/model/node_defaults.hpp"

namespace vcp::node {

namespace {

/// Keeps sums of times far from overflowing. A longer limit is treated as this one.
constexpr Duration kLongestLife = std::chrono::days(365);

std::optional<Duration> bounded(std::optional<Duration> time) {
  return time ? std::optional(std::min(*time, kLongestLife)) : std::nullopt;
}

}  // namespace

Lifetime plan_lifetime(const Settings& settings, AgentOptions& options) {
  const auto began = Lifetime::Clock::now();
  std::optional<Duration> limit = bounded(duration_of(settings.time_limit));
  const auto of_job = slurm::time_left(std::getenv, SystemClock().now());
  if (const auto left = bounded(of_job.value_or(std::nullopt))) {
    limit = std::min(*left, limit.value_or(*left));
  } else if (!of_job && !limit) {
    spdlog::warn("the end of the Slurm job is unknown, so give --time-limit: {}",
                 of_job.error().message);
  }
  Lifetime lifetime{.idle_exit = bounded(duration_of(settings.idle_exit))};
  if (!limit) return lifetime;
  spdlog::info("this node ends within {} s",
               std::chrono::ceil<std::chrono::seconds>(*limit).count());
  // However short its life is, the node takes work for half of it.
  options.grace = std::min(options.grace, *limit / 4);
  const auto work_ends =
      began + *limit - std::min<Duration>(node_defaults::kHandOverTime, *limit / 4);
  options.work_ends = work_ends;
  lifetime.stop_at = work_ends - options.grace;
  return lifetime;
}

}  // namespace vcp::node
