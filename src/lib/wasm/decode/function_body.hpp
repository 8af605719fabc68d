// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "vcp/wasm/module_info.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm {

/// Reads a value type. Rejects a disabled type, naming the feature that it belongs to.
[[nodiscard]] ValueType read_value_type(Reader& reader);

/// Reads a reference type, and rejects anything but funcref.
void read_reference_type(Reader& reader);

/// The types and functions that a function body can refer to.
struct ModuleTypes {
  std::span<const FunctionType> types;
  std::span<const std::uint32_t> functions;  ///< each function's type index, imports first
};

/// Scans a function body from its locals to its final `end`, rejecting disabled instructions and
/// shapes that are expensive to compile. Does not type-check. Appends the offsets of the throw
/// instructions to `throws`.
void check_function_body(Reader body, const FunctionType& type, const ModuleTypes& module,
                         const ShapeLimits& limits, std::vector<std::size_t>& throws);

/// Returns the offsets of all throw instructions in a module that has passed `inspect`.
[[nodiscard]] std::vector<std::size_t> find_throws(std::string_view binary);

/// Skips a constant expression, including its `end`.
void skip_constant_expression(Reader& reader);

}  // namespace vcp::wasm
