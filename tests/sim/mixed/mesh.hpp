// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "workload.hpp"

namespace vcp::sim::mixed {

struct Figures {
  Duration last_end{0};
  std::uint64_t unfinished = 0;  ///< Jobs that failed, or had not ended when the run stopped.
  std::uint64_t cooldowns = 0;
  std::uint64_t returned = 0;  ///< Leases that were recalled or handed back.

  /// For each job, the time from its arrival until its first run began, if that happened.
  std::vector<std::optional<Duration>> waits = {};
  std::map<std::string, Duration> thread_time = {};  ///< By owner.
};

/// The nodes of releases up to 0.6.0 know neither recalls nor priorities.
enum class Nodes : std::uint8_t { current, older };

/// Runs the workload through the real scheduler. The nodes are played, but decide with the real
/// node's code how many leases to ask for, and when to send results.
[[nodiscard]] Figures simulate(const Workload& workload, Nodes nodes, std::uint64_t seed);

}  // namespace vcp::sim::mixed
