// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "vcp/wasm/decoder.hpp"

/// The opcodes that the pass looks for or writes, numbered as in Instruction::opcode.
namespace vcp::wasm::op {

enum : std::uint16_t {
  unreachable = 0x00,
  nop = 0x01,
  block = 0x02,
  loop = 0x03,
  if_then = 0x04,
  if_else = 0x05,
  throw_tag = 0x08,
  throw_ref = 0x0a,
  end = 0x0b,
  br = 0x0c,
  br_if = 0x0d,
  br_table = 0x0e,
  return_now = 0x0f,
  call = 0x10,
  call_indirect = 0x11,
  return_call = 0x12,
  return_call_indirect = 0x13,
  drop = 0x1a,
  select = 0x1b,
  typed_select = 0x1c,
  try_table = 0x1f,
  local_get = 0x20,
  local_set = 0x21,
  local_tee = 0x22,
  global_get = 0x23,
  global_set = 0x24,
  table_get = 0x25,
  table_set = 0x26,
  i32_load = 0x28,
  i64_load = 0x29,
  i32_store = 0x36,
  i64_store = 0x37,
  i64_store32 = 0x3e,
  memory_size = 0x3f,
  memory_grow = 0x40,
  i32_const = 0x41,
  i64_const = 0x42,
  f32_const = 0x43,
  f64_const = 0x44,
  i32_eqz = 0x45,
  i32_eq = 0x46,
  i32_ne = 0x47,
  i32_gt_u = 0x4b,
  i32_le_u = 0x4d,
  i32_ge_u = 0x4f,
  i64_eqz = 0x50,
  i64_lt_s = 0x53,
  i64_gt_s = 0x55,
  i64_gt_u = 0x56,
  i64_le_u = 0x58,
  i64_ge_s = 0x59,
  i64_ge_u = 0x5a,
  f32_ge = 0x60,
  f64_ge = 0x66,
  i32_add = 0x6a,
  i32_sub = 0x6b,
  i32_and = 0x71,
  i64_add = 0x7c,
  i64_extend_i32_u = 0xad,
  i32_reinterpret_f32 = 0xbc,
  i64_reinterpret_f64 = 0xbd,
  f32_reinterpret_i32 = 0xbe,
  f64_reinterpret_i64 = 0xbf,
  ref_null = 0xd0,
  ref_is_null = 0xd1,
  ref_func = 0xd2,
  prefix = 0xfc,
  vector = 0xfd,
  memory_init = 0xfc08,
  data_drop = 0xfc09,
  memory_copy = 0xfc0a,
  memory_fill = 0xfc0b,
  table_init = 0xfc0c,
  elem_drop = 0xfc0d,
  table_copy = 0xfc0e,
  table_grow = 0xfc0f,
  table_size = 0xfc10,
  table_fill = 0xfc11,
};

/// The opcodes that follow the prefix `vector`.
enum : std::uint8_t {
  v128_load = 0x00,
  v128_store = 0x0b,
  v128_const = 0x0c,
  i8x16_shuffle = 0x0d,
  i64x2_splat = 0x12,
  i64x2_extract_lane = 0x1d,
  i64x2_replace_lane = 0x1e,
  f32x4_eq = 0x41,
  f64x2_eq = 0x47,
  v128_bitselect = 0x52,
  v128_load8_lane = 0x54,
  v128_load64_zero = 0x5d,
  i16x8_shl = 0x8b,
  i16x8_shr_s = 0x8c,
  i16x8_add = 0x8e,
  i16x8_mul = 0x95,
  i32x4_add = 0xae,
  i32x4_dot_i16x8_s = 0xba,
};

constexpr bool opens_block(std::uint16_t opcode) {
  return opcode == block || opcode == loop || opcode == if_then || opcode == try_table;
}

/// Returns true for a call that returns to its caller.
constexpr bool is_call(std::uint16_t opcode) { return opcode == call || opcode == call_indirect; }

constexpr bool is_assignment(std::uint16_t opcode) {
  return opcode == local_set || opcode == local_tee;
}

constexpr bool never_continues(std::uint16_t opcode) {
  return opcode == br || opcode == br_table || opcode == unreachable || opcode == return_now ||
         opcode == return_call || opcode == return_call_indirect || opcode == throw_tag ||
         opcode == throw_ref;
}

/// Returns true for a load or a store.
constexpr bool accesses_memory(const Instruction& instruction) {
  if (instruction.opcode != vector) {
    return instruction.opcode >= i32_load && instruction.opcode <= i64_store32;
  }
  const std::uint64_t opcode = instruction.immediate;
  return opcode <= v128_store || (opcode >= v128_load8_lane && opcode <= v128_load64_zero);
}

}  // namespace vcp::wasm::op
