// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>

#include "vcp/mesh/task.hpp"

namespace vcp::sim {

/// Says which promise of docs/trust.md an ended task breaks, if any. It compares the answers with
/// the truth, and uses none of the coordinator's own comparisons.
[[nodiscard]] std::optional<std::string> broken_trust(const mesh::Task& task,
                                                      const std::set<NodeId>& liars);

}  // namespace vcp::sim
