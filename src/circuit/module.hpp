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

namespace vcp::circuit {

/// A refusal that says already where in the module its reason is.
struct LocatedRefusal : wasm::Refusal {};

/// One instruction with its operands read.
struct Instruction {
  std::uint16_t opcode = 0;  ///< those with the prefix 0xfc from 0xfc00 on
  std::uint32_t offset = 0;  ///< where it stands in the module
  /// A constant, an index or the offset of an address; of br_table, where its labels begin.
  std::uint64_t immediate = 0;
  /// Of a block, the index of its end; of an else, that of the same; of br_table, how many labels
  /// it has before the default.
  std::uint32_t end = 0;
  std::uint32_t otherwise = 0;  ///< of an if, the index of its else or else its end
  std::uint16_t params = 0;     ///< of a block
  std::uint16_t results = 0;
};

struct Function {
  const wasm::FunctionType* type = nullptr;
  std::vector<wasm::ValueType> locals;  ///< the parameters aside
  std::vector<Instruction> code;        ///< its last is an end
  std::vector<std::uint32_t> labels;    ///< of all its br_tables
};

struct Global {
  unsigned width = 32;
  std::uint64_t value = 0;
};

struct DataSegment {
  std::string_view bytes;
  std::optional<std::uint64_t> address;  ///< none if it is passive
  std::size_t dropped = 0;               ///< of a passive one: see State::globals

  [[nodiscard]] bool is_active() const { return address.has_value(); }
};

/// A module that has passed `inspect` and was type-checked, read as far as running it needs. A view
/// of the binary, which must outlive it.
class Module {
 public:
  static constexpr std::uint32_t kNull = UINT32_MAX;

  explicit Module(std::string_view binary);

  /// The body of a function that is not imported, read at the first call.
  const Function& function(std::uint32_t index);
  /// "env.abort" of an imported function; empty for others.
  [[nodiscard]] std::string_view import_name(std::uint32_t index) const;
  [[nodiscard]] const wasm::FunctionType& function_type(std::uint32_t index) const;
  [[nodiscard]] const wasm::FunctionType& type(std::uint64_t index) const { return types_[index]; }
  /// "function 3 (score)", as traps in the sandbox name it.
  [[nodiscard]] std::string describe(std::uint32_t index) const;
  /// "function 3 (score) at byte 123", and the line of the source if the module tells it.
  [[nodiscard]] std::string place(std::uint32_t function, std::uint32_t offset);
  /// The same for a block or a loop, which often has no line itself: that of the first instruction
  /// in it that has one.
  [[nodiscard]] std::string place_of_block(std::uint32_t function, std::uint32_t offset);
  /// Its name, or "function 3".
  [[nodiscard]] std::string name(std::uint32_t index) const;
  [[nodiscard]] std::optional<std::uint32_t> find_export(std::string_view name) const;

  [[nodiscard]] std::uint64_t memory_pages() const { return memory_pages_; }
  [[nodiscard]] std::uint64_t most_memory_pages() const { return most_memory_pages_; }
  [[nodiscard]] const std::vector<Global>& globals() const { return globals_; }
  [[nodiscard]] const std::vector<DataSegment>& data() const { return data_; }
  /// Functions by their places in a table, as it begins; kNull for none.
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
  std::optional<SourceLines> lines_;  ///< read when somebody asks
  std::vector<wasm::FunctionType> types_;
  std::vector<std::uint32_t> functions_;  ///< their types, imported ones first
  std::vector<std::string> imports_;
  std::vector<wasm::Reader> bodies_;
  std::vector<Global> globals_;
  std::vector<DataSegment> data_;
  std::vector<std::vector<std::uint32_t>> tables_;
  std::uint64_t memory_pages_ = 0;
  std::uint64_t most_memory_pages_ = 65'536;
  std::optional<std::uint32_t> start_;
  std::map<std::string, std::uint32_t, std::less<>> exports_;
  std::map<std::uint32_t, std::string> names_;
  std::map<std::uint32_t, Function> read_;
  std::size_t instructions_ = 0;  ///< in those
};

}  // namespace vcp::circuit
