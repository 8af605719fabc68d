// SPDX-License-Identifier: Apache-2.0
#include "value_types.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include "decode/values.hpp"
#include "rewrite/code_writer.hpp"
#include "rewrite/float_effects.hpp"
#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

/// The result of the opcodes from `first` up to that of the next row.
struct ResultRow {
  std::uint16_t first;
  ValueType type;
};

ValueType look_up_result(std::span<const ResultRow> rows, std::uint64_t opcode) {
  return (std::ranges::upper_bound(rows, opcode, {}, &ResultRow::first) - 1)->type;
}

/// Handles the instructions for references, tables and whole memories.
StackEffect rare_stack_effect(std::uint16_t opcode, std::string_view encoding) {
  using enum ValueType;
  switch (opcode) {
    case op::ref_null:
      return {0, encoding.back() == static_cast<char>(kExnref) ? exnref : funcref};
    case op::ref_is_null:
      return {.operands = 1, .result = i32, .is_pure = true};
    case op::ref_func:
      return {0, funcref};
    case op::table_get:
      return {1, funcref};
    case op::table_set:
      return {2};
    case op::table_grow:
      return {2, i32};
    case op::memory_grow:
      return {1, i32};
    case op::memory_size:
    case op::table_size:
      return {0, i32};
    case op::memory_init:
    case op::memory_copy:
    case op::memory_fill:
    case op::table_init:
    case op::table_copy:
    case op::table_fill:
      return {3};
    default:  // nop, data.drop and elem.drop
      return {};
  }
}

}  // namespace

ValueType result_type(const Instruction& instruction) {
  using enum ValueType;
  static constexpr auto kScalar = std::to_array<ResultRow>({
      {0x00, i32},   {0x29, i64},   {0x2a, f32}, {0x2b, f64}, {0x2c, i32}, {0x30, i64},  // loads
      {0x41, i32},   {0x42, i64},   {0x43, f32}, {0x44, f64},  // constants
      {0x45, i32},   {0x79, i64},   {0x8b, f32}, {0x99, f64},  // arithmetic
      {0xa7, i32},   {0xac, i64},   {0xb2, f32}, {0xb7, f64},  // conversions
      {0xbc, i32},   {0xbd, i64},   {0xbe, f32}, {0xbf, f64},  // reinterpretations
      {0xc0, i32},   {0xc2, i64},                              // sign extensions
      {0xfc00, i32}, {0xfc04, i64},                            // saturating conversions
  });
  static constexpr auto kVector = std::to_array<ResultRow>({
      {0x00, v128},                // loads, constants and splats
      {0x15, i32},  {0x17, v128},  // i8x16.extract_lane
      {0x18, i32},  {0x1a, v128},  // i16x8.extract_lane
      {0x1b, i32},  {0x1c, v128},  // i32x4.extract_lane
      {0x1d, i64},  {0x1e, v128},  // i64x2.extract_lane
      {0x1f, f32},  {0x20, v128},  // f32x4.extract_lane
      {0x21, f64},  {0x22, v128},  // f64x2.extract_lane
      {0x53, i32},  {0x54, v128},  // any_true
      {0x63, i32},  {0x65, v128},  // all_true and bitmask of i8x16
      {0x83, i32},  {0x85, v128},  // of i16x8
      {0xa3, i32},  {0xa5, v128},  // of i32x4
      {0xc3, i32},  {0xc5, v128},  // of i64x2
  });
  return instruction.opcode == op::vector ? look_up_result(kVector, instruction.immediate)
                                          : look_up_result(kScalar, instruction.opcode);
}

StackEffect stack_effect(const DecodedModule& module, const DecodedFunction& function,
                         std::size_t index) {
  const Instruction& instruction = function.code[index];
  const std::uint16_t opcode = instruction.opcode;
  const auto effect = float_effect(instruction, function.encoding_of(index));
  if (!effect) return rare_stack_effect(opcode, function.encoding_of(index));
  if (!effect->has_result) return {effect->operands};
  if (opcode == op::global_get) return {0, module.globals[instruction.immediate].type};
  if (opcode == op::local_get || opcode == op::local_tee) {
    return {effect->operands, local_type(function, instruction.immediate)};
  }
  // The engine never moves a load, and it computes the operands of a load or a store in place.
  return {.operands = effect->operands,
          .result = result_type(instruction),
          .is_pure = effect->operands > 0 && !op::accesses_memory(instruction)};
}

ValueType local_type(const DecodedFunction& function, std::size_t local) {
  const std::vector<ValueType>& params = function.type->params;
  return local < params.size() ? params[local] : function.locals[local - params.size()];
}

FunctionType block_type(const DecodedModule& module, std::string_view encoding) {
  Reader in(encoding.substr(1));
  if (in.peek() == kEmptyBlock) return {};
  // A value type is encoded like a negative index of one byte.
  if (in.peek() > kEmptyBlock && in.peek() < 0x80) {
    return {.params = {}, .results = {read_value_type(in)}};
  }
  return module.types[static_cast<std::size_t>(in.s33())];
}

}  // namespace vcp::wasm
