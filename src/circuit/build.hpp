// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "constraints.hpp"
#include "loops.hpp"
#include "lower.hpp"

namespace vcp::circuit {

/// A function as constraints.
struct Built {
  std::uint32_t revision;
  Lowered lowered;
  Constraints constraints;
  std::map<std::uint32_t, Loops::Record> loops;
  bool replaces_revision_1 = false;  ///< which compiles too, but cuts a loop that this one finishes
};

/// Compiles a function with the revision that the options name. If they name none, it uses revision
/// 1, for whose circuits people hold keys, unless that fails or cuts a loop with a known bound.
/// Each of its few attempts may take `most_steps`. Throws wasm::Refusal.
[[nodiscard]] Built build(Module& module, const wasm::ModuleInfo& info, const Options& options,
                          std::uint64_t most_steps = kMostSteps);

/// Returns a sentence for each reason why the circuit may be unable to prove a call that succeeds.
[[nodiscard]] std::vector<std::string> warnings(const Built& built, Module& module,
                                                const Options& options);

}  // namespace vcp::circuit
