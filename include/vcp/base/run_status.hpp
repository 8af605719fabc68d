// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace vcp {

/// How a run ended, as seen by the sandbox, the node or the coordinator. The values are stored, so
/// add new ones at the end.
enum class RunStatus : std::uint8_t {
  ok,
  exit_code,  ///< A WASI program exited with a nonzero code. Its output is kept.
  trap,
  stack_overflow,  ///< Separate from `trap` because the depth depends on the machine code.
  timeout,
  out_of_gas,
  out_of_memory,  ///< The program failed after it reached its memory limit.
  output_too_large,
  module_invalid,
  node_error,   ///< The run failed because of the machine, not the program.
  node_lost,    ///< The lease expired without a heartbeat or a result.
  handed_back,  ///< The node returned the lease unfinished.
  cancelled,
  no_agreement,   ///< Too few of the allowed replicas agreed on a result.
  refuted,        ///< The coordinator reran the task and got a different result.
  proof_invalid,  ///< The proof is invalid, or proves a different statement.
  paused,         ///< A stretch ended at a checkpoint, from which the program can continue.
};

[[nodiscard]] std::span<const std::string_view> names_of(RunStatus);

[[nodiscard]] std::string_view to_string(RunStatus outcome);

/// Returns whether any other node would get the same outcome, which makes a retry pointless.
[[nodiscard]] bool is_deterministic(RunStatus outcome);

}  // namespace vcp
