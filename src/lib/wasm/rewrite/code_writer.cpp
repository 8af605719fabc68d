// SPDX-License-Identifier: Apache-2.0
#include "code_writer.hpp"

#include <array>
#include <utility>

namespace vcp::wasm {

std::uint8_t encoding_of(ValueType type) {
  constexpr std::array<std::uint8_t, 7> kEncodings{0x7f, 0x7e, 0x7d, 0x7c, 0x7b, 0x70, 0x69};
  return kEncodings[std::to_underlying(type)];
}

CodeWriter::CodeWriter(std::string& out, const DecodedFunction& function)
    : out_(out), parameters_(function.type->params.size()), locals_(function.type->params) {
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

}  // namespace vcp::wasm
