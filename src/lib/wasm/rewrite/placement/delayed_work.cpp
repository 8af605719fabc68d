// SPDX-License-Identifier: Apache-2.0
#include "delayed_work.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "rewrite/opcodes.hpp"
#include "value_types.hpp"
#include "vcp/base/check.hpp"

namespace vcp::wasm {
namespace {

/// The most delayed operations of all locals together. A branch needs the values of all locals
/// that its label merges, even when it is not taken.
constexpr std::size_t kMaxDelayedInLocals = 1'024;

/// An upper bound on the delayed operations of a value. It stops growing above the allowance.
using Delay = std::uint8_t;

constexpr std::uint32_t kNoSlot = UINT32_MAX;

/// Numbers the locals whose values can pass a label: those that are read without an assignment
/// since the last label. All others get kNoSlot.
std::vector<std::uint32_t> number_lasting_locals(const DecodedFunction& function) {
  const std::size_t count = function.type->params.size() + function.locals.size();
  std::vector<std::uint32_t> slots(count, kNoSlot);
  std::vector<std::uint32_t> assigned_in(count);
  std::uint32_t stretch = 1;
  std::uint32_t next_slot = 0;
  for (const Instruction& instruction : function.code) {
    const std::uint16_t opcode = instruction.opcode;
    const std::uint64_t local = instruction.immediate;
    if (opcode == op::loop || opcode == op::if_else || opcode == op::end) {
      ++stretch;
    } else if (opcode == op::local_set || opcode == op::local_tee) {
      assigned_in[local] = stretch;
    } else if (opcode == op::local_get && assigned_in[local] != stretch) {
      if (slots[local] == kNoSlot) slots[local] = next_slot++;
    }
  }
  return slots;
}

/// Follows the operand stack and the locals through a function, with a Delay for each value.
class AnchorFinder {
 public:
  AnchorFinder(const DecodedModule& module, const DecodedFunction& function)
      : module_(module),
        function_(function),
        slots_(number_lasting_locals(function)),
        brief_(slots_.size()),
        lasting_(slots_.size() - static_cast<std::size_t>(std::ranges::count(slots_, kNoSlot))),
        allowance_(static_cast<Delay>(std::min<std::size_t>(
            kMaxDelayedOperations,
            kMaxDelayedInLocals / std::max<std::size_t>(lasting_.size(), 1)))) {}

  std::vector<Anchor> run() {
    blocks_.push_back({.opcode = op::block, .type = {{}, function_.type->results}});
    for (index_ = 0; index_ + 1 < function_.code.size(); ++index_) visit(function_.code[index_]);
    std::ranges::sort(anchors_, {},
                      [](const Anchor& each) { return std::pair(each.before, each.local); });
    return std::move(anchors_);
  }

 private:
  struct Value {
    ValueType type = ValueType::i32;
    Delay delay = 0;
    std::uint32_t producer = 0;
  };

  /// The largest delays on any of the paths to a place.
  struct Arrival {
    std::vector<Delay> lasting;
    Delay carried = 0;  ///< of the values that a branch carries
  };

  struct Block {
    std::uint16_t opcode = 0;
    FunctionType type = {};
    std::size_t height = 0;  ///< of the stack below its parameters
    std::size_t outer_handlers = 0;
    std::optional<Arrival> at_end = {};   ///< unset while no path leads there
    std::optional<Arrival> at_else = {};  ///< set for an `if` until its `else`
  };

  void visit(const Instruction& instruction) {
    switch (instruction.opcode) {
      case op::block:
      case op::loop:
      case op::if_then:
      case op::try_table:
        return open(instruction);
      case op::if_else:
        return begin_else();
      case op::end:
        return close();
      default:
        if (is_reachable_ && !visit_control(instruction)) visit_plain(instruction);
    }
  }

  // --- Control

  /// Returns false for an instruction that neither branches nor calls.
  bool visit_control(const Instruction& instruction) {
    switch (instruction.opcode) {
      case op::br_if:
        pop(1);
        branch_to(block_at(instruction.immediate));
        return true;
      case op::call:
        call(module_.function_type(instruction.immediate));
        return true;
      case op::call_indirect:
        pop(1);
        call(module_.types[instruction.immediate]);
        return true;
      case op::br:
        branch_to(block_at(instruction.immediate));
        break;
      case op::br_table:
        pop(1);
        for (const std::uint32_t label : function_.labels_of(instruction)) {
          branch_to(block_at(label));
        }
        break;
      case op::throw_tag:
      case op::throw_ref:
        branch_to_handlers();
        break;
      case op::unreachable:
      case op::return_now:
      case op::return_call:
      case op::return_call_indirect:
        break;
      default:
        return false;
    }
    is_reachable_ = false;
    return true;
  }

  void open(const Instruction& instruction) {
    Block block{.opcode = instruction.opcode,
                .type = block_type(module_, function_.encoding_of(index_)),
                .height = stack_.size(),
                .outer_handlers = handlers_.size()};
    if (is_reachable_) {
      if (block.opcode == op::if_then) pop(1);
      if (block.opcode == op::if_then || block.opcode == op::loop) anchor_long_delays();
      if (block.opcode == op::if_then) merge(block.at_else, block.type.params.size());
      block.height = stack_.size() - block.type.params.size();
    }
    for (const std::uint32_t label : function_.labels_of(instruction)) {
      handlers_.push_back(blocks_.size() - 1 - label);
    }
    blocks_.push_back(std::move(block));
  }

  void begin_else() {
    Block& block = blocks_.back();
    if (is_reachable_) branch_to(block);
    continue_from(std::exchange(block.at_else, {}), block.height, block.type.params);
  }

  void close() {
    if (blocks_.back().at_else) begin_else();
    Block& block = blocks_.back();
    if (block.opcode != op::loop && block.at_end) {
      if (is_reachable_) branch_to(block);
      continue_from(block.at_end, block.height, block.type.results);
    }
    handlers_.resize(block.outer_handlers);
    blocks_.pop_back();
  }

  void call(const FunctionType& callee) {
    pop(callee.params.size());
    branch_to_handlers();
    for (const ValueType type : callee.results) push(type, 0);
  }

  /// A value that goes back to the head of a loop is computed by the branch, so it is not delayed.
  void branch_to(Block& block) {
    if (block.opcode == op::loop) return;
    anchor_long_delays();
    merge(block.at_end, block.type.results.size());
  }

  void branch_to_handlers() {
    for (const std::size_t handler : handlers_) {
      if (blocks_[handler].opcode == op::loop) continue;
      anchor_long_delays();
      merge(blocks_[handler].at_end, 0);
    }
  }

  /// Adds the current path to those that lead to a place. Without an allowance all delays are zero
  /// here, and not copying them keeps the analysis linear in functions with many locals.
  void merge(std::optional<Arrival>& arrival, std::size_t carried) {
    if (!arrival) arrival = Arrival{std::vector<Delay>(allowance_ == 0 ? 0 : lasting_.size())};
    const auto larger = [](Delay x, Delay y) { return std::max(x, y); };
    std::ranges::transform(arrival->lasting, lasting_, arrival->lasting.begin(), larger);
    for (const Value& value : std::span(stack_).last(carried)) {
      arrival->carried = std::max(arrival->carried, value.delay);
    }
  }

  void continue_from(const std::optional<Arrival>& arrival, std::size_t height,
                     const std::vector<ValueType>& carried) {
    is_reachable_ = arrival.has_value();
    if (!arrival) return;
    // A path that has ended may have left assignments behind.
    for (const std::uint32_t local : std::exchange(assigned_, {})) lasting_[slots_[local]] = 0;
    std::ranges::copy(arrival->lasting, lasting_.begin());
    pop(stack_.size() - height);
    for (const ValueType type : carried) push(type, arrival->carried);
  }

  /// Anchors the values that exceed the allowance. Only new values can.
  void anchor_long_delays() {
    for (const std::uint32_t local : assigned_) {
      if (delay_of(local) <= allowance_) continue;
      anchors_.push_back({.before = index_, .local = local, .type = type_of(local)});
      delay_of(local) = 0;
    }
    assigned_.clear();
    for (Value& value : std::span(stack_).subspan(checked_)) {
      if (value.delay <= allowance_) continue;
      anchors_.push_back({.before = value.producer + 1, .type = value.type});
      value.delay = 0;
    }
    checked_ = stack_.size();
  }

  Block& block_at(std::uint64_t label) { return blocks_[blocks_.size() - 1 - label]; }

  // --- Values

  void visit_plain(const Instruction& instruction) {
    const auto index = static_cast<std::uint32_t>(instruction.immediate);
    switch (instruction.opcode) {
      case op::local_get:
        return push(type_of(index), delay_of(index));
      case op::local_set:
        return assign(index);
      case op::local_tee:
        assign(index);
        return push(type_of(index), delay_of(index));
      case op::select:
      case op::typed_select:
        return compute(stack_[stack_.size() - 2].type, 3);
      default:
        break;
    }
    const auto [operands, result, is_pure] = stack_effect(module_, function_, index_);
    if (result && is_pure) return compute(*result, operands);
    pop(operands);
    if (result) push(*result, 0);
  }

  void compute(ValueType type, std::size_t operands) {
    push(type, static_cast<Delay>(std::min<std::size_t>(pop(operands), allowance_) + 1));
  }

  void assign(std::uint32_t local) {
    delay_of(local) = static_cast<Delay>(pop(1));
    if (slots_[local] != kNoSlot) assigned_.push_back(local);
  }

  void push(ValueType type, Delay delay) { stack_.push_back({type, delay, index_}); }

  /// Removes values from the stack, and returns the sum of their delays.
  std::size_t pop(std::size_t count) {
    VCP_CHECK(count <= stack_.size());
    std::size_t sum = 0;
    for (; count > 0; --count, stack_.pop_back()) sum += stack_.back().delay;
    checked_ = std::min(checked_, stack_.size());
    return sum;
  }

  Delay& delay_of(std::uint32_t local) {
    return slots_[local] == kNoSlot ? brief_[local] : lasting_[slots_[local]];
  }

  [[nodiscard]] ValueType type_of(std::uint32_t local) const {
    return local_type(function_, local);
  }

  const DecodedModule& module_;
  const DecodedFunction& function_;
  const std::vector<std::uint32_t> slots_;
  std::vector<Delay> brief_;    ///< by local, for those without a slot
  std::vector<Delay> lasting_;  ///< by slot
  const Delay allowance_;       ///< the largest delay with which a value may reach a label

  std::uint32_t index_ = 0;
  bool is_reachable_ = true;
  std::vector<Value> stack_;
  std::vector<Block> blocks_;
  std::vector<std::size_t> handlers_;    ///< the blocks to which an exception can branch
  std::vector<std::uint32_t> assigned_;  ///< the lasting locals that may exceed the allowance
  std::size_t checked_ = 0;              ///< the height up to which no value of the stack does
  std::vector<Anchor> anchors_;
};

}  // namespace

std::vector<Anchor> find_anchors(const DecodedModule& module, const DecodedFunction& function) {
  return AnchorFinder(module, function).run();
}

}  // namespace vcp::wasm
