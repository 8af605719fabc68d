// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <type_traits>

#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::rest {

/// Parses a JSON body and reads it like protocol::read_object. Fails with `malformed` or `invalid`.
/// The value that `read` returns must own its strings, because the parsed document is temporary.
template <class Read, class Message = std::invoke_result_t<Read, protocol::Fields&>>
[[nodiscard]] Result<Message> read_body(std::string_view text, Read read) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(text));
  return protocol::read_object(body, read);
}

/// Reads a JSON body that needs no validation beyond its `describe` function.
template <class Message>
[[nodiscard]] Result<Message> read_body(std::string_view text) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto body, document.parse(text));
  return protocol::read_message<Message>(body);
}

}  // namespace vcp::rest
