// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "vcp/base/random.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// Differences that divide a simulation's tasks into classes. Every node meets all requirements, so
/// cheats must gain nothing from them.
struct Mix {
  std::string_view name = "equal";
  std::uint32_t sizes = 1;        ///< The number of memory limits.
  std::uint32_t constraints = 1;  ///< The number of bandwidths that tasks ask for.

  /// Without this, a node has one slot for each thread.
  std::optional<std::uint32_t> slots = {};

  void vary(TaskSpec& spec, Random& random) const {
    spec.limits.memory_mb += static_cast<std::uint32_t>(random.below(sizes));
    if (constraints == 1) return;
    const auto part = static_cast<double>(random.below(constraints)) / constraints;
    spec.requirements.constraints = Constraints{.min_bandwidth_mbps = 1 + part};
    spec.strategy = static_cast<Strategy>(random.below(names_of(Strategy{}).size()));
  }
};

/// `vcp-node` has this many slots by default.
inline constexpr std::uint32_t kUsualSlots = 1'024;

inline constexpr Mix kMixes[] = {
    {},
    {.name = "slots", .slots = kUsualSlots},
    {.name = "16-sizes", .sizes = 16, .slots = kUsualSlots},
    {.name = "300-sizes", .sizes = 300, .slots = kUsualSlots},
    {.name = "constraints", .sizes = 4, .constraints = 8, .slots = kUsualSlots},
};

}  // namespace vcp::scheduler
