// SPDX-License-Identifier: Apache-2.0
#include "value_uses.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "opcodes.hpp"

namespace vcp::wasm {
namespace {

/// Ordinary functions need three or four passes. After this many, all locals count as live at every
/// loop, which ends the analysis in two more.
constexpr int kExactPasses = 16;

Uses use_tolerating(Precision precision) {
  return precision == no_precision ? kExactUse : Uses{precision};
}

/// The Uses of the values on the operand stack, for a pass that goes backwards. All values count as
/// exact where straight-line code ends.
class OperandUses {
 public:
  explicit OperandUses(const DecodedFunction& function) : function_(function) {}

  /// Returns the uses of an instruction's result. For an assignment, `assigned` must be those of
  /// its local.
  Uses visit(std::size_t index, Uses assigned) {
    const Instruction& instruction = function_.code[index];
    const auto effect = float_effect(instruction, function_.encoding_of(index));
    if (!effect) {
      stack_.clear();
      return kExactUse;
    }
    const Uses result = effect->has_result ? pop() : Uses{0};
    Uses operands = use_tolerating(effect->reads);
    if (op::is_assignment(instruction.opcode)) {
      operands = static_cast<Uses>(assigned | result);
    } else if (effect->passes != 0 && result != kExactUse && (result & ~effect->passes) == 0) {
      operands = result;
    }
    stack_.insert(stack_.end(), effect->operands, operands);
    return result;
  }

 private:
  Uses pop() {
    if (stack_.empty()) return kExactUse;
    const Uses uses = stack_.back();
    stack_.pop_back();
    return uses;
  }

  const DecodedFunction& function_;
  std::vector<Uses> stack_;
};

/// The Uses of all locals, in two bits each.
class LocalUses {
 public:
  explicit LocalUses(std::size_t locals) : words_((locals + kPerWord - 1) / kPerWord) {}

  void add(std::size_t local, Uses uses) {
    words_[local / kPerWord] |= std::uint64_t{uses} << shift_of(local);
  }

  void add(const LocalUses& other) {
    std::ranges::transform(words_, other.words_, words_.begin(), std::bit_or());
  }

  /// Removes the uses of a local, and returns them.
  Uses take(std::size_t local) {
    std::uint64_t& word = words_[local / kPerWord];
    const auto uses = static_cast<Uses>((word >> shift_of(local)) & kExactUse);
    word &= ~(std::uint64_t{kExactUse} << shift_of(local));
    return uses;
  }

  void clear() { std::ranges::fill(words_, 0); }

  [[nodiscard]] std::vector<LiveLocal> list() const {
    std::vector<LiveLocal> locals;
    for (std::size_t i = 0; i < words_.size(); ++i) {
      for (std::uint64_t word = words_[i]; word != 0;) {
        const auto place = static_cast<std::size_t>(std::countr_zero(word)) / 2;
        const auto uses = static_cast<Uses>((word >> shift_of(place)) & kExactUse);
        word &= ~(std::uint64_t{kExactUse} << shift_of(place));
        locals.push_back({.index = static_cast<std::uint32_t>(i * kPerWord + place),
                          .tolerated = tolerated_by(uses)});
      }
    }
    return locals;
  }

 private:
  static constexpr std::size_t kPerWord = 32;

  static std::size_t shift_of(std::size_t local) { return 2 * (local % kPerWord); }

  std::vector<std::uint64_t> words_;
};

/// Goes backwards through a function, until the locals at the heads of its loops stay the same.
class Liveness {
 public:
  Liveness(const DecodedFunction& function, std::span<const std::size_t> places)
      : function_(function),
        local_count_(function.type->params.size() + function.locals.size()),
        openers_(function.code.size()),
        operands_(function),
        live_(local_count_) {
    found_.of_result.resize(function.code.size());
    for (const std::size_t place : places) found_.live_locals.try_emplace(place);
    for (std::uint32_t i = 0; i < function.code.size(); ++i) {
      if (op::opens_block(function.code[i].opcode)) openers_[function.code[i].end] = i;
      if (function.code[i].opcode == op::loop) found_.live_locals.try_emplace(i);
    }
  }

  std::optional<ValueUses> run() {
    const std::size_t max_values = ShapeLimits().pause_values;
    for (int pass = 0; std::exchange(has_changed_, false); ++pass) {
      gives_up_ = pass >= kExactPasses;
      values_ = 0;
      live_.clear();
      labels_.assign(1, Label{.target = live_});
      handlers_.assign(1, live_);
      operands_.visit(function_.code.size() - 1, 0);
      for (std::size_t i = function_.code.size() - 1; i-- > 0;) {
        visit(i);
        if (values_ > max_values) return std::nullopt;
      }
    }
    return std::move(found_);
  }

 private:
  struct Label {
    LocalUses target;                       ///< after a branch to it
    std::optional<LocalUses> at_else = {};  ///< once the pass has come by an `else`
  };

  void visit(std::size_t index) {
    const Instruction& instruction = function_.code[index];
    const bool assigns = op::is_assignment(instruction.opcode);
    found_.of_result[index] =
        operands_.visit(index, assigns ? live_.take(instruction.immediate) : Uses{0});
    switch (instruction.opcode) {
      case op::local_get:
        return live_.add(instruction.immediate, found_.of_result[index]);
      case op::end:
        return enter_block(openers_[index]);
      case op::if_else:
        labels_.back().at_else = std::exchange(live_, labels_.back().target);
        return;
      case op::block:
      case op::loop:
      case op::if_then:
      case op::try_table:
        return leave_block(index);
      case op::call:
      case op::call_indirect:
        live_.add(handlers_.back());
        return record(index);
      default:
        return visit_branch(instruction);
    }
  }

  void visit_branch(const Instruction& instruction) {
    const std::uint16_t opcode = instruction.opcode;
    if (op::never_continues(opcode)) live_.clear();
    if (opcode == op::throw_tag || opcode == op::throw_ref) live_.add(handlers_.back());
    if (opcode == op::br || opcode == op::br_if) live_.add(target_of(instruction.immediate));
    for (const std::uint32_t label : function_.labels_of(instruction)) live_.add(target_of(label));
  }

  void enter_block(std::size_t opener) {
    const Instruction& instruction = function_.code[opener];
    if (instruction.opcode == op::try_table) {
      LocalUses caught = handlers_.back();
      for (const std::uint32_t label : function_.labels_of(instruction)) {
        caught.add(target_of(label));
      }
      handlers_.push_back(std::move(caught));
    }
    LocalUses& target = labels_.emplace_back(Label{.target = live_}).target;
    if (instruction.opcode != op::loop) return;
    target.clear();
    for (const auto& [local, tolerated] : found_.live_locals.at(opener)) {
      target.add(local, use_tolerating(tolerated));
    }
  }

  void leave_block(std::size_t opener) {
    const std::uint16_t opcode = function_.code[opener].opcode;
    const Label& label = labels_.back();
    if (opcode == op::if_then) live_.add(label.at_else ? *label.at_else : label.target);
    if (opcode == op::try_table) handlers_.pop_back();
    if (opcode == op::loop && gives_up_) {
      for (std::size_t local = 0; local < local_count_; ++local) live_.add(local, kExactUse);
    }
    labels_.pop_back();
    record(opener);
  }

  void record(std::size_t index) {
    const auto place = found_.live_locals.find(index);
    if (place == found_.live_locals.end()) return;
    std::vector<LiveLocal> locals = live_.list();
    values_ += locals.size();
    if (function_.code[index].opcode == op::loop && locals != place->second) has_changed_ = true;
    place->second = std::move(locals);
  }

  [[nodiscard]] const LocalUses& target_of(std::uint64_t label) const {
    return labels_[labels_.size() - 1 - label].target;
  }

  const DecodedFunction& function_;
  std::size_t local_count_;
  std::vector<std::uint32_t> openers_;  ///< by the index of their `end`

  ValueUses found_;
  bool has_changed_ = true;
  bool gives_up_ = false;
  std::size_t values_ = 0;
  OperandUses operands_;
  LocalUses live_;
  std::vector<Label> labels_;
  std::vector<LocalUses> handlers_;  ///< for each open `try_table`, with those around it
};

}  // namespace

std::optional<ValueUses> find_value_uses(const DecodedFunction& function,
                                         std::span<const std::size_t> places) {
  return Liveness(function, places).run();
}

std::vector<Uses> find_operand_uses(const DecodedFunction& function) {
  std::vector<Uses> uses(function.code.size());
  OperandUses operands(function);
  for (std::size_t i = uses.size(); i-- > 0;) uses[i] = operands.visit(i, kExactUse);
  return uses;
}

}  // namespace vcp::wasm
