// SPDX-License-Identifier: Apache-2.0
#include "instructions.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

#include "encoding.hpp"
#include "oracle.hpp"

namespace vcp::wasm {
namespace {

using OpcodeRange = std::pair<std::uint32_t, std::uint32_t>;  ///< includes both ends

bool is_in(std::uint32_t opcode, std::initializer_list<OpcodeRange> ranges) {
  return std::ranges::any_of(ranges, [opcode](const OpcodeRange& range) {
    return opcode >= range.first && opcode <= range.second;
  });
}

/// Returns true if a function with these parameters validates when it passes them all to the
/// instruction. `rest` follows the instruction.
bool is_valid_use(const NumericInstruction& instruction, const std::string& rest) {
  static const std::string kWithMemory =
      encode::bytes({0, 'a', 's', 'm', 1, 0, 0, 0, 5, 3, 1, 0, 1});
  encode::Function function{.type = {.params = instruction.params, .results = {}},
                            .body = encode::number(0)};
  if (instruction.result) function.type.results = {*instruction.result};
  for (std::size_t i = 0; i < instruction.params.size(); ++i) {
    function.body += encode::indexed(0x20, i);
  }
  function.body += instruction.encode(0) + rest;
  return oracle_accepts(encode::with_functions(kWithMemory, std::span(&function, 1)));
}

/// Returns the instruction with its type, or nullopt if the opcode is not assigned.
std::optional<NumericInstruction> find_type(std::uint32_t opcode) {
  using enum ValueType;
  // The shorter lists come first, because a surplus operand would go unnoticed.
  static const std::vector<std::vector<ValueType>> kParams{
      {},          {v128},       {i32},       {i64},       {f32},
      {f64},       {v128, v128}, {i32, i32},  {i64, i64},  {f32, f32},
      {f64, f64},  {i32, i64},   {i32, f32},  {i32, f64},  {i32, v128},
      {v128, i32}, {v128, i64},  {v128, f32}, {v128, f64}, {v128, v128, v128}};
  const std::string unreachable = encode::bytes({0x00});
  for (const std::vector<ValueType>& params : kParams) {
    NumericInstruction instruction{.opcode = opcode, .params = params};
    if (!is_valid_use(instruction, unreachable)) continue;
    for (const ValueType result : {v128, i32, i64, f32, f64}) {
      if (is_valid_use({.opcode = opcode, .params = params, .result = result}, "")) {
        instruction.result = result;
        break;
      }
    }
    return instruction;
  }
  return std::nullopt;
}

std::vector<NumericInstruction> find_instructions() {
  constexpr std::array<OpcodeRange, 4> kCandidates{
      {{0x28, 0x3e}, {0x45, 0xc4}, {0xfc'0000, 0xfc'0007}, {0xfd'0000, 0xfd'0120}}};
  std::vector<NumericInstruction> found;
  for (const auto& [first, last] : kCandidates) {
    for (std::uint32_t opcode = first; opcode <= last; ++opcode) {
      if (auto instruction = find_type(opcode)) found.push_back(std::move(*instruction));
    }
  }
  return found;
}

}  // namespace

std::string NumericInstruction::encode(std::uint32_t choice) const {
  const auto prefix = static_cast<int>(opcode >> 16);
  std::string code = prefix == 0 ? encode::bytes({static_cast<int>(opcode)})
                                 : encode::indexed(prefix, opcode & 0xffff);
  if (accesses_memory()) code += encode::bytes({0, 0});  // the alignment and the offset
  if (is_in(opcode, {{0xfd'0015, 0xfd'0022}, {0xfd'0054, 0xfd'005b}})) {
    code += encode::number(choice % 2);  // Every shape has at least two lanes.
  }
  if (is_in(opcode, {{0xfd'000c, 0xfd'000d}})) {  // v128.const, i8x16.shuffle
    // Whole 32-bit lanes are moved, so that NaNs stay NaNs.
    for (std::uint32_t i = 0; i < 16; ++i) {
      code += encode::number((choice >> (i / 4 * 3)) % 8 * 4 + i % 4);
    }
  }
  return code;
}

bool NumericInstruction::accesses_memory() const {
  return is_in(opcode, {{0x28, 0x3e}, {0xfd'0000, 0xfd'000b}, {0xfd'0054, 0xfd'005d}});
}

bool NumericInstruction::can_trap() const {
  return is_in(opcode, {{0x6d, 0x70}, {0x7f, 0x82}, {0xa8, 0xab}, {0xae, 0xb1}});
}

bool NumericInstruction::is_float_arithmetic() const {
  return is_in(opcode, {{0x8b, 0xa6},
                        {0xb6, 0xb6},
                        {0xbb, 0xbb},
                        {0xfd'005e, 0xfd'005f},
                        {0xfd'0067, 0xfd'006a},
                        {0xfd'0074, 0xfd'0075},
                        {0xfd'007a, 0xfd'007a},
                        {0xfd'0094, 0xfd'0094},
                        {0xfd'00e0, 0xfd'00f7},
                        {0xfd'0105, 0xfd'0108},
                        {0xfd'010d, 0xfd'0110}});
}

const std::vector<NumericInstruction>& numeric_instructions() {
  static const std::vector<NumericInstruction> kInstructions = find_instructions();
  return kInstructions;
}

}  // namespace vcp::wasm
