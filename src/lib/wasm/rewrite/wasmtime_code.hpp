// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "engine_code.hpp"

namespace vcp::wasm {

/// Keeps the Counters in a second memory, so that another thread can stop the program by lowering
/// the limit.
class WasmtimeCode final : public EngineCode {
 public:
  /// `memory` is the index of the memory that holds the counters.
  WasmtimeCode(CodeWriter& code, std::uint32_t memory) : EngineCode(code), memory_(memory) {}

  void load_and_check_gas() override;
  void load_gas() override;
  void save_gas(std::uint64_t pending) override;
  void check_gas(std::uint64_t pending) override;
  void save_and_check_gas(std::uint64_t pending) override;
  void prepare_pause_test() override;
  void test_pause_limit(std::uint64_t pending) override;
  void test_unwinding() override;
  void check_stop() override;
  void check_depth() override;
  void check_and_raise_depth() override;
  void lower_depth() override;
  void recover_from_exception() override;
  void mark_program_trap(const Instruction& instruction) override;
  void write(const Instruction& instruction, std::string_view encoding) override;

  /// Makes the engine compute the value of a local here instead of later. Locals that are used
  /// together need different slots, below kMaxLoopInvariants.
  void use(std::uint32_t local, std::size_t slot);

  /// Does the same for the vector that some code pushes.
  void use_vector(std::string_view constant, std::size_t slot);

  /// Makes the engine compute the value of a local here. Unlike `use`, this holds whatever follows.
  void anchor_local(std::uint32_t local);

  /// Does the same for the value at the top of the stack, which needs a temporary of its type.
  void anchor_top_of_stack(ValueType type);

  /// Adds the temporary for a type, unless it exists. The body must not have begun.
  void add_temporary(ValueType type);

 private:
  void store_discarded(std::uint32_t local, std::size_t slot);
  void push_address();
  void access(unsigned opcode, std::size_t member);
  void name_member(std::size_t member);
  void load(unsigned opcode, std::size_t member);
  void trap_if(unsigned comparison);

  std::uint32_t memory_;
  std::map<ValueType, std::uint32_t> temporaries_;
};

}  // namespace vcp::wasm
