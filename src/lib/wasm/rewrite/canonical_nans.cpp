// SPDX-License-Identifier: Apache-2.0
#include "canonical_nans.hpp"

#include <optional>
#include <utility>

namespace vcp::wasm {
namespace {

constexpr std::array kPrecisions{single_precision, double_precision};

/// The time to compile a function grows with the square of its cold branches.
constexpr std::size_t kMaxNanBranches = 500;

/// Returns the code that pushes the canonical NaN: a constant, and for a vector also a splat.
std::string_view nan_code(Precision precision, bool is_vector) {
  constexpr std::string_view kSingle{"\x43\0\0\xc0\x7f\xfd\x13", 7};
  constexpr std::string_view kDouble{"\x44\0\0\0\0\0\0\xf8\x7f\xfd\x14", 11};
  const std::string_view code = precision == single_precision ? kSingle : kDouble;
  return is_vector ? code : code.substr(0, code.size() - 2);
}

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
  for (std::size_t i = 0; i < steps_.size(); ++i) {
    const auto effect = float_effect(function.code[i], function.encoding_of(i));
    steps_[i] = {.effect = effect.value_or(FloatEffect()), .ends_straight_line = !effect};
    computed_ |= steps_[i].effect.computes;
  }
  if (computed_ == no_precision) return;
  find_uses();
  choose_postponed();
  add_shadows();
  add_temporaries();
}

// --- Analysis

void CanonicalNans::find_uses() {
  auto found = code_.is_tuned() ? find_value_uses(function_) : std::nullopt;
  const std::vector<Uses> uses = found ? std::move(found->of_result) : find_operand_uses(function_);
  std::size_t scalar_checks = 0;
  for (std::size_t i = 0; i < steps_.size(); ++i) {
    steps_[i].uses = uses[i];
    if (shows_nan(i) && function_.code[i].opcode != op::vector) ++scalar_checks;
  }
  uses_branches_ = code_.is_tuned() && scalar_checks <= kMaxNanBranches;
}

/// Postponing saves work only if the exact value is seldom needed. Where a branch would be the
/// cheaper check, only a value such as a sum is postponed, which a loop sets but does not show.
void CanonicalNans::choose_postponed() {
  std::vector<std::size_t> shown_in(shadows_.size());  // the end of the code that needs each local
  std::size_t end = steps_.size() - 1;
  for (std::size_t i = end; i-- > 1;) {
    if (steps_[i].ends_straight_line) end = i;
    if (is_read(i) && steps_[i].uses == kExactUse) shown_in[local_of(i)] = end;
    if (!is_assignment(i) || !shows_nan(i - 1)) continue;
    const bool ends_loop =
        function_.code[end].opcode == op::br_if && function_.code[end + 1].opcode == op::end;
    steps_[i - 1].is_postponed =
        !prefers_branch(i - 1) || (ends_loop && shown_in[local_of(i)] != end);
  }
}

/// Adds a shadow only where a postponed value can both enter it and leave it.
void CanonicalNans::add_shadows() {
  std::uint8_t postponed = no_precision;
  for (const Step& step : steps_) {
    if (step.is_postponed) postponed |= step.effect.computes;
  }
  std::vector<std::uint8_t> enters(shadows_.size());
  std::vector<std::uint8_t> leaves(shadows_.size());
  for (std::size_t i = 0; i + 1 < steps_.size(); ++i) {
    const Step& step = steps_[i];
    if (step.is_postponed) enters[local_of(i + 1)] |= step.effect.computes;
    if (!is_read(i)) continue;
    leaves[local_of(i)] |= tolerated_by(step.uses);
    if (step.uses == kExactUse && is_assignment(i + 1)) {
      leaves[local_of(i)] |= postponed;
      enters[local_of(i + 1)] |= postponed;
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
  for (std::uint32_t local = 0; local < function_.type->params.size(); ++local) {
    renew_shadows(local);
  }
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
  if ((precisions_of(type) & computed_ & precision) == 0) return;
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
  if (shows_nan(index)) finish_arithmetic(index);
}

void CanonicalNans::finish_arithmetic(std::size_t index) {
  const Precision precision = steps_[index].effect.computes;
  if (is_assigned_to_shadow(index)) {
    return canonicalize(precision, shadows_[local_of(index + 1)][precision]);
  }
  if (prefers_branch(index)) return canonicalize_by_branch(precision);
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
  code_.get(shadow_or_local(local_of(index), tolerated_by(steps_[index].uses)));
}

/// Makes the value at the top of the stack canonical, and leaves the original in `temporary`.
void CanonicalNans::canonicalize(Precision precision, std::uint32_t temporary) {
  const bool is_single = precision == single_precision;
  const bool is_vector = code_.local_type(temporary) == ValueType::v128;
  code_.tee(temporary);
  code_.copy(nan_code(precision, is_vector));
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

/// Does the same for a scalar with a comparison and a jump. The engine cannot move or drop these.
void CanonicalNans::canonicalize_by_branch(Precision precision) {
  const std::uint32_t temporary = scalar_temporaries_[precision];
  code_.set(temporary);
  code_.byte(op::block);
  code_.byte(kEmptyBlock);
  code_.get(temporary);
  code_.get(temporary);
  code_.byte(precision == single_precision ? op::f32_ge : op::f64_ge);
  code_.hint(true);
  code_.with_index(op::br_if, 0);
  code_.copy(nan_code(precision, false));
  code_.set(temporary);
  code_.byte(op::end);
  code_.get(temporary);
}

std::string_view CanonicalNans::vector_constant(std::size_t index) const {
  if (function_.code[index].immediate == op::v128_const) return function_.encoding_of(index);
  if (!shows_nan(index) || is_assigned_to_shadow(index)) return {};
  return nan_code(steps_[index].effect.computes, true);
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
  return op::is_assignment(function_.code[index].opcode);
}

bool CanonicalNans::is_read(std::size_t index) const {
  const std::uint16_t opcode = function_.code[index].opcode;
  return opcode == op::local_get || opcode == op::local_tee;
}

/// Returns true if the instruction may compute a NaN whose bits the program can see.
bool CanonicalNans::shows_nan(std::size_t index) const {
  const Step& step = steps_[index];
  return step.effect.computes != no_precision && (step.uses & ~step.effect.computes) != 0;
}

bool CanonicalNans::prefers_branch(std::size_t index) const {
  return uses_branches_ && function_.code[index].opcode != op::vector;
}

/// Returns true if the instruction computes a value that goes directly into a shadowed local.
bool CanonicalNans::is_assigned_to_shadow(std::size_t index) const {
  return steps_[index].is_postponed &&
         shadows_[local_of(index + 1)][steps_[index].effect.computes] != 0;
}

}  // namespace vcp::wasm
