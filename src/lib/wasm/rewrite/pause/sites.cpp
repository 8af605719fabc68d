// SPDX-License-Identifier: Apache-2.0
#include "sites.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>

#include "rewrite/opcodes.hpp"
#include "rewrite/placement/value_types.hpp"

namespace vcp::wasm {
namespace {

/// Throws a Refusal if the sites of a function hold too many values together.
void check_pause_values(std::uint32_t function, std::size_t values) {
  const std::size_t limit = ShapeLimits().pause_values;
  if (values <= limit) return;
  refuse(Code::too_large,
         fmt::format("function {} is too large for checkpoints: its loops and calls would have to "
                     "save more than {} values",
                     function, limit));
}

/// Follows the types on the operand stack through the code that can be reached.
class SiteFinder {
 public:
  SiteFinder(const PausePlan& plan, std::uint32_t index, const DecodedFunction& function)
      : plan_(plan), function_index_(index), function_(function) {}

  FunctionSites run() {
    const DecodedModule& module = plan_.module;
    const Reader& body = module.bodies[function_index_ - module.imported_functions];
    found_.sites.push_back({.offset = static_cast<std::uint32_t>(body.offset())});
    found_.heights.resize(function_.code.size());
    blocks_.emplace_back();
    for (index_ = 0; index_ + 1 < function_.code.size(); ++index_) visit(function_.code[index_]);
    add_live_locals();
    return std::move(found_);
  }

 private:
  struct Block {
    FunctionType type = {};
    std::size_t height = 0;
    bool is_loop = false;
    bool has_handlers = false;   ///< its own, or those of a block around it
    bool has_open_else = false;  ///< whether it is an `if` whose condition can skip to its end
    bool is_target = false;      ///< whether any path has led to its label
  };

  void visit(const Instruction& instruction) {
    const std::uint16_t opcode = instruction.opcode;
    if (opcode == op::if_else) return begin_else();
    if (opcode == op::end) return close();
    if (!is_reachable_) {
      if (op::opens_block(opcode)) index_ = instruction.end;
      return;
    }
    for (const std::uint32_t label : function_.labels_of(instruction)) reach(label);
    if (opcode == op::br || opcode == op::br_if) reach(instruction.immediate);
    if (op::opens_block(opcode)) {
      open(opcode);
    } else if (op::never_continues(opcode)) {
      is_reachable_ = false;
    } else if (op::is_call(opcode)) {
      call(instruction);
    } else if (opcode == op::br_if) {
      pop(1);
    } else if (opcode == op::select || opcode == op::typed_select) {
      pop(2);
    } else {
      const StackEffect effect = stack_effect(plan_.module, function_, index_);
      pop(effect.operands);
      if (effect.result) stack_.push_back(*effect.result);
    }
  }

  void open(std::uint16_t opcode) {
    if (opcode == op::if_then) pop(1);
    if (opcode == op::loop) add_site(leads_to_loop() ? SiteKind::passage : SiteKind::loop, {});
    if (opcode == op::try_table) add_site(SiteKind::passage, {});
    Block block{.type = block_type(plan_.module, function_.encoding_of(index_)),
                .is_loop = opcode == op::loop,
                .has_handlers = opcode == op::try_table || blocks_.back().has_handlers,
                .has_open_else = opcode == op::if_then};
    block.height = stack_.size() - block.type.params.size();
    found_.heights[index_] = static_cast<std::uint32_t>(block.height);
    blocks_.push_back(std::move(block));
  }

  [[nodiscard]] bool leads_to_loop() const {
    for (const Instruction& next : std::span(function_.code).subspan(index_ + 1)) {
      const std::uint16_t opcode = next.opcode;
      const bool is_free =
          opcode == op::block || opcode == op::end || opcode == op::nop || opcode == op::drop;
      if (!is_free) return opcode == op::loop;
    }
    return false;
  }

  void begin_else() {
    Block& block = blocks_.back();
    if (is_reachable_) block.is_target = true;
    block.has_open_else = false;
    is_reachable_ = true;
    stack_.resize(block.height);
    push(block.type.params);
  }

  void close() {
    const Block& block = blocks_.back();
    if (block.has_open_else || (block.is_target && !block.is_loop)) is_reachable_ = true;
    stack_.resize(block.height);
    push(block.type.results);
    blocks_.pop_back();
  }

  void call(const Instruction& instruction) {
    const bool is_direct = instruction.opcode == op::call;
    const FunctionType& callee = is_direct ? plan_.module.function_type(instruction.immediate)
                                           : plan_.module.types[instruction.immediate];
    pop(callee.params.size() + (is_direct ? 0 : 1));
    if (!is_direct || plan_.may_pause[instruction.immediate]) {
      add_site(SiteKind::call, callee.results);
    }
    push(callee.results);
  }

  void add_site(SiteKind kind, std::vector<ValueType> results) {
    const std::uint32_t offset = function_.code[index_].offset;
    if (const std::size_t limit = ShapeLimits().pause_operands; stack_.size() > limit) {
      refuse(Code::too_large,
             fmt::format("function {} is too large for checkpoints: {} operands wait at byte {}; "
                         "at most {} are allowed",
                         function_index_, stack_.size(), offset, limit));
    }
    values_ += stack_.size();
    check_pause_values(function_index_, values_);
    found_.sites.push_back({.kind = kind,
                            .instruction = index_,
                            .offset = offset,
                            .operands = stack_,
                            .results = std::move(results),
                            .has_handlers = blocks_.back().has_handlers});
  }

  void add_live_locals() {
    // A frame that has paused at its entry is resumed by calling the function again.
    for (std::uint32_t local = 0; local < function_.type->params.size(); ++local) {
      found_.sites.front().locals.push_back({.index = local});
    }
    const std::span<Site> sites = std::span(found_.sites).subspan(1);
    std::vector<std::size_t> places(sites.size());
    std::ranges::transform(sites, places.begin(), &Site::instruction);
    std::optional<ValueUses> uses = find_value_uses(function_, places);
    if (!uses) return check_pause_values(function_index_, SIZE_MAX);
    for (Site& site : sites) {
      site.locals = std::move(uses->live_locals.at(site.instruction));
      values_ += site.locals.size();
    }
    check_pause_values(function_index_, values_);
  }

  void reach(std::uint64_t label) { blocks_[blocks_.size() - 1 - label].is_target = true; }
  void pop(std::size_t count) { stack_.resize(stack_.size() - count); }

  void push(const std::vector<ValueType>& types) {
    stack_.insert(stack_.end(), types.begin(), types.end());
  }

  const PausePlan& plan_;
  std::uint32_t function_index_;
  const DecodedFunction& function_;
  std::uint32_t index_ = 0;
  bool is_reachable_ = true;
  std::vector<ValueType> stack_;
  std::vector<Block> blocks_;
  std::size_t values_ = 0;  ///< summed over the sites
  FunctionSites found_;
};

}  // namespace

FunctionSites find_sites(const PausePlan& plan, std::uint32_t index,
                         const DecodedFunction& function) {
  return SiteFinder(plan, index, function).run();
}

}  // namespace vcp::wasm
