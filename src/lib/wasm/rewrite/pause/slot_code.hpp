// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "pause_layout.hpp"
#include "rewrite/code_writer.hpp"

namespace vcp::wasm {

/// Writes the instructions that move values to and from the slots, and that use the links.
class SlotCode {
 public:
  SlotCode(CodeWriter& code, PauseLayout& layout) : code_(code), layout_(layout) {}

  /// Makes the next value the first of a frame.
  void rewind() { word_ = 0; }

  /// Stores a local as the next value.
  void store(std::uint32_t local);

  /// Pushes the next value.
  void load(ValueType type);

  /// Makes sure that the module has slots for the next value, and skips them.
  void reserve(ValueType type);

  void get_slot(std::uint32_t slot) { code_.with_index(op::global_get, layout_.global_of(slot)); }
  void set_slot(std::uint32_t slot) { code_.with_index(op::global_set, layout_.global_of(slot)); }

  /// Pushes the bits of a number as an i32.
  void push_number(std::uint32_t number);
  void push_zero(ValueType type);

  /// Calls the link at the top of the stack. `opcode` is one of the two indirect calls.
  void call_link(unsigned opcode, std::uint32_t type);
  void call_helper(std::uint32_t link, HelperType type);

  /// Throws the exception at kThrownPlace.
  void rethrow();

 private:
  std::uint32_t next_word();

  CodeWriter& code_;
  PauseLayout& layout_;
  std::uint32_t word_ = 0;
};

}  // namespace vcp::wasm
