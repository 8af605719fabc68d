// SPDX-License-Identifier: Apache-2.0
#include "float_effects.hpp"

#include <array>
#include <cstddef>

#include "opcodes.hpp"

namespace vcp::wasm {
namespace {

constexpr Precision kSingle = single_precision;
constexpr Precision kDouble = double_precision;

/// The effects that occur, each for a number of operands.
constexpr FloatEffect exact(std::uint8_t operands) { return {.operands = operands}; }

constexpr FloatEffect without_result(std::uint8_t operands) {
  return {.operands = operands, .has_result = false};
}

constexpr FloatEffect reading(std::uint8_t operands, Precision precision) {
  return {.operands = operands, .reads = precision};
}

constexpr FloatEffect arithmetic(std::uint8_t operands, Precision precision) {
  return {.operands = operands, .reads = precision, .computes = precision};
}

constexpr FloatEffect converting(Precision from, Precision to) {
  return {.operands = 1, .reads = from, .computes = to};
}

constexpr FloatEffect passing(std::uint8_t operands, std::uint8_t precisions) {
  return {.operands = operands, .passes = precisions};
}

struct OpcodeRange {
  std::uint16_t first;
  std::uint16_t last;
  FloatEffect effect;
};

/// In each of these tables, a later row overrides an earlier one.
constexpr auto kPlainEffects = std::to_array<OpcodeRange>({
    {0x1a, 0x1a, without_result(1)},              // drop
    {0x1b, 0x1c, passing(3, kSingle | kDouble)},  // select
    {0x20, 0x20, exact(0)},                       // local.get
    {0x21, 0x21, without_result(1)},              // local.set
    {0x22, 0x22, exact(1)},                       // local.tee
    {0x23, 0x23, exact(0)},                       // global.get
    {0x24, 0x24, without_result(1)},              // global.set
    {0x28, 0x35, exact(1)},                       // loads
    {0x36, 0x3e, without_result(2)},              // stores
    {0x41, 0x44, exact(0)},                       // constants
    {0x45, 0x8a, exact(2)},                       // integer comparisons and arithmetic
    {0x45, 0x45, exact(1)},                       // i32.eqz
    {0x50, 0x50, exact(1)},                       // i64.eqz
    {0x67, 0x69, exact(1)},                       // i32.clz, ctz, popcnt
    {0x79, 0x7b, exact(1)},                       // i64.clz, ctz, popcnt
    {0x5b, 0x60, reading(2, kSingle)},            // comparisons
    {0x61, 0x66, reading(2, kDouble)},
    {0x8b, 0x8c, passing(1, kSingle)},  // abs, neg
    {0x99, 0x9a, passing(1, kDouble)},
    {0x8d, 0x91, arithmetic(1, kSingle)},  // rounding, sqrt
    {0x9b, 0x9f, arithmetic(1, kDouble)},
    {0x92, 0x97, arithmetic(2, kSingle)},  // add, sub, mul, div, min, max
    {0xa0, 0xa5, arithmetic(2, kDouble)},
    {0x98, 0x98, exact(2)},  // copysign, which shows the sign of a NaN
    {0xa6, 0xa6, exact(2)},
    {0xa7, 0xc4, exact(1)},             // conversions
    {0xa8, 0xa9, reading(1, kSingle)},  // to i32
    {0xaa, 0xab, reading(1, kDouble)},
    {0xae, 0xaf, reading(1, kSingle)},  // to i64
    {0xb0, 0xb1, reading(1, kDouble)},
    {0xb6, 0xb6, converting(kDouble, kSingle)},  // demote
    {0xbb, 0xbb, converting(kSingle, kDouble)},  // promote
});

/// The saturating conversions, which have the prefix 0xfc.
constexpr auto kPrefixedEffects = std::to_array<OpcodeRange>({
    {0x00, 0x01, reading(1, kSingle)},
    {0x02, 0x03, reading(1, kDouble)},
    {0x04, 0x05, reading(1, kSingle)},
    {0x06, 0x07, reading(1, kDouble)},
});

constexpr auto kVectorEffects = std::to_array<OpcodeRange>({
    {0x00, 0x113, exact(2)},          // most instructions combine two vectors
    {0x00, 0x0a, exact(1)},           // loads
    {0x0b, 0x0b, without_result(2)},  // store
    {0x0c, 0x0c, exact(0)},           // const
    {0x0f, 0x12, exact(1)},           // integer splats
    {0x15, 0x16, exact(1)},           // extraction of integer lanes
    {0x18, 0x19, exact(1)},
    {0x1b, 0x1b, exact(1)},
    {0x1d, 0x1d, exact(1)},
    {0x4d, 0x4d, exact(1)},           // not
    {0x52, 0x52, exact(3)},           // bitselect
    {0x53, 0x53, exact(1)},           // any_true
    {0x58, 0x5b, without_result(2)},  // lane stores
    {0x5c, 0x5d, exact(1)},           // loads that fill with zeros
    {0x60, 0x64, exact(1)},           // i8x16.abs, neg, popcnt, all_true, bitmask
    {0x7c, 0x81, exact(1)},           // pairwise additions; i16x8.abs, neg
    {0x83, 0x84, exact(1)},           // i16x8.all_true, bitmask
    {0x87, 0x8a, exact(1)},           // i16x8.extend
    {0xa0, 0xaa, exact(1)},           // i32x4.abs, neg, all_true, bitmask, extend
    {0xc0, 0xca, exact(1)},           // i64x2.abs, neg, all_true, bitmask, extend
    {0xfa, 0xfb, exact(1)},           // conversions from integers
    {0xfe, 0xff, exact(1)},
    {0x109, 0x10c, exact(3)},  // relaxed_laneselect
    {0x113, 0x113, exact(3)},  // relaxed_dot with an addition

    {0x13, 0x13, passing(1, kSingle)},  // splat
    {0x14, 0x14, passing(1, kDouble)},
    {0x1f, 0x1f, passing(1, kSingle)},  // extract_lane
    {0x21, 0x21, passing(1, kDouble)},
    {0x20, 0x20, passing(2, kSingle)},  // replace_lane
    {0x22, 0x22, passing(2, kDouble)},
    {0xe0, 0xe1, passing(1, kSingle)},  // abs, neg
    {0xec, 0xed, passing(1, kDouble)},
    {0xea, 0xeb, passing(2, kSingle)},  // pmin, pmax
    {0xf6, 0xf7, passing(2, kDouble)},
    {0x41, 0x46, reading(2, kSingle)},  // comparisons
    {0x47, 0x4c, reading(2, kDouble)},
    {0xf8, 0xf9, reading(1, kSingle)},  // trunc_sat
    {0xfc, 0xfd, reading(1, kDouble)},
    {0x101, 0x102, reading(1, kSingle)},  // relaxed_trunc
    {0x103, 0x104, reading(1, kDouble)},
    {0x5e, 0x5e, converting(kDouble, kSingle)},  // demote
    {0x5f, 0x5f, converting(kSingle, kDouble)},  // promote
    {0x67, 0x6a, arithmetic(1, kSingle)},        // rounding
    {0x74, 0x75, arithmetic(1, kDouble)},
    {0x7a, 0x7a, arithmetic(1, kDouble)},
    {0x94, 0x94, arithmetic(1, kDouble)},
    {0xe3, 0xe3, arithmetic(1, kSingle)},  // sqrt
    {0xef, 0xef, arithmetic(1, kDouble)},
    {0xe4, 0xe9, arithmetic(2, kSingle)},  // add, sub, mul, div, min, max
    {0xf0, 0xf5, arithmetic(2, kDouble)},
    {0x105, 0x106, arithmetic(3, kSingle)},  // relaxed_madd, relaxed_nmadd
    {0x107, 0x108, arithmetic(3, kDouble)},
    {0x10d, 0x10e, arithmetic(2, kSingle)},  // relaxed_min, relaxed_max
    {0x10f, 0x110, arithmetic(2, kDouble)},
});

/// Expands ranges into a table that is indexed by the opcode.
template <std::size_t Size>
constexpr auto by_opcode(const auto& ranges) {
  std::array<std::optional<FloatEffect>, Size> table{};
  for (const OpcodeRange& range : ranges) {
    for (std::size_t opcode = range.first; opcode <= range.last; ++opcode) {
      table[opcode] = std::optional(range.effect);
    }
  }
  return table;
}

/// Returns true if the 16 indices of a shuffle move only whole lanes of `width` bytes.
bool moves_whole_lanes(std::string_view indices, std::size_t width) {
  for (std::size_t i = 0; i < indices.size(); ++i) {
    const auto first = static_cast<std::size_t>(indices[i - i % width]);
    const auto index = static_cast<std::size_t>(indices[i]);
    if (first % width != 0 || index != first + i % width) return false;
  }
  return true;
}

FloatEffect shuffle_effect(std::string_view encoding) {
  const std::string_view indices = encoding.substr(encoding.size() - 16);
  if (moves_whole_lanes(indices, 8)) return passing(2, kSingle | kDouble);
  return moves_whole_lanes(indices, 4) ? passing(2, kSingle) : exact(2);
}

}  // namespace

std::optional<FloatEffect> float_effect(const Instruction& instruction, std::string_view encoding) {
  static constexpr auto kPlain = by_opcode<0x100>(kPlainEffects);
  static constexpr auto kPrefixed = by_opcode<0x100>(kPrefixedEffects);
  static constexpr auto kVector = by_opcode<0x114>(kVectorEffects);
  if (instruction.opcode > 0xff) return kPrefixed[instruction.opcode & 0xffU];
  if (instruction.opcode != op::vector) return kPlain[instruction.opcode];
  if (instruction.immediate == op::i8x16_shuffle) return shuffle_effect(encoding);
  return kVector[instruction.immediate];
}

}  // namespace vcp::wasm
