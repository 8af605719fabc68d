// SPDX-License-Identifier: Apache-2.0
#include "relaxed_simd.hpp"

#include <algorithm>
#include <array>

namespace vcp::wasm {
namespace {

constexpr std::uint64_t kFirstRelaxed = 0x100;
constexpr std::uint64_t kFirstMultiplyAdd = 0x105;
constexpr std::uint64_t kLastMultiplyAdd = 0x108;
constexpr std::uint64_t kRelaxedDot = 0x112;
constexpr std::uint64_t kRelaxedDotAndAdd = 0x113;

/// The standard instruction for each relaxed one before the dot products.
constexpr std::array<std::uint8_t, kRelaxedDot - kFirstRelaxed> kStandardForms{
    0x0e,                    // swizzle
    0xf8, 0xf9, 0xfc, 0xfd,  // trunc_sat
    0,    0,    0,    0,     // none for the multiply-adds
    0x52, 0x52, 0x52, 0x52,  // bitselect
    0xe8, 0xe9, 0xf4, 0xf5,  // min, max
    0x82,                    // q15mulr_sat_s
};

bool is_relaxed_dot(const Instruction& instruction) {
  return instruction.opcode == op::vector && instruction.immediate >= kRelaxedDot;
}

}  // namespace

bool is_multiply_add(const Instruction& instruction) {
  return instruction.opcode == op::vector && instruction.immediate >= kFirstMultiplyAdd &&
         instruction.immediate <= kLastMultiplyAdd;
}

RelaxedSimd::RelaxedSimd(const DecodedFunction& function, CodeWriter& code) : code_(code) {
  if (std::ranges::none_of(function.code, is_relaxed_dot)) return;
  left_ = code.add_local(ValueType::v128);
  right_ = code.add_local(ValueType::v128);
  addend_ = code.add_local(ValueType::v128);
}

bool RelaxedSimd::replace(const Instruction& instruction) {
  const bool is_relaxed =
      instruction.opcode == op::vector && instruction.immediate >= kFirstRelaxed;
  if (!is_relaxed || is_multiply_add(instruction)) return false;
  if (instruction.immediate == kRelaxedDot) {
    write_dot_product(op::i16x8_mul, op::i16x8_add);
  } else if (instruction.immediate == kRelaxedDotAndAdd) {
    code_.set(addend_);
    write_dot_product(op::i32x4_dot_i16x8_s, op::i32x4_add);
    code_.get(addend_);
    code_.vector(op::i32x4_add);
  } else {
    code_.vector(kStandardForms[instruction.immediate - kFirstRelaxed]);
  }
  return true;
}

/// Adds the products of the even bytes to those of the odd bytes. All bytes are signed.
void RelaxedSimd::write_dot_product(std::uint8_t multiply, std::uint8_t add) {
  code_.set(right_);
  code_.set(left_);
  for (const bool odd : {false, true}) {
    push_bytes(left_, odd);
    push_bytes(right_, odd);
    code_.vector(multiply);
  }
  code_.vector(add);
}

/// Pushes every second byte of a vector, extended to 16 bits.
void RelaxedSimd::push_bytes(std::uint32_t local, bool odd) {
  code_.get(local);
  if (!odd) {
    code_.with_signed(op::i32_const, 8);
    code_.vector(op::i16x8_shl);
  }
  code_.with_signed(op::i32_const, 8);
  code_.vector(op::i16x8_shr_s);
}

}  // namespace vcp::wasm
