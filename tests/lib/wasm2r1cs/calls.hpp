// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "simulated.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm2r1cs {

/// The arguments or results of a function, as unsigned values.
using Numbers = std::vector<std::uint64_t>;

/// Formats values in the sandbox's input and output format: "[3,-1]".
std::string written(const std::vector<wasm::ValueType>& types, const Numbers& numbers);

/// Runs a call in the sandbox, and returns its results or the reason for its trap.
std::string run(const std::string& binary, std::string_view function, const Numbers& arguments);

/// Returns the outcome of the call in the circuit. The witness must be valid and fully constrained.
std::string prove(const Simulated& circuit, const wasm::FunctionType& type,
                  const Numbers& arguments);

}  // namespace vcp::wasm2r1cs
