// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <string_view>

/// The rules that a node and its coordinator share about the leases that wait for a thread.
namespace vcp::protocol {

/// A node with this feature starts its leases by priority, and sends a heartbeat whenever one has
/// waited for `recall_delay`. The coordinator may then cancel those that have not started.
inline constexpr std::string_view kRecallFeature = "recall";

inline constexpr std::chrono::duration<double> kShortestHorizon{0.1};
inline constexpr std::chrono::duration<double> kLongestHorizon{1.0};

/// Returns for how long a node's waiting leases should last. A request for more takes one round
/// trip, and the other two are a margin.
[[nodiscard]] constexpr std::chrono::duration<double> prefetch_horizon(
    std::chrono::duration<double> round_trip) {
  return std::clamp(3 * round_trip, kShortestHorizon, kLongestHorizon);
}

/// Returns the wait after which a lease has evidently been taken too early.
[[nodiscard]] constexpr std::chrono::milliseconds recall_delay(
    std::chrono::duration<double> round_trip) {
  return std::chrono::round<std::chrono::milliseconds>(2 * prefetch_horizon(round_trip));
}

}  // namespace vcp::protocol
