// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "code_writer.hpp"

namespace vcp::wasm {

/// Writes the instructions of one function that depend on the engine: chiefly those that count gas
/// and call depth. Metering decides where they go, so all engines count alike.
///
/// Within a function the gas count lives in a local. It may lag behind the true count by an amount
/// that is known when the code is written, which the methods call `pending`.
class EngineCode {
 public:
  virtual ~EngineCode() = default;

  /// Loads the gas count, and traps if no gas is left.
  virtual void load_and_check_gas() = 0;
  virtual void load_gas() = 0;
  virtual void save_gas(std::uint64_t pending) = 0;
  void add_gas(std::int64_t amount) {
    code_.get(gas_);
    code_.with_signed(op::i64_const, amount);
    code_.byte(op::i64_add);
    code_.set(gas_);
  }

  void pin_gas() { code_.pin(gas_); }

  /// Adds the i32 at the top of the stack to the gas count, and leaves it there.
  void add_length_to_gas() {
    code_.tee(length_);
    code_.get(length_);
    code_.byte(op::i64_extend_i32_u);
    code_.get(gas_);
    code_.byte(op::i64_add);
    code_.set(gas_);
  }

  /// Traps if the gas count is above the limit, and leaves it saved in that case.
  virtual void check_gas(std::uint64_t pending) = 0;

  /// Does the same, but saves the count in either case.
  virtual void save_and_check_gas(std::uint64_t pending) = 0;

  /// Comes before each loop whose head tests the limit for pausing.
  virtual void prepare_pause_test() {}

  /// Pushes whether the gas count is above the limit for pausing.
  virtual void test_pause_limit(std::uint64_t pending) = 0;

  /// Pushes whether the count that has just been loaded is kUnwindingGas.
  virtual void test_unwinding() = 0;

  /// Adds the i64 at the top of the stack to the gas count, and saves the sum.
  void correct_gas() {
    code_.get(gas_);
    code_.byte(op::i64_add);
    code_.set(gas_);
    save_gas(0);
  }

  /// Traps if the program has been stopped, but not if it is merely out of gas.
  virtual void check_stop() = 0;

  /// Traps if one more function may not be entered.
  virtual void check_depth() = 0;
  virtual void check_and_raise_depth() = 0;
  virtual void lower_depth() = 0;

  /// Repairs the counters at a label that an exception may have branched to.
  virtual void recover_from_exception() = 0;

  /// Records that the next trap is the program's own `unreachable`, and not a failed check.
  virtual void mark_program_trap(const Instruction& instruction) = 0;

  /// Writes an instruction of the program, so that it behaves as the sandbox's rules require.
  virtual void write(const Instruction& instruction, std::string_view encoding) = 0;

 protected:
  explicit EngineCode(CodeWriter& code)
      : code_(code),
        gas_(code.add_local(ValueType::i64)),
        depth_(code.add_local(ValueType::i32)),
        length_(code.add_local(ValueType::i32)) {}

  void push_gas(std::uint64_t pending) {
    code_.get(gas_);
    if (pending == 0) return;
    code_.with_signed(op::i64_const, static_cast<std::int64_t>(pending));
    code_.byte(op::i64_add);
  }

  CodeWriter& code_;
  std::uint32_t gas_;  ///< this and the following are indices of locals
  std::uint32_t depth_;
  std::uint32_t length_;
};

}  // namespace vcp::wasm
