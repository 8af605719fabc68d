// SPDX-License-Identifier: Apache-2.0
#include "liveness.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

/// Ordinary functions need three or four passes. After this many, all locals count as live at every
/// loop, which ends the analysis in two more.
constexpr int kExactPasses = 16;

/// The uses that a value has ahead of it: none, only those that tolerate any NaN of one Precision,
/// or kExactUse. Uses combine with a bitwise or.
using Uses = unsigned;
constexpr Uses kExactUse = single_precision | double_precision;

Uses use_tolerating(Precision precision) {
  return precision == no_precision ? kExactUse : Uses{precision};
}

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
    const auto uses = static_cast<Uses>(word >> shift_of(local)) & kExactUse;
    word &= ~(std::uint64_t{kExactUse} << shift_of(local));
    return uses;
  }

  void clear() { std::ranges::fill(words_, 0); }

  [[nodiscard]] std::vector<LiveLocal> list() const {
    std::vector<LiveLocal> locals;
    for (std::size_t i = 0; i < words_.size(); ++i) {
      for (std::uint64_t word = words_[i]; word != 0;) {
        const auto place = static_cast<std::size_t>(std::countr_zero(word)) / 2;
        const auto uses = static_cast<Uses>(word >> shift_of(place)) & kExactUse;
        word &= ~(std::uint64_t{kExactUse} << shift_of(place));
        locals.push_back({.index = static_cast<std::uint32_t>(i * kPerWord + place),
                          .tolerated = static_cast<Precision>(uses == kExactUse ? 0 : uses)});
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
  Liveness(std::uint32_t index, const DecodedFunction& function, const CanonicalNans& nans,
           std::span<Site> sites)
      : function_index_(index),
        function_(function),
        nans_(nans),
        sites_(sites),
        local_count_(function.type->params.size() + function.locals.size()),
        openers_(function.code.size()),
        live_(local_count_) {
    for (std::uint32_t i = 0; i < function.code.size(); ++i) {
      if (op::opens_block(function.code[i].opcode)) openers_[function.code[i].end] = i;
    }
  }

  void run() {
    for (int pass = 0; std::exchange(has_changed_, false); ++pass) {
      gives_up_ = pass >= kExactPasses;
      values_ = 0;
      live_.clear();
      labels_.assign(1, Label{.target = live_});
      handlers_.assign(1, live_);
      for (std::size_t i = function_.code.size() - 1; i-- > 0;) visit(i);
    }
  }

 private:
  struct Label {
    LocalUses target;                       ///< after a branch to it
    std::optional<LocalUses> at_else = {};  ///< once the pass has come by an `else`
  };

  void visit(std::size_t index) {
    const Instruction& instruction = function_.code[index];
    const std::optional<Uses> assigned = std::exchange(assigned_, std::nullopt);
    const auto uses_of_result = [&] {
      return assigned.value_or(use_tolerating(nans_.tolerated(index)));
    };
    switch (instruction.opcode) {
      case op::local_get:
        return live_.add(instruction.immediate, uses_of_result());
      case op::local_set:
        assigned_ = live_.take(instruction.immediate);
        return;
      case op::local_tee:
        assigned_ = live_.take(instruction.immediate) | uses_of_result();
        return;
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
      for (const std::uint32_t label : function_.labels_of(instruction))
        caught.add(target_of(label));
      handlers_.push_back(std::move(caught));
    }
    LocalUses& target = labels_.emplace_back(Label{.target = live_}).target;
    if (instruction.opcode != op::loop) return;
    target.clear();
    if (const Site* site = site_at(opener)) {
      for (const auto& [local, tolerated] : site->locals)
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
    Site* site = site_at(index);
    if (site == nullptr) return;
    std::vector<LiveLocal> locals = live_.list();
    values_ += locals.size() + site->operands.size();
    check_pause_values(function_index_, values_);
    if (function_.code[index].opcode == op::loop && locals != site->locals) has_changed_ = true;
    site->locals = std::move(locals);
  }

  [[nodiscard]] Site* site_at(std::size_t index) const {
    const auto found = std::ranges::lower_bound(sites_, index, {}, &Site::instruction);
    return found != sites_.end() && found->instruction == index ? &*found : nullptr;
  }

  [[nodiscard]] const LocalUses& target_of(std::uint64_t label) const {
    return labels_[labels_.size() - 1 - label].target;
  }

  std::uint32_t function_index_;
  const DecodedFunction& function_;
  const CanonicalNans& nans_;
  std::span<Site> sites_;
  std::size_t local_count_;
  std::vector<std::uint32_t> openers_;  ///< by the index of their `end`

  bool has_changed_ = true;
  bool gives_up_ = false;
  std::size_t values_ = 0;
  LocalUses live_;
  std::optional<Uses> assigned_;  ///< set if the next instruction assigns a local
  std::vector<Label> labels_;
  std::vector<LocalUses> handlers_;  ///< for each open `try_table`, with those around it
};

}  // namespace

void find_live_locals(std::uint32_t index, const DecodedFunction& function,
                      const CanonicalNans& nans, std::span<Site> sites) {
  // A frame that has paused at its entry is resumed by calling the function again.
  for (std::uint32_t local = 0; local < function.type->params.size(); ++local) {
    sites.front().locals.push_back({.index = local});
  }
  Liveness(index, function, nans, sites.subspan(1)).run();
}

}  // namespace vcp::wasm
