// SPDX-License-Identifier: Apache-2.0
#include "slot_code.hpp"

#include <algorithm>
#include <string>

namespace vcp::wasm {

void SlotCode::store(std::uint32_t local) {
  const ValueType type = code_.local_type(local);
  if (type == ValueType::funcref) {
    push_number(layout_.plan.reference_link(next_word()));
    code_.get(local);
    return code_.with_index(op::table_set, layout_.plan.links_table());
  }
  if (type == ValueType::v128) {
    for (unsigned lane = 0; lane < 2; ++lane) {
      code_.get(local);
      code_.vector(op::i64x2_extract_lane);
      code_.byte(lane);
      set_slot(slot_of(next_word(), ValueType::i64));
    }
    return;
  }
  // A program that never throws has only null references to exceptions.
  if (type == ValueType::exnref && !layout_.plan.module.throws) {
    push_number(0);
  } else {
    code_.get(local);
    if (type == ValueType::exnref)
      call_helper(layout_.plan.link_of(Helper::park), HelperType::park);
  }
  if (type == ValueType::f32) code_.byte(op::i32_reinterpret_f32);
  if (type == ValueType::f64) code_.byte(op::i64_reinterpret_f64);
  set_slot(slot_of(next_word(), type));
}

void SlotCode::load(ValueType type) {
  const std::uint32_t word = next_word();
  if (type == ValueType::funcref) {
    push_number(layout_.plan.reference_link(word));
    return code_.with_index(op::table_get, layout_.plan.links_table());
  }
  if (type == ValueType::v128) {
    get_slot(slot_of(word, ValueType::i64));
    code_.vector(op::i64x2_splat);
    get_slot(slot_of(next_word(), ValueType::i64));
    code_.vector(op::i64x2_replace_lane);
    return code_.byte(1);
  }
  if (type == ValueType::exnref && !layout_.plan.module.throws) return push_zero(type);
  get_slot(slot_of(word, type));
  if (type == ValueType::f32) code_.byte(op::f32_reinterpret_i32);
  if (type == ValueType::f64) code_.byte(op::f64_reinterpret_i64);
  if (type == ValueType::exnref)
    call_helper(layout_.plan.link_of(Helper::unpark), HelperType::unpark);
}

void SlotCode::reserve(ValueType type) {
  next_word();
  if (type == ValueType::v128) next_word();
}

void SlotCode::push_number(std::uint32_t number) {
  code_.with_signed(op::i32_const, static_cast<std::int32_t>(number));
}

void SlotCode::push_zero(ValueType type) {
  switch (type) {
    case ValueType::i32:
      return push_number(0);
    case ValueType::i64:
      return code_.with_signed(op::i64_const, 0);
    case ValueType::f32:
      code_.byte(op::f32_const);
      return code_.copy(std::string(4, '\0'));
    case ValueType::f64:
      code_.byte(op::f64_const);
      return code_.copy(std::string(8, '\0'));
    case ValueType::v128:
      code_.vector(op::v128_const);
      return code_.copy(std::string(16, '\0'));
    case ValueType::funcref:
    case ValueType::exnref:
      code_.byte(op::ref_null);
      return code_.byte(encoding_of(type));
  }
}

void SlotCode::call_link(unsigned opcode, std::uint32_t type) {
  code_.with_index(opcode, type);
  code_.number(layout_.plan.links_table());
}

void SlotCode::call_helper(std::uint32_t link, HelperType type) {
  if (!layout_.second_copy) return code_.with_index(op::call, link);
  push_number(link);
  call_link(op::call_indirect, layout_.type_of(type));
}

void SlotCode::rethrow() {
  push_number(kThrownPlace);
  call_helper(layout_.plan.link_of(Helper::unpark), HelperType::unpark);
  code_.byte(op::throw_ref);
}

std::uint32_t SlotCode::next_word() {
  layout_.words = std::max(layout_.words, word_ + 1);
  return word_++;
}

}  // namespace vcp::wasm
