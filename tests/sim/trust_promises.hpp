// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <set>
#include <string>

#include "vcp/mesh/core.hpp"

namespace vcp::sim {

/// Says which promise of docs/trust.md an ended task breaks, if any. It compares the answers with
/// the truth, and uses none of the coordinator's own comparisons.
[[nodiscard]] std::optional<std::string> broken_trust(const mesh::Task& task,
                                                      const std::set<NodeId>& liars);

/// Likewise for a task at the moment at which it is given the result of `original`, which is null
/// if that cannot be read.
[[nodiscard]] std::optional<std::string> broken_reuse(const mesh::Task& task,
                                                      const mesh::TaskPtr& original,
                                                      const mesh::Core& core);

}  // namespace vcp::sim
