// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "constraints.hpp"
#include "generator.hpp"
#include "network.hpp"
#include "symbolic/loops.hpp"
#include "symbolic/module.hpp"
#include "vcp/wasm2r1cs/compile.hpp"

namespace vcp::wasm2r1cs {

/// A function translated to a network, before it is laid out as constraints.
struct Lowered {
  Network network;
  Signals signals;
  /// The input signals. Their `place` members are network wires, not yet witness indexes.
  std::vector<InputSignal> inputs = {};
  /// The manifest's description of each public signal, as the members of a JSON object.
  std::vector<std::string> meanings = {};
  bool may_cut_output = false;  ///< the function may return more than Options::output_bytes
};

/// The limit on compilation steps. A step is about one executed instruction, so this takes seconds.
constexpr std::uint64_t kMaxSteps = 20'000'000;

/// Runs a function on unknown arguments. The module must have passed `inspect` and type checking,
/// and `options.revision` must not be 0. Throws wasm::Refusal and Loops::LimitExceeded.
[[nodiscard]] Lowered lower(Module& module, const wasm::ModuleInfo& info, const Options& options,
                            Loops& loops, std::uint64_t max_steps);

}  // namespace vcp::wasm2r1cs
