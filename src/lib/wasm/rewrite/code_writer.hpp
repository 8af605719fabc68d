// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "opcodes.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {

/// The encoding of a block type without parameters or results.
inline constexpr std::uint8_t kEmptyBlock = 0x40;

[[nodiscard]] std::uint8_t encoding_of(ValueType type);

/// Appends a function body to a binary. Locals can be added until `begin` is called.
class CodeWriter {
 public:
  /// A *tuned* function gets additions that only make Cranelift's code faster.
  CodeWriter(std::string& out, const DecodedFunction& function, bool is_tuned = false);

  [[nodiscard]] bool is_tuned() const { return is_tuned_; }

  /// Adds a local after those of the program, which therefore cannot name it. Returns its index.
  std::uint32_t add_local(ValueType type);

  [[nodiscard]] ValueType local_type(std::size_t index) const { return locals_[index]; }

  /// Writes the declarations of the locals, which precede the instructions.
  void begin();

  /// Tells the engine which way the `if` or `br_if` that is written next nearly always goes.
  void hint(bool is_true);

  /// Returns the function's hints as the section of branch hints lists them, or nothing.
  [[nodiscard]] std::string hints() const;

  /// In a tuned function, makes Cranelift compute an integer local here and forget its origin.
  void pin(std::uint32_t local);

  void copy(std::string_view encoding) { out_.append(encoding); }
  void byte(unsigned value) { out_.push_back(static_cast<char>(value)); }
  void number(std::uint64_t value) { append_unsigned(out_, value); }

  void get(std::uint32_t local) { with_index(op::local_get, local); }
  void set(std::uint32_t local) { with_index(op::local_set, local); }
  void tee(std::uint32_t local) { with_index(op::local_tee, local); }
  void vector(std::uint8_t opcode) { with_index(op::vector, opcode); }

  /// Writes an instruction with the prefix 0xfc and one index.
  void prefixed(unsigned opcode, std::uint32_t index) {
    with_index(op::prefix, opcode & 0xffU);
    number(index);
  }

  void with_index(unsigned opcode, std::uint32_t index) {
    byte(opcode);
    number(index);
  }

  void with_signed(unsigned opcode, std::int64_t value) {
    byte(opcode);
    append_signed(out_, value);
  }

 private:
  std::string& out_;
  std::size_t begin_ = out_.size();
  std::size_t parameters_;
  std::vector<ValueType> locals_;  ///< includes the parameters
  bool is_tuned_;
  std::uint32_t hint_count_ = 0;
  std::string hints_;
};

}  // namespace vcp::wasm
