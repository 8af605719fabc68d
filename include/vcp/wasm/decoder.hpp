// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/module_info.hpp"
#include "vcp/wasm/reader.hpp"

/// The decoder of WebAssembly binaries (Core 2.0, chapter 5, plus the enabled proposals). It does
/// not type-check. Its results point into the binary, which must outlive them.
namespace vcp::wasm {

/// The value of a null function reference. Any other reference is the index of its function.
inline constexpr std::uint32_t kNullFunction = UINT32_MAX;

/// A constant expression, such as the initial value of a global.
struct ConstantExpression {
  std::string_view encoding;  ///< includes the final `end`

  /// Returns the value if the expression is a single `i32.const`, and nullopt otherwise.
  [[nodiscard]] std::optional<std::int32_t> literal() const;

  /// Returns the bits of the value, or nullopt if it is a vector. The module must have passed type
  /// checking, and `globals` must hold the values of the globals that the expression reads.
  [[nodiscard]] std::optional<std::uint64_t> evaluate(std::span<const std::uint64_t> globals) const;
};

/// The size of a table in elements, or of a memory in pages.
struct SizeLimits {
  std::uint32_t min = 0;
  std::optional<std::uint32_t> max = {};
};

/// The contents of a module's sections. Function bodies have been checked, but remain encoded.
struct DecodedModule {
  struct Import {
    std::string_view module;
    std::string_view name;
    ExternKind kind = ExternKind::function;
  };

  struct Export {
    std::string_view name;
    ExternKind kind = ExternKind::function;
    std::uint32_t index = 0;
  };

  struct Global {
    ValueType type = ValueType::i32;
    ConstantExpression value;
  };

  struct ElementSegment {
    std::uint32_t table = 0;
    std::optional<ConstantExpression> offset = {};  ///< set only for an active segment
    bool is_passive = false;
    bool has_expressions = false;  ///< whether the elements are expressions rather than indices
    std::uint32_t count = 0;
    std::string_view elements = {};  ///< still encoded

    /// Returns the function reference of each element. See ConstantExpression::evaluate.
    [[nodiscard]] std::vector<std::uint32_t> functions(
        std::span<const std::uint64_t> globals) const;
  };

  struct DataSegment {
    std::optional<ConstantExpression> offset = {};  ///< set only for an active segment
    std::string_view bytes = {};
  };

  std::string_view binary;
  std::vector<FunctionType> types;
  std::vector<Import> imports;
  std::vector<std::uint32_t> functions;  ///< each function's type index, imports first
  std::size_t imported_functions = 0;
  std::vector<SizeLimits> tables;  ///< this and the next two exclude imports
  std::optional<SizeLimits> memory;
  std::vector<Global> globals;
  std::vector<Export> exports;
  std::optional<std::uint32_t> start;
  std::vector<ElementSegment> elements;
  std::vector<Reader> bodies;  ///< one for each function that is not imported
  std::vector<DataSegment> data;
  bool throws = false;                ///< whether any function has a throw instruction
  std::vector<bool> is_mutable = {};  ///< for each of `globals`

  [[nodiscard]] const FunctionType& function_type(std::size_t index) const {
    return types[functions[index]];
  }

  [[nodiscard]] std::uint64_t memory_min_bytes() const {
    return memory ? memory->min * kPageBytes : 0;
  }

  /// Returns the index of an exported function, or nullopt if there is no such function.
  [[nodiscard]] std::optional<std::uint32_t> find_function(std::string_view name) const;
};

/// Returns limits that admit any module, for decoding one whose shape has already been judged.
[[nodiscard]] ShapeLimits any_shape();

/// Decodes a binary in one linear pass. This is the first half of `inspect`, and fails as it does,
/// except that it does not judge the imports and exports.
[[nodiscard]] Result<DecodedModule> decode(std::string_view binary, const ShapeLimits& limits = {});

/// The reason why a module's imports and exports do not let it run.
struct InterfaceError {
  Error error;
  std::vector<std::string> unavailable_imports = {};  ///< each begins with "MODULE.NAME"
  bool lacks_start = false;  ///< whether the module imports WASI without being a command
};

/// Checks the imports and exports and determines the ABI. This is the second half of `inspect`.
[[nodiscard]] std::expected<ModuleInfo, InterfaceError> check_interface(
    const DecodedModule& module, std::span<const Import> host = {});

/// An instruction with its main immediates.
struct Instruction {
  std::uint16_t opcode = 0;  ///< opcodes with the prefix 0xfc are numbered from 0xfc00
  std::uint32_t offset = 0;  ///< the byte offset in the module
  /// A constant, an index or a memory offset. For br_table and try_table, the index of the first
  /// label. For a vector instruction, the opcode that follows the prefix 0xfd.
  std::uint64_t immediate = 0;
  /// For a block or an else, the index of the matching end. For call_indirect, the table index.
  std::uint32_t end = 0;
  std::uint32_t label_count = 0;  ///< for br_table, including the default, and for try_table
  std::uint32_t else_index = 0;  ///< for an if, the index of its else, or of its end if it has none
  std::uint16_t params = 0;      ///< the number of parameters of a block
  std::uint16_t results = 0;
};

struct DecodedFunction {
  const FunctionType* type = nullptr;
  std::vector<ValueType> locals = {};      ///< excludes the parameters
  std::vector<Instruction> code = {};      ///< the last instruction is always an end
  std::vector<std::uint32_t> labels = {};  ///< those of all br_tables and try_tables, in order
  std::string_view binary = {};            ///< the whole module

  [[nodiscard]] std::span<const std::uint32_t> labels_of(const Instruction& instruction) const {
    if (instruction.label_count == 0) return {};
    return std::span(labels).subspan(instruction.immediate, instruction.label_count);
  }

  [[nodiscard]] std::string_view encoding_of(std::size_t index) const {
    const std::size_t begin = code[index].offset;
    return binary.substr(begin, index + 1 < code.size() ? code[index + 1].offset - begin : 1);
  }
};

/// Decodes the body of a function that is not imported. The module must have passed type checking,
/// and must outlive the result.
[[nodiscard]] DecodedFunction decode_function(const DecodedModule& module, std::uint32_t index);

/// Returns the value of an exported function whose body is a single i32 constant, or nullopt if
/// there is no such function.
[[nodiscard]] std::optional<std::int32_t> constant_result(std::string_view binary,
                                                          std::string_view function);

}  // namespace vcp::wasm
