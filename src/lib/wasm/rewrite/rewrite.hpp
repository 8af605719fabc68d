// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "instantiation.hpp"
#include "offset_map.hpp"
#include "pause/pause_plan.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// The largest function that engines accept.
inline constexpr std::size_t kMaxRewrittenFunctionBytes = 7'654'321;

/// Returns how large the code of a module of this size may become by rewriting.
[[nodiscard]] constexpr std::size_t max_rewritten_bytes(std::size_t module_bytes) {
  constexpr std::size_t kGrowth = 4;
  return kGrowth * std::clamp(module_bytes, kLargeModuleBytes, 3 * kLargeModuleBytes);
}

/// A module that counts its own gas and call depth, and whose NaNs are canonical. Its last memory
/// holds the Counters. Before it is instantiated, the host must charge `instantiation_gas`, and
/// must put `initial_memory` into the program's memory.
struct RewrittenModule {
  std::string binary;
  std::uint64_t instantiation_gas = 0;
  std::vector<MemoryPiece> initial_memory;  ///< points into the original binary
  OffsetMap offsets;
  /// False if the module has no room for its anchors. Gas then bounds its work only if the engine
  /// leaves every operation where it is.
  bool may_be_optimized = true;
};

/// Rewrites a module that has passed `inspect` and validation. Validation is what keeps the program
/// away from the added locals, types and memory: all indices that it uses are below theirs.
/// Fails with `too_large` if the result would be too large.
[[nodiscard]] Result<RewrittenModule> rewrite(std::string_view binary,
                                              Variant variant = Variant::ordinary);

/// Returns the module that continues a function of a pausable module after a call. It never goes
/// round a loop, so it need not be optimized.
[[nodiscard]] Result<RewrittenModule> rewrite_second_copy(const PausePlan& plan,
                                                          std::uint32_t function);

}  // namespace vcp::wasm
