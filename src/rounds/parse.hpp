// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::rounds {

/// Parses a described type. An unknown member is an error, since it might change the result.
template <class Message>
[[nodiscard]] Result<Message> parse(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const json::Value value, document.parse(text));
  return protocol::read_message<Message>(value);
}

}  // namespace vcp::rounds
