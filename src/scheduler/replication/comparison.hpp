// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "vcp/scheduler/model.hpp"

/// Compares two runs of the same rank.
namespace vcp::scheduler {

/// A view of how a run ended, on either a node or the coordinator.
struct RunView {
  RunStatus outcome;
  const TaskResult& result;

  explicit(false) RunView(const NodeResult& node_result)
      : outcome(node_result.outcome), result(*node_result.result) {}
  explicit(false) RunView(const CoordinatorRun& run) : outcome(run.outcome), result(*run.result) {}
};

/// Returns whether two runs match. Gas is ignored, because engines count it differently.
[[nodiscard]] bool same(RunView a, RunView b);

/// Returns whether two honest engines could differ in this way, with only one of them hitting a
/// limit. Ignores the engine that a node declares, because a dishonest node could declare any.
[[nodiscard]] bool engines_may_differ(RunView a, RunView b, std::uint64_t gas_limit);

/// Describes how the coordinator's run differs from a node's claim. Returns nullopt if they match.
[[nodiscard]] std::optional<std::string> difference(RunView claimed, RunView found);

}  // namespace vcp::scheduler
