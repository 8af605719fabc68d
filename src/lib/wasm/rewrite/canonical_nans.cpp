// SPDX-License-Identifier: Apache-2.0
#include "canonical_nans.hpp"

#include <string_view>

namespace vcp::wasm {
namespace {

constexpr std::array kPrecisions{single_precision, double_precision};

constexpr std::string_view kSingleNan{"\0\0\xc0\x7f", 4};
constexpr std::string_view kDoubleNan{"\0\0\0\0\0\0\xf8\x7f", 8};

/// Returns the set of precisions that a value of this type can have.
std::uint8_t precisions_of(ValueType type) {
  if (type == ValueType::v128) return single_precision | double_precision;
  if (type == ValueType::f32) return single_precision;
  return type == ValueType::f64 ? double_precision : no_precision;
}

}  // namespace

CanonicalNans::CanonicalNans(const DecodedFunction& function, CodeWriter& code)
    : function_(function),
      code_(code),
      steps_(function.code.size()),
      shadows_(function.type->params.size() + function.locals.size()) {
  find_consumers();
  if (computed_ == no_precision) return;
  find_tolerances();
  add_shadows();
  add_temporaries();
}

// --- Analysis

/// Follows the operand stack through each stretch of straight-line code.
void CanonicalNans::find_consumers() {
  std::vector<std::uint32_t> producers;
  for (std::uint32_t i = 0; i < steps_.size(); ++i) {
    const auto effect = float_effect(function_.code[i], function_.encoding_of(i));
    if (!effect) {
      producers.clear();
      continue;
    }
    steps_[i].effect = *effect;
    computed_ |= effect->computes;
    for (int operand = 0; operand < effect->operands && !producers.empty(); ++operand) {
      steps_[producers.back()].consumer = i;
      producers.pop_back();
    }
    if (effect->has_result) producers.push_back(i);
  }
}

/// Goes backwards, because an instruction that passes NaNs on tolerates what its consumer does.
void CanonicalNans::find_tolerances() {
  for (std::size_t i = steps_.size(); i-- > 0;) {
    if (!steps_[i].consumer) continue;
    const Step& consumer = steps_[*steps_[i].consumer];
    const bool is_passed_on = (consumer.effect.passes & consumer.tolerated) != 0;
    steps_[i].tolerated = is_passed_on ? consumer.tolerated : consumer.effect.reads;
  }
}

/// Adds a shadow only where a computed value can both enter it and leave it.
void CanonicalNans::add_shadows() {
  std::vector<std::uint8_t> enters(shadows_.size());
  std::vector<std::uint8_t> leaves(shadows_.size());
  for (std::size_t i = 0; i + 1 < steps_.size(); ++i) {
    const Step& step = steps_[i];
    if (is_read(i)) leaves[local_of(i)] |= step.tolerated;
    if (step.effect.computes != no_precision && is_assignment(i + 1)) {
      enters[local_of(i + 1)] |= step.effect.computes;
    } else if (is_read(i) && is_assignment(i + 1)) {
      leaves[local_of(i)] |= computed_;
      enters[local_of(i + 1)] |= computed_;
    }
  }
  for (std::size_t local = 0; local < shadows_.size(); ++local) {
    const ValueType type = code_.local_type(local);
    for (const Precision precision : kPrecisions) {
      if ((enters[local] & leaves[local] & precisions_of(type) & precision) == 0) continue;
      shadows_[local][precision] = code_.add_local(type);
    }
  }
}

void CanonicalNans::add_temporaries() {
  scalar_temporaries_[single_precision] = code_.add_local(ValueType::f32);
  scalar_temporaries_[double_precision] = code_.add_local(ValueType::f64);
  vector_temporary_ = code_.add_local(ValueType::v128);
}

// --- Writing

void CanonicalNans::at_entry() {
  for (std::uint32_t local = 0; local < function_.type->params.size(); ++local)
    renew_shadows(local);
}

void CanonicalNans::renew_shadows(std::uint32_t local) {
  for (const std::uint32_t shadow : shadows_[local]) {
    if (shadow == 0) continue;
    code_.get(local);
    code_.set(shadow);
  }
}

void CanonicalNans::forget_payloads(std::uint32_t local, Precision precision) {
  const ValueType type = code_.local_type(local);
  if ((precisions_of(type) & precision) == 0) return;
  code_.get(shadow_or_local(local, precision));
  canonicalize(precision,
               type == ValueType::v128 ? vector_temporary_ : scalar_temporaries_[precision]);
  code_.set(local);
}

void CanonicalNans::write(std::size_t index, EngineCode& engine) {
  if (is_assignment(index) && shadows_[local_of(index)] != ByPrecision{}) {
    return write_assignment(index);
  }
  if (function_.code[index].opcode == op::local_get) return write_read(index);
  engine.write(function_.code[index], function_.encoding_of(index));
  if (steps_[index].effect.computes != no_precision) finish_arithmetic(index);
}

void CanonicalNans::finish_arithmetic(std::size_t index) {
  const Precision precision = steps_[index].effect.computes;
  if (steps_[index].tolerated == precision) return;
  if (is_assigned_to_shadow(index)) {
    return canonicalize(precision, shadows_[local_of(index + 1)][precision]);
  }
  const bool is_vector = function_.code[index].opcode == op::vector;
  canonicalize(precision, is_vector ? vector_temporary_ : scalar_temporaries_[precision]);
}

/// Sets a local and brings its shadows up to date.
void CanonicalNans::write_assignment(std::size_t index) {
  const std::uint32_t local = local_of(index);
  const bool is_computed = index > 0 && is_assigned_to_shadow(index - 1);
  const bool is_copy = index > 0 && is_read(index - 1);
  code_.set(local);
  for (const Precision precision : kPrecisions) {
    const std::uint32_t shadow = shadows_[local][precision];
    if (shadow == 0 || (is_computed && steps_[index - 1].effect.computes == precision)) continue;
    code_.get(is_copy ? shadow_or_local(local_of(index - 1), precision) : local);
    code_.set(shadow);
  }
  if (function_.code[index].opcode == op::local_tee) write_read(index);
}

void CanonicalNans::write_read(std::size_t index) {
  code_.get(shadow_or_local(local_of(index), steps_[index].tolerated));
}

/// Makes the value at the top of the stack canonical, and leaves the original in `temporary`.
void CanonicalNans::canonicalize(Precision precision, std::uint32_t temporary) {
  const bool is_single = precision == single_precision;
  const bool is_vector = code_.local_type(temporary) == ValueType::v128;
  code_.tee(temporary);
  code_.byte(is_single ? op::f32_const : op::f64_const);
  code_.copy(is_single ? kSingleNan : kDoubleNan);
  if (is_vector) code_.vector(is_single ? op::f32x4_splat : op::f64x2_splat);
  code_.get(temporary);
  code_.get(temporary);
  if (is_vector) {
    code_.vector(is_single ? op::f32x4_eq : op::f64x2_eq);
    code_.vector(op::v128_bitselect);
  } else {
    code_.byte(is_single ? op::f32_ge : op::f64_ge);  // On x86, `eq` would need two jumps.
    code_.byte(op::select);
  }
}

std::uint32_t CanonicalNans::read_by_arithmetic(std::uint32_t local) const {
  const bool has_single = shadows_[local][single_precision] != 0;
  return shadow_or_local(local, has_single ? single_precision : double_precision);
}

std::uint32_t CanonicalNans::shadow_or_local(std::uint32_t local, Precision precision) const {
  const std::uint32_t shadow = shadows_[local][precision];
  return shadow == 0 ? local : shadow;
}

std::uint32_t CanonicalNans::local_of(std::size_t index) const {
  return static_cast<std::uint32_t>(function_.code[index].immediate);
}

bool CanonicalNans::is_assignment(std::size_t index) const {
  const std::uint16_t opcode = function_.code[index].opcode;
  return opcode == op::local_set || opcode == op::local_tee;
}

bool CanonicalNans::is_read(std::size_t index) const {
  const std::uint16_t opcode = function_.code[index].opcode;
  return opcode == op::local_get || opcode == op::local_tee;
}

/// Returns true if the instruction computes a value that goes directly into a shadowed local.
bool CanonicalNans::is_assigned_to_shadow(std::size_t index) const {
  return is_assignment(index + 1) &&
         shadows_[local_of(index + 1)][steps_[index].effect.computes] != 0;
}

}  // namespace vcp::wasm
