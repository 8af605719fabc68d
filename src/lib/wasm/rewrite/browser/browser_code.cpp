// SPDX-License-Identifier: Apache-2.0
#include "browser_code.hpp"

#include <algorithm>
#include <utility>

#include "rewrite/counters.hpp"
#include "rewrite/rewriter.hpp"

namespace vcp::wasm {

BrowserCode::BrowserCode(const DecodedModule& module, const DecodedFunction& function,
                         CodeWriter& code, std::optional<std::uint32_t> max_throws)
    : EngineCode(code),
      module_(module),
      max_throws_(max_throws),
      relaxed_(function, code),
      new_size_(code.add_local(ValueType::i64)),
      may_grow_(code.add_local(ValueType::i32)) {}

// --- Gas and call depth

void BrowserCode::load_and_check_gas() {
  get(AddedGlobal::gas);
  code_.tee(gas_);
  code_.with_signed(op::i64_const, 0);
  open_if(op::i64_ge_s);
  trap_and_end(AddedTrap::failed_check);
}

void BrowserCode::load_gas() {
  get(AddedGlobal::gas);
  code_.set(gas_);
}

void BrowserCode::save_gas(std::uint64_t pending) {
  push_gas(pending);
  set(AddedGlobal::gas);
}

void BrowserCode::check_gas(std::uint64_t pending) {
  code_.get(gas_);
  code_.with_signed(op::i64_const, -static_cast<std::int64_t>(pending));
  open_if(op::i64_gt_s);
  save_gas(pending);
  trap_and_end(AddedTrap::failed_check);
}

void BrowserCode::save_and_check_gas(std::uint64_t pending) {
  check_gas(pending);
  save_gas(pending);
}

void BrowserCode::test_pause_limit(std::uint64_t pending) {
  push_gas(pending);
  get(AddedGlobal::pause_limit);
  code_.byte(op::i64_gt_s);
}

void BrowserCode::test_unwinding() {
  code_.get(gas_);
  code_.with_signed(op::i64_const, kUnwindingGas);
  code_.byte(op::i64_lt_s);
}

void BrowserCode::check_depth() {
  get(AddedGlobal::depth);
  code_.with_signed(op::i32_const, kMaxCallDepth);
  open_if(op::i32_ge_u);
  trap_and_end(AddedTrap::failed_check);
}

void BrowserCode::check_and_raise_depth() {
  check_depth();
  add_to(AddedGlobal::depth, 1);
  get(AddedGlobal::depth);
  code_.set(depth_);
}

void BrowserCode::lower_depth() { add_to(AddedGlobal::depth, -1); }

// The larger count is the right one, for the reason that WasmtimeCode gives.
void BrowserCode::recover_from_exception() {
  get(AddedGlobal::gas);
  code_.get(gas_);
  get(AddedGlobal::gas);
  code_.get(gas_);
  code_.byte(op::i64_gt_s);
  code_.byte(op::select);
  code_.set(gas_);
  code_.get(depth_);
  set(AddedGlobal::depth);
}

void BrowserCode::mark_program_trap(const Instruction& instruction) {
  code_.with_signed(op::i32_const, static_cast<std::int32_t>(instruction.offset));
  set(AddedGlobal::trap);
}

// --- The program's instructions

void BrowserCode::write(const Instruction& instruction, std::string_view encoding) {
  if (instruction.opcode == op::memory_grow) return grow_memory(encoding);
  if (instruction.opcode == op::table_grow) {
    return grow_table(static_cast<std::uint32_t>(instruction.immediate), encoding);
  }
  if (instruction.opcode == op::throw_tag && max_throws_) count_throw();
  if (!relaxed_.replace(instruction)) code_.copy(encoding);
}

// Growth beyond the memory's own maximum fails without counting as over the task's limit.
void BrowserCode::grow_memory(std::string_view encoding) {
  const auto compare_with_maximum = [this] {
    code_.with_signed(op::i64_const, static_cast<std::int64_t>(max_memory_pages(module_)));
    code_.byte(op::i64_le_u);
    code_.get(new_size_);
    get(AddedGlobal::memory_pages);
  };
  code_.set(length_);
  code_.with_index(op::memory_size, 0);
  push_size_after_growth();
  code_.tee(new_size_);
  compare_with_maximum();
  code_.byte(op::i64_gt_u);
  open_if(op::i32_and);
  code_.with_signed(op::i32_const, 1);
  set(AddedGlobal::over_limit);
  code_.byte(op::end);

  code_.get(new_size_);
  compare_with_maximum();
  code_.byte(op::i64_le_u);
  code_.byte(op::i32_and);
  grow_if_allowed(encoding);
}

void BrowserCode::grow_table(std::uint32_t table, std::string_view encoding) {
  const auto limit = std::min<std::uint64_t>(module_.tables[table].max.value_or(UINT32_MAX),
                                             ShapeLimits().table_elements);
  code_.set(length_);
  code_.prefixed(op::table_size, table);
  push_size_after_growth();
  code_.with_signed(op::i64_const, static_cast<std::int64_t>(limit));
  code_.byte(op::i64_le_u);
  grow_if_allowed(encoding);
}

/// Replaces the size at the top of the stack with its sum with `length_`, as an i64.
void BrowserCode::push_size_after_growth() {
  code_.byte(op::i64_extend_i32_u);
  code_.get(length_);
  code_.byte(op::i64_extend_i32_u);
  code_.byte(op::i64_add);
}

/// Grows by `length_` if the top of the stack is true, and traps if the browser refuses that.
/// Otherwise grows by nothing, which takes the operands off the stack, and gives -1.
void BrowserCode::grow_if_allowed(std::string_view encoding) {
  code_.set(may_grow_);
  code_.get(length_);
  code_.with_signed(op::i32_const, 0);
  code_.get(may_grow_);
  code_.byte(op::select);
  code_.copy(encoding);
  code_.tee(length_);
  code_.with_signed(op::i32_const, -1);
  open_if(op::i32_eq);
  trap_and_end(AddedTrap::growth_refused);
  code_.get(length_);
  code_.with_signed(op::i32_const, -1);
  code_.get(may_grow_);
  code_.byte(op::select);
}

void BrowserCode::count_throw() {
  add_to(AddedGlobal::throws, 1);
  get(AddedGlobal::throws);
  code_.with_signed(op::i32_const, max_throws_.value_or(0));
  open_if(op::i32_gt_u);
  trap_and_end(AddedTrap::many_throws);
}

// --- Building blocks

void BrowserCode::add_to(AddedGlobal global, std::int32_t amount) {
  get(global);
  code_.with_signed(op::i32_const, amount);
  code_.byte(op::i32_add);
  set(global);
}

void BrowserCode::get(AddedGlobal global) {
  code_.byte(op::global_get);
  code_.number(module_.globals.size() + std::to_underlying(global));
}

void BrowserCode::set(AddedGlobal global) {
  code_.byte(op::global_set);
  code_.number(module_.globals.size() + std::to_underlying(global));
}

void BrowserCode::open_if(unsigned condition) {
  code_.byte(condition);
  code_.byte(op::if_then);
  code_.byte(kEmptyBlock);
}

void BrowserCode::trap_and_end(AddedTrap reason) {
  code_.with_signed(op::i32_const, std::to_underlying(reason));
  set(AddedGlobal::trap);
  code_.byte(op::unreachable);
  code_.byte(op::end);
}

}  // namespace vcp::wasm
