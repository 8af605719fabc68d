// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

/// Facts about vcp-node that launchers and the coordinator need before any node exists.
namespace vcp::node_defaults {

inline constexpr const char* kRegion = "default";
inline constexpr std::uint32_t kBandwidthMbps = 100;

/// The time that a node may take to start and ask for work. A task that began late on a node with a
/// time limit allows a new one at least this much, and a launcher must not assume more.
inline constexpr std::chrono::seconds kStartTime{5};

/// The time that running tasks get to finish when the node stops.
inline constexpr std::chrono::seconds kGrace{20};

/// The time that a node needs after the grace period to hand back its tasks and leave.
inline constexpr std::chrono::seconds kHandOverTime{10};

}  // namespace vcp::node_defaults
