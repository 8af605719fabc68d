// SPDX-License-Identifier: Apache-2.0
#include "metering.hpp"

namespace vcp::wasm {
namespace {

/// A throw takes microseconds, so it costs this much in addition to its own unit.
constexpr std::uint64_t kThrowGas = 4'100;

/// The most instructions that a function can have without checking for a stop before it returns.
constexpr std::size_t kShortFunction = 128;

bool is_free(std::uint16_t opcode) {
  return opcode == op::nop || opcode == op::drop || opcode == op::block || opcode == op::loop ||
         opcode == op::unreachable || opcode == op::return_now || opcode == op::if_else ||
         opcode == op::end;
}

/// Returns the constant offset of a load or a store, and nullopt for any other instruction.
std::optional<std::uint64_t> memory_offset(const DecodedFunction& function, std::size_t index) {
  const Instruction& instruction = function.code[index];
  if (!op::accesses_memory(instruction)) return std::nullopt;
  if (instruction.opcode != op::vector) return instruction.immediate;
  Reader in(function.encoding_of(index).substr(1));
  in.u32();  // the opcode
  in.u32();  // the alignment
  return in.u64();
}

}  // namespace

Metering::Metering(const DecodedFunction& function, std::uint64_t max_memory_bytes,
                   EngineCode& counters, bool has_pause_sites)
    : function_(function),
      max_memory_bytes_(max_memory_bytes),
      counters_(counters),
      has_pause_sites_(has_pause_sites),
      uses_(function.code.size()),
      leads_to_loop_(function.code.size() + 1) {
  find_label_uses();
  find_free_paths_to_loops();
}

void Metering::find_label_uses() {
  std::vector<std::size_t> blocks{uses_.size() - 1};
  for (std::size_t i = 0; i < function_.code.size(); ++i) {
    const Instruction& instruction = function_.code[i];
    for (const std::uint32_t label : function_.labels_of(instruction)) {
      LabelUse& use = uses_[blocks[blocks.size() - 1 - label]];
      (instruction.opcode == op::br_table ? use.in_table : use.catches) = true;
    }
    if (op::is_call(instruction.opcode) || instruction.opcode == op::try_table) is_leaf_ = false;
    if (op::opens_block(instruction.opcode)) blocks.push_back(i);
    if (instruction.opcode == op::end) blocks.pop_back();
  }
}

void Metering::find_free_paths_to_loops() {
  for (std::size_t i = function_.code.size(); i-- > 0;) {
    const Instruction& instruction = function_.code[i];
    const std::uint16_t opcode = instruction.opcode;
    const std::size_t next = opcode == op::if_else ? instruction.end : i + 1;
    const bool passes_freely = is_free(opcode) && !op::never_continues(opcode);
    leads_to_loop_[i] = opcode == op::loop || (passes_freely && leads_to_loop_[next]);
  }
}

// Gas is checked first, so the host knows that a trap with gas left is a stack overflow.
void Metering::at_entry() {
  if (has_pause_sites_) {
    counters_.load_gas();
  } else {
    counters_.load_and_check_gas();
  }
  pending_ = 1;
  if (is_leaf_) {
    counters_.check_depth();
  } else {
    counters_.check_and_raise_depth();
  }
  open(uses_.size() - 1);
}

void Metering::before(std::size_t index) {
  const Instruction& instruction = function_.code[index];
  if (!is_free(instruction.opcode)) ++pending_;
  if (op::opens_block(instruction.opcode)) return open(index);
  if (!is_reachable_) return;
  switch (instruction.opcode) {
    case op::if_else:
    case op::end:
      if (labels_.back().opcode != op::loop) arrive_at(labels_.back());
      return;
    case op::br:
    case op::br_if:
      return branch(instruction);
    case op::br_table:
      return settle(0);
    case op::call:
    case op::call_indirect:
      return counters_.save_gas(pending_);
    case op::return_now:
    case op::return_call:
    case op::return_call_indirect:
      return leave_function();
    case op::unreachable:
      counters_.save_gas(pending_);
      return counters_.mark_program_trap(instruction);
    case op::throw_tag:
    case op::throw_ref:
      return counters_.save_and_check_gas(pending_ + kThrowGas);
    case op::memory_grow:
      if (!constant_operand(index)) counters_.check_gas(pending_);
      return;
    case op::memory_init:
    case op::memory_copy:
    case op::memory_fill:
    case op::table_init:
    case op::table_copy:
    case op::table_grow:
    case op::table_fill:
      return charge_length(index);
    default:
      // Without a store before it, Cranelift would move a certain trap to the preceding branch.
      if (may_never_be_in_bounds(index)) counters_.save_gas(pending_);
      return;
  }
}

void Metering::after(std::size_t index) {
  const std::uint16_t opcode = function_.code[index].opcode;
  if (opcode == op::end) {
    close();
  } else if (opcode == op::if_else) {
    pending_ = labels_.back().pending_at_if;
    is_reachable_ = true;
  } else if (op::never_continues(opcode)) {
    is_reachable_ = false;
  } else if (opcode == op::loop) {
    if (labels_.back().catches) counters_.recover_from_exception();
    // Loops are free, so a row of them gets one check. All its checks would see the same count.
    if (!has_pause_sites_ && !leads_to_loop_[index + 1]) counters_.check_gas(0);
  } else if (op::is_call(opcode)) {
    counters_.load_gas();
    pending_ = 0;
  }
}

void Metering::at_exit() {
  if (is_reachable_) leave_function();
}

void Metering::open(std::size_t index) {
  const Instruction& opener = function_.code[index];
  const LabelUse use = uses_[index];
  Label& label = labels_.emplace_back(Label{.opcode = opener.opcode, .catches = use.catches});
  const bool is_loop = opener.opcode == op::loop;
  if (is_loop || use.in_table || use.catches) label.pending = 0;
  const bool is_if_without_else = opener.opcode == op::if_then && opener.else_index == opener.end;
  if (is_loop || is_if_without_else) arrive_at(label);
  label.pending_at_if = pending_;
  if (!is_loop) return;
  ++open_loops_;
  if (has_pause_sites_ && !leads_to_loop_[index + 1]) counters_.prepare_pause_test();
}

void Metering::close() {
  const Label label = labels_.back();
  labels_.pop_back();
  if (label.opcode == op::loop) --open_loops_;
  if (label.opcode == op::loop || !label.pending) return;
  pending_ = *label.pending;
  is_reachable_ = true;
  if (label.catches) counters_.recover_from_exception();
}

void Metering::branch(const Instruction& instruction) {
  const std::uint64_t before = pending_;
  arrive_at(labels_[labels_.size() - 1 - instruction.immediate]);
  // Both paths go on from the sum. A pin costs time to compile, which pays only in a loop.
  if (instruction.opcode == op::br_if && pending_ != before && open_loops_ > 0) counters_.pin_gas();
}

/// Makes the pending amount that of the label. The first path to arrive chooses it.
void Metering::arrive_at(Label& label) {
  if (!label.pending) label.pending = pending_;
  settle(*label.pending);
}

void Metering::settle(std::uint64_t pending) {
  if (pending != pending_) counters_.add_gas(static_cast<std::int64_t>(pending_ - pending));
  pending_ = pending;
}

void Metering::charge_length(std::size_t index) {
  const std::optional<std::uint64_t> length = constant_operand(index);
  if (length) {
    pending_ += *length;
  } else {
    counters_.add_length_to_gas();
  }
  if (!length || *length > kSmallBulkLength) counters_.check_gas(pending_);
}

// A deep recursion unwinds without entering a function or a loop. Were it never checked, the rest
// of every active function would run after a stop, which can take minutes.
void Metering::leave_function() {
  counters_.save_gas(pending_);
  if (is_leaf_) return;
  counters_.lower_depth();
  if (function_.code.size() > kShortFunction) counters_.check_stop();
}

bool Metering::may_never_be_in_bounds(std::size_t index) const {
  constexpr std::uint64_t kWidestAccess = 16;
  const std::optional<std::uint64_t> offset = memory_offset(function_, index);
  return offset && *offset + kWidestAccess > max_memory_bytes_;
}

/// Returns the last operand of an instruction, if a constant directly precedes the instruction.
std::optional<std::uint64_t> Metering::constant_operand(std::size_t index) const {
  if (index == 0 || function_.code[index - 1].opcode != op::i32_const) return std::nullopt;
  return function_.code[index - 1].immediate;
}

}  // namespace vcp::wasm
