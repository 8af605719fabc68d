// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::protocol {

void write_text(json::Writer& writer, std::string_view text, Text kind) {
  switch (kind) {
    case Text::base64:
      writer.base64(text);
      return;
    case Text::json:
      writer.raw(text.empty() ? "null" : text);
      return;
    case Text::json_array:
      writer.raw(text.empty() ? "[]" : text);
      return;
    default:
      writer.string(text);
  }
}

}  // namespace vcp::protocol
