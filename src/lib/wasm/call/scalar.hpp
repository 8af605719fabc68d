// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {

/// The bit pattern of an i32, i64, f32 or f64, stored in the low bits.
using ScalarBits = std::uint64_t;

/// Returns true if all parameters and results are numbers that JSON can represent.
[[nodiscard]] bool is_scalar(const FunctionType& type);

/// Parses the JSON array `args` as arguments for `type`, which must be scalar. Integers are signed
/// and exact. Floats are rounded to nearest, and may also be "NaN", "Infinity" or "-Infinity".
/// Fails with `invalid` and the JSON pointer `/args` or `/args/N`.
[[nodiscard]] Result<std::vector<ScalarBits>> parse_arguments(const FunctionType& type,
                                                              std::string_view args);

/// Formats `results` as a JSON array that parses back to the same values.
[[nodiscard]] std::string results_to_json(const FunctionType& type,
                                          std::span<const ScalarBits> results);

/// Returns `function`, or the ABI's entry point if `function` is empty.
[[nodiscard]] std::string_view called_function(const ModuleInfo& info, std::string_view function);

/// Returns true if `function` is called with `args` rather than as the ABI's entry point.
[[nodiscard]] bool is_scalar_call(const ModuleInfo& info, std::string_view function);

}  // namespace vcp::wasm
