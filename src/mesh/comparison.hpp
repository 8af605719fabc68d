// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "vcp/mesh/task.hpp"

/// How two runs of the same rank are compared.
namespace vcp::mesh {

/// How a run ended, whoever ran it.
struct Ending {
  Outcome outcome;
  const TaskResult& result;

  explicit(false) Ending(const Answer& answer) : outcome(answer.outcome), result(*answer.result) {}
  explicit(false) Ending(const OwnRun& run) : outcome(run.outcome), result(*run.result) {}
};

/// Whether two runs gave the same. Gas is left out, because engines count it differently.
[[nodiscard]] bool same(Ending a, Ending b);

/// Whether two honest engines could end so differently: one met a limit that the other did not.
/// What engine a node declares plays no part, because a liar would declare whichever excuses it.
[[nodiscard]] bool engines_may_differ(Ending a, Ending b, std::uint64_t gas_limit);

/// Says how the coordinator's run differs from a claim, if `same` finds that it does.
[[nodiscard]] std::optional<std::string> difference(Ending claimed, Ending found);

}  // namespace vcp::mesh
