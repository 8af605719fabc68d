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
  Rules rules;

  explicit(false) RunView(const NodeResult& node_result)
      : outcome(node_result.outcome), result(*node_result.result), rules(node_result.rules) {}
  explicit(false) RunView(const CoordinatorRun& run)
      : outcome(run.outcome), result(*run.result), rules(run.rules) {}
};

/// Returns whether two runs match in everything except gas.
[[nodiscard]] bool same(RunView a, RunView b);

/// Returns whether two runs match in everything, including gas.
[[nodiscard]] inline bool identical(RunView a, RunView b) {
  return a.result.gas_used == b.result.gas_used && same(a, b);
}

/// Returns whether two runs under the same rules counted different gas, so that one count is false.
[[nodiscard]] bool gas_conflicts(RunView a, RunView b);

/// How much a difference between two runs counts against the one that loses, in ascending order.
enum class Fault : std::uint8_t {
  none,   ///< The runs match, or one of them hit a limit that depends on its engine.
  doubt,  ///< Their rules may explain it. The node loses trust, because rules are self-declared.
  wrong,  ///< No two honest engines differ in this way.
};

/// Returns the fault of a run that has lost against another. The order does not matter.
[[nodiscard]] Fault fault_between(RunView a, RunView b, std::uint64_t gas_limit);

/// Describes how the coordinator's run differs from a node's claim. Returns nullopt if they match.
[[nodiscard]] std::optional<std::string> difference(RunView claimed, RunView found);

}  // namespace vcp::scheduler
