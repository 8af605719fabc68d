// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Returns for each instruction whether it is the `local.tee` of a counter that has just had a
/// constant added, and that decides whether a loop goes round again. Pinning these saves a move and
/// a jump in each round. Results never depend on this analysis.
[[nodiscard]] std::vector<bool> find_loop_counters(const DecodedFunction& function);

}  // namespace vcp::wasm
