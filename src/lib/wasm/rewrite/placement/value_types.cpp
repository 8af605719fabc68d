// SPDX-License-Identifier: Apache-2.0
#include "value_types.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include "decode/values.hpp"
#include "rewrite/code_writer.hpp"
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
