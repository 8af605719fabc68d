// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "rewrite/pause/pause_plan.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// The exports of a BrowserModule, apart from kAddedGlobals, kStackPointerExport and the program's
/// functions. Each is missing if the program has no such thing.
inline constexpr std::string_view kMemoryExport = "memory";
inline constexpr std::string_view kStartExport = "start";

/// Returns the name under which a BrowserModule exports a function of the program. It differs from
/// every added name, whatever the program calls the function.
[[nodiscard]] inline std::string function_export(std::string_view name) {
  return "function " + std::string(name);
}

/// A module that counts the same gas and call depth as a RewrittenModule, and has the same NaNs,
/// with no more features than the program uses itself, apart from SIMD.
///
/// Instantiating it runs no code. The host must charge `instantiation_gas`, set the globals `gas`
/// and `memory_pages`, and then call the start function. The pausable variant leaves the calls to a
/// Machine, and exports none of the program's functions.
struct BrowserModule {
  std::string binary;
  std::uint64_t instantiation_gas = 0;
  /// Whether instantiation traps. Browsers may report their own limits with the same type of error.
  bool has_segment_out_of_bounds = false;
  bool needs_fused_multiply_add = false;
};

/// Rewrites a module for browsers. Like `rewrite`, it requires that the module has passed `inspect`
/// and validation, and fails with `too_large` if the result would be too large.
[[nodiscard]] Result<BrowserModule> rewrite_for_browsers(std::string_view binary,
                                                         Variant variant = Variant::ordinary);

/// Does for browsers what `rewrite_second_copy` does.
[[nodiscard]] Result<std::string> second_copy_for_browsers(const PausePlan& plan,
                                                           std::uint32_t function);

}  // namespace vcp::wasm
