// SPDX-License-Identifier: Apache-2.0
#include "values.hpp"

#include <vector>

namespace vcp::wasm {
namespace {

/// Returns true for `add`, `sub` and `mul` on i32 and i64.
bool is_constant_arithmetic(std::uint8_t opcode) {
  return (opcode >= 0x6a && opcode <= 0x6c) || (opcode >= 0x7c && opcode <= 0x7e);
}

std::uint64_t calculate(std::uint8_t opcode, std::uint64_t a, std::uint64_t b) {
  const bool is_i32 = opcode < 0x7c;
  const unsigned kind = opcode - (is_i32 ? 0x6aU : 0x7cU);
  const std::uint64_t value = kind == 0 ? a + b : kind == 1 ? a - b : a * b;
  return is_i32 ? static_cast<std::uint32_t>(value) : value;
}

/// Reads a constant expression, and calls `visit(opcode, immediate)` for each instruction except
/// the final `end`.
template <class Visit>
void visit_constant_expression(Reader& in, Visit visit) {
  for (std::uint8_t opcode = in.byte(); opcode != 0x0b; opcode = in.byte()) {
    std::uint64_t immediate = 0;
    if (opcode >= 0x41 && opcode <= 0x44) {
      immediate = read_number(in, opcode);
    } else if (opcode == 0x23 || opcode == 0xd2) {  // global.get, ref.func
      immediate = in.u32();
    } else if (opcode == 0xd0) {  // ref.null
      read_reference_type(in);
      immediate = kNullFunction;
    } else if (opcode == 0xfd && in.u32() == 0x0c) {  // v128.const
      in.take(16);
    } else if (opcode == 0xfb) {
      refuse("GC is not supported (used in a constant expression)");
    } else if (!is_constant_arithmetic(opcode)) {
      in.malformed("an invalid constant expression");
    }
    visit(opcode, immediate);
  }
}

}  // namespace

ValueType read_value_type(Reader& in) {
  switch (in.byte()) {
    case 0x7f:
      return ValueType::i32;
    case 0x7e:
      return ValueType::i64;
    case 0x7d:
      return ValueType::f32;
    case 0x7c:
      return ValueType::f64;
    case 0x7b:
      return ValueType::v128;
    case 0x70:
      return ValueType::funcref;
    case kExnref:
      return ValueType::exnref;
    case 0x6f:
      refuse("externref is not supported, because GC is not");
    case 0x63:
    case 0x64:
    case 0x65:  // shared
    case 0x6a:
    case 0x6b:
    case 0x6c:
    case 0x6d:
    case 0x6e:
    case 0x71:
    case 0x72:
    case 0x73:
    case 0x74:
      refuse("GC and typed references are not supported; a value has such a type");
    default:
      in.malformed("an unknown value type");
  }
}

void read_reference_type(Reader& in) {
  const std::uint8_t first = in.peek();
  if (first < 0x40 || first > 0x7f) {  // a type index rather than a built-in type
    refuse("GC and typed references are not supported; a reference has such a type");
  }
  if (read_value_type(in) != ValueType::funcref) {
    in.malformed("an invalid reference type");
  }
}

ConstantExpression read_constant_expression(Reader& in) {
  const std::size_t begin = in.offset();
  visit_constant_expression(in, [](std::uint8_t, std::uint64_t) {});
  return {in.since(begin)};
}

std::uint64_t count_constant_instructions(Reader& in) {
  std::uint64_t count = 0;
  visit_constant_expression(in, [&count](std::uint8_t, std::uint64_t) { ++count; });
  return count;
}

std::optional<std::int32_t> ConstantExpression::literal() const {
  Reader in(encoding);
  if (in.byte() != 0x41) return std::nullopt;
  const std::int32_t value = in.s32();
  return in.remaining() == 1 ? std::optional(value) : std::nullopt;
}

std::optional<std::uint64_t> ConstantExpression::evaluate(
    std::span<const std::uint64_t> globals) const {
  std::vector<std::uint64_t> stack;
  bool is_vector = false;
  Reader in(encoding);
  visit_constant_expression(in, [&](std::uint8_t opcode, std::uint64_t immediate) {
    if (is_constant_arithmetic(opcode)) {
      const std::uint64_t b = stack.back();
      stack.pop_back();
      stack.back() = calculate(opcode, stack.back(), b);
    } else {
      stack.push_back(opcode == 0x23 ? globals[immediate] : immediate);
      is_vector = is_vector || opcode == 0xfd;
    }
  });
  return is_vector ? std::nullopt : std::optional(stack.back());
}

}  // namespace vcp::wasm
