// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "pause_plan.hpp"
#include "rewrite/value_uses.hpp"

namespace vcp::wasm {

enum class SiteKind : std::uint8_t {
  entry,  ///< A program pauses at an entry or a loop, whose frame is then the innermost.
  loop,
  call,  ///< All other frames wait for a call.
  /// No frame stops here, but one that resumes may have to enter: a `try_table`, or a loop that
  /// leads to another without using gas. Checks in a row of those would be work that nobody pays
  /// for.
  passage,
};

/// A place at which a frame can be saved. Its values are the locals and then the operands.
struct Site {
  SiteKind kind = SiteKind::entry;
  std::uint32_t instruction = 0;       ///< its index, or 0 for the entry
  std::uint32_t offset = 0;            ///< in the original module; for the entry, that of the body
  std::vector<LiveLocal> locals = {};  ///< for the entry, all parameters
  std::vector<ValueType> operands = {};  ///< the whole stack, without a call's arguments
  std::vector<ValueType> results = {};   ///< those of a call, which a saved frame still lacks
  bool has_handlers = false;             ///< whether it is inside a `try_table`
};

struct FunctionSites {
  std::vector<Site> sites;  ///< in order, beginning with the entry
  /// For each instruction that opens a block, the height of the stack below its parameters.
  std::vector<std::uint32_t> heights;
};

/// Returns the sites of a function that may pause. The analysis reads the original code, so that it
/// is the same for all engines. Code that cannot be reached has no sites: it counts no gas, so a
/// forged state must not lead there. Throws a Refusal if the function exceeds ShapeLimits.
[[nodiscard]] FunctionSites find_sites(const PausePlan& plan, std::uint32_t index,
                                       const DecodedFunction& function);

}  // namespace vcp::wasm
