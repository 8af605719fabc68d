// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "constraints.hpp"
#include "generator.hpp"
#include "loops.hpp"
#include "module.hpp"
#include "network.hpp"
#include "vcp/circuit/compile.hpp"

namespace vcp::circuit {

/// A function as a network, before it is laid out.
struct Lowered {
  Network network;
  Signals signals;
  /// By wires of the network.
  std::vector<InputSignal> inputs = {};
  /// What each public signal means, for people and programs: members of a JSON object.
  std::vector<std::string> meanings = {};
  bool may_cut_output = false;  ///< the function may return more than Options::output_bytes
};

/// Of compiling, about an instruction run each: some seconds' worth.
constexpr std::uint64_t kMostSteps = 20'000'000;

/// Runs a function of a module that has passed `inspect` and was type-checked on arguments that are
/// not known. The options name a revision. Throws wasm::Refusal and Loops::GivenUp.
[[nodiscard]] Lowered lower(Module& module, const wasm::ModuleInfo& info, const Options& options,
                            Loops& loops, std::uint64_t most_steps);

}  // namespace vcp::circuit
