// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "constraints.hpp"
#include "lower.hpp"
#include "symbolic/loops.hpp"

namespace vcp::wasm2r1cs {

/// A function compiled to constraints.
struct BuildResult {
  std::uint32_t revision;
  Lowered lowered;
  Constraints constraints;
  std::map<std::uint32_t, Loops::Record> loops;
  bool replaces_revision_1 = false;  ///< revision 1 also compiles, but cuts a loop that 2 finishes
};

/// Compiles a function with the revision in `options`. The default is revision 1, because existing
/// keys depend on its circuits, unless it fails or cuts a loop with a known bound. There may be a
/// few attempts, each of up to `max_steps` steps. Throws wasm::Refusal.
[[nodiscard]] BuildResult build(Module& module, const wasm::ModuleInfo& info,
                                const Options& options, std::uint64_t max_steps = kMaxSteps);

/// Returns a warning for each reason why the circuit may be unable to prove a successful call.
[[nodiscard]] std::vector<std::string> warnings(const BuildResult& built, Module& module,
                                                const Options& options);

}  // namespace vcp::wasm2r1cs
