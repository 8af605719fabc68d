// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "source_lines.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm2r1cs {

/// A refusal whose message already includes the location in the module.
struct LocatedRefusal : wasm::Refusal {};

using wasm::Instruction;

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

/// An instantiated module: its initial state, and its functions and their names. The module must
/// have passed `inspect` and type checking, and its binary must outlive this object.
class Module {
 public:
  explicit Module(wasm::DecodedModule decoded);

  /// Returns the body of a function that is not imported. Decodes it on first use.
  const wasm::DecodedFunction& function(std::uint32_t index);
  /// Returns an imported function's name, such as "env.abort", or "" if it is not imported.
  [[nodiscard]] std::string_view import_name(std::uint32_t index) const;
  [[nodiscard]] const wasm::FunctionType& function_type(std::uint32_t index) const {
    return decoded_.function_type(index);
  }
  [[nodiscard]] const wasm::FunctionType& type(std::uint64_t index) const {
    return decoded_.types[index];
  }
  /// Returns a description such as "function 3 (score)", as in the sandbox's trap messages.
  [[nodiscard]] std::string describe(std::uint32_t index) const;
  /// Returns a location such as "function 3 (score) at byte 123", plus the source line if known.
  [[nodiscard]] std::string location(std::uint32_t function, std::uint32_t offset);
  /// Returns the location of a block or loop. These often have no source line, so this uses the
  /// first instruction inside that has one.
  [[nodiscard]] std::string block_location(std::uint32_t function, std::uint32_t offset);
  /// Returns the function's name, or a fallback such as "function 3".
  [[nodiscard]] std::string name(std::uint32_t index) const;
  [[nodiscard]] std::optional<std::uint32_t> find_export(std::string_view name) const {
    return decoded_.find_function(name);
  }

  [[nodiscard]] std::uint64_t memory_pages() const { return memory_.min; }
  [[nodiscard]] std::uint64_t max_memory_pages() const { return memory_.max.value_or(65'536); }
  [[nodiscard]] const std::vector<Global>& globals() const { return globals_; }
  [[nodiscard]] const std::vector<DataSegment>& data() const { return data_; }
  /// Returns a table's initial contents: a function index or wasm::kNullFunction for each slot.
  [[nodiscard]] const std::vector<std::uint32_t>& table(std::size_t index) const {
    return tables_[index];
  }
  [[nodiscard]] std::optional<std::uint32_t> start() const { return decoded_.start; }

 private:
  void initialize_tables(std::span<const std::uint64_t> globals);
  void place_data(std::span<const std::uint64_t> globals);
  void read_names();
  void check_provable(const wasm::DecodedFunction& function, std::uint32_t index);

  wasm::DecodedModule decoded_;
  wasm::SizeLimits memory_;
  std::optional<SourceLines> lines_;  ///< parsed on first use
  std::vector<std::string> imports_;
  std::vector<Global> globals_;
  std::vector<DataSegment> data_;
  std::vector<std::vector<std::uint32_t>> tables_;
  std::map<std::uint32_t, std::string> names_;
  std::map<std::uint32_t, wasm::DecodedFunction> functions_;
  std::size_t instructions_ = 0;  ///< the total in all functions decoded so far
};

}  // namespace vcp::wasm2r1cs
