// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "globals.hpp"
#include "relaxed_simd.hpp"
#include "rewrite/engine_code.hpp"

namespace vcp::wasm {

/// Keeps the counters in globals, and replaces the instructions whose results a browser may choose.
/// Nothing can interrupt the program: a tab stops it by ending its worker.
class BrowserCode final : public EngineCode {
 public:
  /// `max_throws` is the number of exceptions that a run may create, if that is limited.
  BrowserCode(const DecodedModule& module, const DecodedFunction& function, CodeWriter& code,
              std::optional<std::uint32_t> max_throws);

  void load_and_check_gas() override;
  void load_gas() override;
  void save_gas(std::uint64_t pending) override;
  void check_gas(std::uint64_t pending) override;
  void save_and_check_gas(std::uint64_t pending) override;
  void test_pause_limit(std::uint64_t pending) override;
  void test_unwinding() override;
  void check_stop() override {}
  void check_depth() override;
  void check_and_raise_depth() override;
  void lower_depth() override;
  void recover_from_exception() override;
  void mark_program_trap(const Instruction& instruction) override;
  void write(const Instruction& instruction, std::string_view encoding) override;

 private:
  void grow_memory(std::string_view encoding);
  void grow_table(std::uint32_t table, std::string_view encoding);
  void push_size_after_growth();
  void grow_if_allowed(std::string_view encoding);
  void count_throw();
  void add_to(AddedGlobal global, std::int32_t amount);
  void get(AddedGlobal global);
  void set(AddedGlobal global);
  void open_if(unsigned condition);
  void trap_and_end(AddedTrap reason);

  const DecodedModule& module_;
  std::optional<std::uint32_t> max_throws_;
  RelaxedSimd relaxed_;
  std::uint32_t new_size_;  ///< this and the following are indices of locals
  std::uint32_t may_grow_;
};

}  // namespace vcp::wasm
