// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// The values that a loop uses but that are computed before it.
///
/// Cranelift places a computation where its result is first used, which may be inside a loop. Its
/// own remedy is turned off, because it also hoists code out of branches that are never taken, and
/// such work would be free. The pass instead uses some of these values once before the loop. This
/// only makes ordinary loops faster; find_anchors is what bounds the work.
struct LoopInvariants {
  std::uint32_t loop = 0;  ///< the index of the loop instruction
  std::vector<std::uint32_t> locals = {};
  /// The indices of its vector instructions, unless it holds a call or another loop. Their
  /// constants are worth a register only then.
  std::vector<std::uint32_t> vector_instructions = {};
  bool uses_memory = false;  ///< set only for an outermost loop
};

/// Returns one entry for each loop, in order. The analysis follows the text and not the flow of
/// control. Results never depend on it.
[[nodiscard]] std::vector<LoopInvariants> find_loop_invariants(const DecodedFunction& function);

}  // namespace vcp::wasm
