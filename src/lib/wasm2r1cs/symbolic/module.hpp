// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "source_lines.hpp"
#include "vcp/wasm/module_info.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {

/// A refusal whose message already includes the location in the module.
struct LocatedRefusal : wasm::Refusal {};

/// A decoded instruction.
struct Instruction {
  std::uint16_t opcode = 0;  ///< opcodes with the prefix 0xfc are numbered from 0xfc00
  std::uint32_t offset = 0;  ///< the byte offset in the module
  /// A constant, an index or a memory offset. For br_table, the index of its first label.
  std::uint64_t immediate = 0;
  /// For a block or an else, the index of the matching end. For br_table, the number of labels
  /// before the default. For call_indirect, the table index.
  std::uint32_t end = 0;
  std::uint32_t else_index = 0;  ///< for an if, the index of its else, or of its end if it has none
  std::uint16_t params = 0;      ///< the number of parameters of a block
  std::uint16_t results = 0;
};

struct Function {
  const wasm::FunctionType* type = nullptr;
  std::vector<wasm::ValueType> locals;  ///< excludes the parameters
  std::vector<Instruction> code;        ///< the last instruction is always an end
  std::vector<std::uint32_t> labels;    ///< the labels of all br_table instructions, concatenated
};

struct Global {
  unsigned width = 32;
  std::uint64_t value = 0;
};

struct DataSegment {
  std::string_view bytes;
  std::optional<std::uint64_t> address;  ///< empty for a passive segment
  std::size_t dropped = 0;  ///< the index of a passive segment's flag in State::globals

  [[nodiscard]] bool is_active() const { return address.has_value(); }
};

/// A module, parsed as far as is needed to run it. The binary must have passed `inspect` and type
/// checking, and must outlive this object.
class Module {
 public:
  static constexpr std::uint32_t kNull = UINT32_MAX;

  explicit Module(std::string_view binary);

  /// Returns the body of a function that is not imported. Decodes it on first use.
  const Function& function(std::uint32_t index);
  /// Returns an imported function's name, such as "env.abort", or "" if it is not imported.
  [[nodiscard]] std::string_view import_name(std::uint32_t index) const;
  [[nodiscard]] const wasm::FunctionType& function_type(std::uint32_t index) const;
  [[nodiscard]] const wasm::FunctionType& type(std::uint64_t index) const { return types_[index]; }
  /// Returns a description such as "function 3 (score)", as in the sandbox's trap messages.
  [[nodiscard]] std::string describe(std::uint32_t index) const;
  /// Returns a location such as "function 3 (score) at byte 123", plus the source line if known.
  [[nodiscard]] std::string location(std::uint32_t function, std::uint32_t offset);
  /// Returns the location of a block or loop. These often have no source line, so this uses the
  /// first instruction inside that has one.
  [[nodiscard]] std::string block_location(std::uint32_t function, std::uint32_t offset);
  /// Returns the function's name, or a fallback such as "function 3".
  [[nodiscard]] std::string name(std::uint32_t index) const;
  [[nodiscard]] std::optional<std::uint32_t> find_export(std::string_view name) const;

  [[nodiscard]] std::uint64_t memory_pages() const { return memory_pages_; }
  [[nodiscard]] std::uint64_t max_memory_pages() const { return max_memory_pages_; }
  [[nodiscard]] const std::vector<Global>& globals() const { return globals_; }
  [[nodiscard]] const std::vector<DataSegment>& data() const { return data_; }
  /// Returns a table's initial contents: a function index for each slot, or kNull if it is empty.
  [[nodiscard]] const std::vector<std::uint32_t>& table(std::size_t index) const {
    return tables_[index];
  }
  [[nodiscard]] std::optional<std::uint32_t> start() const { return start_; }

 private:
  void read_types(wasm::Reader in);
  void read_imports(wasm::Reader in);
  void read_tables(wasm::Reader in);
  void read_memories(wasm::Reader in);
  void read_globals(wasm::Reader in);
  void read_exports(wasm::Reader in);
  void read_elements(wasm::Reader in);
  void read_data(wasm::Reader in);
  void read_names(std::string_view binary);
  [[nodiscard]] std::uint64_t constant(wasm::Reader& in) const;
  Function read_function(std::uint32_t index);
  void read_instruction(wasm::Reader& in, Function& function, std::uint32_t index,
                        std::vector<std::uint32_t>& open);
  void read_block_type(wasm::Reader& in, Instruction& block) const;

  std::string_view binary_;
  std::optional<SourceLines> lines_;  ///< parsed on first use
  std::vector<wasm::FunctionType> types_;
  std::vector<std::uint32_t> functions_;  ///< the type index of each function, imports first
  std::vector<std::string> imports_;
  std::vector<wasm::Reader> bodies_;
  std::vector<Global> globals_;
  std::vector<DataSegment> data_;
  std::vector<std::vector<std::uint32_t>> tables_;
  std::uint64_t memory_pages_ = 0;
  std::uint64_t max_memory_pages_ = 65'536;
  std::optional<std::uint32_t> start_;
  std::map<std::string, std::uint32_t, std::less<>> exports_;
  std::map<std::uint32_t, std::string> names_;
  std::map<std::uint32_t, Function> read_;
  std::size_t instructions_ = 0;  ///< the total in all functions decoded so far
};

}  // namespace vcp::wasm2r1cs
