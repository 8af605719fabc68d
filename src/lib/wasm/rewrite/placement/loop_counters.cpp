// SPDX-License-Identifier: Apache-2.0
#include "loop_counters.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

/// Returns true for the instructions that compare an integer with a local or a constant.
bool belongs_to_comparison(std::uint16_t opcode) {
  return opcode == op::local_get || (opcode >= op::i32_const && opcode <= op::i64_ge_u);
}

bool steps_counter(std::span<const Instruction, 3> code) {
  return (code[0].opcode == op::i32_const || code[0].opcode == op::i64_const) &&
         (code[1].opcode == op::i32_add || code[1].opcode == op::i64_add) &&
         code[2].opcode == op::local_tee;
}

}  // namespace

std::vector<bool> find_loop_counters(const DecodedFunction& function) {
  const std::span<const Instruction> code = function.code;
  std::vector<bool> is_counter(code.size());
  std::vector<std::uint16_t> blocks{op::block};
  for (std::size_t i = 0; i < code.size(); ++i) {
    const std::uint16_t opcode = code[i].opcode;
    if (op::opens_block(opcode)) blocks.push_back(opcode);
    if (opcode == op::end) blocks.pop_back();
    if (opcode != op::br_if || blocks[blocks.size() - 1 - code[i].immediate] != op::loop) continue;
    std::size_t tee = i - 1;
    while (belongs_to_comparison(code[tee].opcode)) --tee;  // The loop's opener ends this.
    is_counter[tee] = tee >= 2 && steps_counter(code.subspan(tee - 2).first<3>());
  }
  return is_counter;
}

}  // namespace vcp::wasm
