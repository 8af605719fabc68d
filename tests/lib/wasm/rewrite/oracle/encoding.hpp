// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "vcp/wasm/module_info.hpp"

/// Helpers for tests that write modules in the binary format.
namespace vcp::wasm::encode {

[[nodiscard]] std::string bytes(std::initializer_list<int> values);
[[nodiscard]] std::string number(std::uint64_t value);
[[nodiscard]] std::string i32_const(std::int32_t value);
[[nodiscard]] std::string value_type(ValueType type);

/// Returns an instruction that has one index as its immediate.
[[nodiscard]] std::string indexed(int opcode, std::uint64_t index);

/// A function to add to a module. `body` begins with the locals and lacks the final `end`.
struct Function {
  FunctionType type;
  std::string body;
  std::string name = {};  ///< the function is exported unless this is empty
};

/// Returns a copy of a module without imports, with the functions added after its own.
[[nodiscard]] std::string with_functions(std::string_view binary,
                                         std::span<const Function> functions);

/// Returns a copy of a module that also exports the item with this kind and index.
[[nodiscard]] std::string with_export(std::string_view binary, std::string_view name,
                                      ExternKind kind, std::uint32_t index);

}  // namespace vcp::wasm::encode
