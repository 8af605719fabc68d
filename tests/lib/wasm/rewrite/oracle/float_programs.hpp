// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oracle.hpp"

/// Generated programs that compute with NaNs of every kind, and store the bits of what they
/// compute.
namespace vcp::wasm {

struct FloatPrograms {
  std::string binary;
  std::vector<std::string> functions;
};

/// Returns `count` random functions, in which floats pass through locals, globals, blocks, loops,
/// calls and exceptions.
[[nodiscard]] FloatPrograms random_float_programs(std::uint64_t seed, std::size_t count);

/// Returns a function for each numeric instruction. It runs the instruction on computed and on
/// loaded NaNs, while other NaNs lie beneath its operands.
[[nodiscard]] FloatPrograms float_program_for_each_instruction();

/// Returns calls of one of these functions, each on other inputs and with its own place for
/// outputs.
[[nodiscard]] std::vector<Step> float_steps(const std::string& function);

}  // namespace vcp::wasm
