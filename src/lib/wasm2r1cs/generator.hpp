// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "r1cs/constraints.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::wasm2r1cs {

/// An input signal, with the name that callers of the witness generator use for it.
struct InputSignal {
  /// One value of the signal: its witness index and its width in bits, or 0 for any field element.
  /// The generator also accepts the value as a signed number.
  struct Value {
    Wire place;
    unsigned bits;
  };
  std::string name;
  std::vector<Value> values;
};

/// Builds a circuit's witness generator: a module with the same interface as circom 2's generators.
/// All circuits share the same program, which interprets the rules stored in its memory.
[[nodiscard]] Result<std::string> make_generator(const Constraints& constraints,
                                                 const std::vector<InputSignal>& signals,
                                                 std::string_view reasons,
                                                 const wasm::Compiler& compiler);

}  // namespace vcp::wasm2r1cs
