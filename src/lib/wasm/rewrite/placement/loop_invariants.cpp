// SPDX-License-Identifier: Apache-2.0
#include "loop_invariants.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

/// Returns false for results that stay where they are written, or that cost nothing to repeat.
bool may_be_delayed(const Instruction& producer) {
  return !op::accesses_memory(producer) && producer.opcode != op::call &&
         producer.opcode != op::call_indirect && producer.opcode != op::i32_const &&
         producer.opcode != op::i64_const;
}

class InvariantFinder {
 public:
  explicit InvariantFinder(const DecodedFunction& function)
      : code_(function.code), locals_(function.type->params.size() + function.locals.size()) {}

  std::vector<LoopInvariants> run() {
    for (std::uint32_t i = 0; i < code_.size(); ++i) visit(i);
    for (LoopInvariants& found : loops_) std::erase(found.locals, kWithdrawn);
    return std::move(loops_);
  }

 private:
  static constexpr std::uint32_t kWithdrawn = UINT32_MAX;

  struct Local {
    std::optional<std::uint32_t> computed_at = {};  ///< its last assignment, if that may be delayed
    std::optional<std::size_t> listed_in = {};      ///< the last entry of `loops_` that names it
    std::size_t position = 0;                       ///< its place in that entry
  };

  void visit(std::uint32_t index) {
    const Instruction& instruction = code_[index];
    if (instruction.opcode == op::loop) {
      open_.push_back(loops_.size());
      loops_.push_back({.loop = index});
      vectors_.clear();
      is_innermost_ = true;
    } else if (instruction.opcode == op::local_get) {
      note_read(static_cast<std::uint32_t>(instruction.immediate));
    } else if (instruction.opcode == op::local_set || instruction.opcode == op::local_tee) {
      note_assignment(locals_[instruction.immediate], index);
    } else if (!open_.empty()) {
      if (op::accesses_memory(instruction)) loops_[open_.front()].uses_memory = true;
      if (instruction.opcode == op::vector) vectors_.push_back(index);
      if (op::is_call(instruction.opcode)) is_innermost_ = false;
      if (end_of(open_.back()) == index) close_loop();
    }
  }

  void close_loop() {
    if (std::exchange(is_innermost_, false)) loops_.back().vector_instructions = vectors_;
    open_.pop_back();
  }

  /// Lists the local for the outermost open loop that began after it was computed.
  void note_read(std::uint32_t index) {
    Local& local = locals_[index];
    if (!local.computed_at) return;
    const auto start_of = [this](std::size_t entry) { return loops_[entry].loop; };
    const auto entry = std::ranges::upper_bound(open_, *local.computed_at, {}, start_of);
    if (entry == open_.end() || local.listed_in == *entry) return;
    local.listed_in = *entry;
    local.position = loops_[*entry].locals.size();
    loops_[*entry].locals.push_back(index);
  }

  /// A local that changes within a loop is computed before the loop in any case.
  void note_assignment(Local& local, std::uint32_t index) {
    if (local.listed_in && index < end_of(*local.listed_in)) {
      loops_[*local.listed_in].locals[local.position] = kWithdrawn;
    }
    local = {};
    if (index > 0 && may_be_delayed(code_[index - 1])) local.computed_at = index;
  }

  [[nodiscard]] std::uint32_t end_of(std::size_t entry) const {
    return code_[loops_[entry].loop].end;
  }

  const std::vector<Instruction>& code_;
  std::vector<Local> locals_;
  std::vector<LoopInvariants> loops_;
  std::vector<std::size_t> open_;       ///< the entries of `loops_` that enclose the instruction
  std::vector<std::uint32_t> vectors_;  ///< the vector instructions since the last loop began
  bool is_innermost_ = false;           ///< whether that loop is open, and has made no call
};

}  // namespace

std::vector<LoopInvariants> find_loop_invariants(const DecodedFunction& function) {
  return InvariantFinder(function).run();
}

}  // namespace vcp::wasm
