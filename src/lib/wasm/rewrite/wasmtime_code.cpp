// SPDX-License-Identifier: Apache-2.0
#include "wasmtime_code.hpp"

#include <utility>

#include "counters.hpp"

namespace vcp::wasm {
namespace {

constexpr std::size_t kGasUsed = offsetof(Counters, gas_used);
constexpr std::size_t kGasLimit = offsetof(Counters, gas_limit);
constexpr std::size_t kPauseLimit = offsetof(Counters, pause_limit);
constexpr std::size_t kDepth = offsetof(Counters, depth);
constexpr std::size_t kProgramTrapped = offsetof(Counters, program_trapped);
constexpr std::size_t kDiscarded = offsetof(Counters, discarded);

bool is_reference(ValueType type) {
  return type == ValueType::funcref || type == ValueType::exnref;
}

/// Returns how far the opcode that loads or stores a scalar is from that for an i32. A reference is
/// stored as an i32 that tells whether it is null.
unsigned distance_from_i32(ValueType type) {
  return is_reference(type) ? 0 : std::to_underlying(type);
}

}  // namespace

void WasmtimeCode::load_and_check_gas() {
  load(op::i64_load, kGasUsed);
  code_.tee(gas_);
  load(op::i64_load, kGasLimit);
  trap_if(op::i64_ge_u);
}

void WasmtimeCode::load_gas() {
  load(op::i64_load, kGasUsed);
  code_.set(gas_);
}

void WasmtimeCode::save_gas(std::uint64_t pending) {
  push_address();
  push_gas(pending);
  access(op::i64_store, kGasUsed);
}

// Without the store, Cranelift would assume that this memory does not
// change within a loop, and would never load the limit again.
void WasmtimeCode::check_gas(std::uint64_t pending) { save_and_check_gas(pending); }

void WasmtimeCode::save_and_check_gas(std::uint64_t pending) {
  save_gas(pending);
  push_gas(pending);
  load(op::i64_load, kGasLimit);
  trap_if(op::i64_gt_u);
}

// Cranelift moves no load out of a loop, but reuses an earlier one unless a store lies between
// them. A pause saves the count itself, so one store ahead of the loop is enough.
void WasmtimeCode::prepare_pause_test() { save_gas(0); }

void WasmtimeCode::test_pause_limit(std::uint64_t pending) {
  push_gas(pending);
  load(op::i64_load, kPauseLimit);
  code_.byte(op::i64_gt_u);
}

void WasmtimeCode::test_unwinding() {
  code_.get(gas_);
  code_.with_signed(op::i64_const, 0);
  code_.byte(op::i64_lt_s);
}

void WasmtimeCode::check_stop() {
  load(op::i64_load, kGasLimit);
  trap_if(op::i64_eqz);
}

void WasmtimeCode::check_depth() {
  load(op::i32_load, kDepth);
  code_.with_signed(op::i32_const, kMaxCallDepth);
  trap_if(op::i32_ge_u);
}

void WasmtimeCode::check_and_raise_depth() {
  push_address();
  load(op::i32_load, kDepth);
  code_.with_signed(op::i32_const, 1);
  code_.byte(op::i32_add);
  code_.tee(depth_);
  access(op::i32_store, kDepth);
  code_.get(depth_);
  code_.with_signed(op::i32_const, kMaxCallDepth);
  trap_if(op::i32_gt_u);
}

// Loading the depth again is cheaper than keeping the local alive across the function's calls.
void WasmtimeCode::lower_depth() {
  push_address();
  load(op::i32_load, kDepth);
  code_.with_signed(op::i32_const, -1);
  code_.byte(op::i32_add);
  access(op::i32_store, kDepth);
}

// After an exception the saved count is right, and after a branch the local is. The other one is
// older, and gas only grows, so the larger of the two is right in both cases.
void WasmtimeCode::recover_from_exception() {
  load(op::i64_load, kGasUsed);
  code_.get(gas_);
  load(op::i64_load, kGasUsed);
  code_.get(gas_);
  code_.byte(op::i64_gt_s);  // The local is negative if more is pending than has been used.
  code_.byte(op::select);
  code_.set(gas_);

  push_address();
  code_.get(depth_);
  access(op::i32_store, kDepth);
}

void WasmtimeCode::mark_program_trap(const Instruction&) {
  push_address();
  code_.with_signed(op::i32_const, 1);
  access(op::i32_store, kProgramTrapped);
}

void WasmtimeCode::write(const Instruction&, std::string_view encoding) { code_.copy(encoding); }

void WasmtimeCode::use(std::uint32_t local, std::size_t slot) {
  if (!is_reference(code_.local_type(local))) store_discarded(local, slot);
}

void WasmtimeCode::use_vector(std::string_view constant, std::size_t slot) {
  push_address();
  code_.copy(constant);
  code_.vector(op::v128_store);
  name_member(kDiscarded + slot * sizeof(Counters::discarded[0]));
}

// Cranelift drops a store that is overwritten before anything reads it. It decides that before it
// replaces this load with the stored value, so the load protects the store and then costs nothing.
void WasmtimeCode::anchor_local(std::uint32_t local) {
  store_discarded(local, 0);
  push_address();
  const ValueType type = code_.local_type(local);
  if (type == ValueType::v128) {
    code_.vector(op::v128_load);
  } else {
    code_.byte(op::i32_load + distance_from_i32(type));
  }
  name_member(kDiscarded);
  code_.byte(op::drop);
}

void WasmtimeCode::anchor_top_of_stack(ValueType type) {
  code_.tee(temporaries_.at(type));
  anchor_local(temporaries_.at(type));
}

void WasmtimeCode::add_temporary(ValueType type) {
  if (!temporaries_.contains(type)) temporaries_[type] = code_.add_local(type);
}

void WasmtimeCode::store_discarded(std::uint32_t local, std::size_t slot) {
  const ValueType type = code_.local_type(local);
  push_address();
  code_.get(local);
  if (is_reference(type)) code_.byte(op::ref_is_null);
  if (type == ValueType::v128) {
    code_.vector(op::v128_store);
  } else {
    code_.byte(op::i32_store + distance_from_i32(type));
  }
  name_member(kDiscarded + slot * sizeof(Counters::discarded[0]));
}

void WasmtimeCode::push_address() { code_.with_signed(op::i32_const, 0); }

void WasmtimeCode::access(unsigned opcode, std::size_t member) {
  code_.byte(opcode);
  name_member(member);
}

void WasmtimeCode::name_member(std::size_t member) {
  constexpr unsigned kHasMemoryIndex = 0x40;
  code_.byte(kHasMemoryIndex);
  code_.number(memory_);
  code_.number(member);
}

void WasmtimeCode::load(unsigned opcode, std::size_t member) {
  push_address();
  access(opcode, member);
}

// A check that called the host and could return would force the values of a loop onto the stack.
void WasmtimeCode::trap_if(unsigned comparison) {
  code_.byte(comparison);
  code_.byte(op::if_then);
  code_.byte(kEmptyBlock);
  code_.byte(op::unreachable);
  code_.byte(op::end);
}

}  // namespace vcp::wasm
