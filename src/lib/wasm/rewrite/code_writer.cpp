// SPDX-License-Identifier: Apache-2.0
#include "code_writer.hpp"

#include <array>
#include <utility>

namespace vcp::wasm {

std::uint8_t encoding_of(ValueType type) {
  constexpr std::array<std::uint8_t, 7> kEncodings{0x7f, 0x7e, 0x7d, 0x7c, 0x7b, 0x70, 0x69};
  return kEncodings[std::to_underlying(type)];
}

CodeWriter::CodeWriter(std::string& out, const DecodedFunction& function, bool is_tuned)
    : out_(out),
      parameters_(function.type->params.size()),
      locals_(function.type->params),
      is_tuned_(is_tuned) {
  locals_.insert(locals_.end(), function.locals.begin(), function.locals.end());
}

std::uint32_t CodeWriter::add_local(ValueType type) {
  locals_.push_back(type);
  return static_cast<std::uint32_t>(locals_.size() - 1);
}

void CodeWriter::begin() {
  std::vector<std::pair<std::uint32_t, ValueType>> groups;
  for (std::size_t i = parameters_; i < locals_.size(); ++i) {
    if (groups.empty() || groups.back().second != locals_[i]) groups.emplace_back(0, locals_[i]);
    ++groups.back().first;
  }
  number(groups.size());
  for (const auto& [count, type] : groups) {
    number(count);
    byte(encoding_of(type));
  }
}

void CodeWriter::hint(bool is_true) {
  ++hint_count_;
  append_unsigned(hints_, out_.size() - begin_);
  hints_ += {'\1', is_true ? '\1' : '\0'};
}

std::string CodeWriter::hints() const {
  std::string list;
  if (hint_count_ > 0) append_unsigned(list, hint_count_);
  return list.append(hints_);
}

// After `x += 1`, Cranelift derives later values from the old x. Both then need a register, and a
// branch needs a move and a second jump. The assignment below makes the new x a parameter of a
// block. Cranelift removes it, as it never runs, but too late to see through that parameter.
void CodeWriter::pin(std::uint32_t local) {
  if (!is_tuned_) return;
  with_signed(op::i32_const, 0);
  byte(op::if_then);
  byte(kEmptyBlock);
  with_signed(local_type(local) == ValueType::i64 ? op::i64_const : op::i32_const, 0);
  set(local);
  byte(op::end);
}

}  // namespace vcp::wasm
