// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

#include "code_writer.hpp"

namespace vcp::wasm {

/// Writes the instructions that read and update the Counters of a call. Metering decides where they
/// go. Only this class knows that the counters are a memory and that lowering the limit stops a
/// program, so an engine that needs another way of stopping replaces nothing else.
///
/// Within a function the gas count lives in a local. It may lag behind the true count by an amount
/// that is known when the code is written, which the methods call `pending`.
class CounterCode {
 public:
  /// `memory` is the index of the memory that holds the counters.
  CounterCode(CodeWriter& code, std::uint32_t memory);

  /// Loads the gas count, and traps if no gas is left.
  void load_and_check_gas();
  void load_gas();
  void save_gas(std::uint64_t pending);
  void add_gas(std::int64_t amount);

  /// Adds the i32 at the top of the stack to the gas count, and leaves it there.
  void add_length_to_gas();

  /// Saves the gas count, and traps if it is above the limit.
  void save_and_check_gas(std::uint64_t pending);

  /// Traps if the program has been stopped, but not if it is merely out of gas.
  void check_stop();

  /// Traps if one more function may not be entered.
  void check_depth();
  void check_and_raise_depth();
  void lower_depth();

  /// Repairs the counters at a label that an exception may have branched to.
  void recover_from_exception();

  void mark_program_trap();

  /// Makes the engine compute the value of a local here instead of later. Locals that are used
  /// together need different slots, below kMaxLoopInvariants.
  void use(std::uint32_t local, std::size_t slot);

 private:
  void push_gas(std::uint64_t pending);
  void push_address();
  void access(unsigned opcode, std::size_t member);
  void name_member(std::size_t member);
  void load(unsigned opcode, std::size_t member);
  void trap_if(unsigned comparison);

  CodeWriter& code_;
  std::uint32_t memory_;
  std::uint32_t gas_;  ///< this and the following are indices of locals
  std::uint32_t depth_;
  std::uint32_t length_;
};

}  // namespace vcp::wasm
