// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/plain_text.hpp"

#include <cstddef>
#include <cstdint>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/utf8.hpp"

namespace vcp {
namespace {

/// Decodes a well-formed UTF-8 sequence of two or three bytes.
std::uint32_t code_point(std::string_view sequence) {
  std::uint32_t value =
      static_cast<unsigned char>(sequence[0]) & (sequence.size() == 2 ? 0x1F : 0x0F);
  for (const char byte : sequence.substr(1)) {
    value = value << 6 | (static_cast<unsigned char>(byte) & 0x3F);
  }
  return value;
}

/// Returns true for C1 controls, line and paragraph separators, and bidirectional controls.
bool is_mark(std::uint32_t code_point) {
  return (code_point >= 0x80 && code_point < 0xA0) || code_point == 0x061C ||
         (code_point >= 0x200E && code_point <= 0x200F) ||
         (code_point >= 0x2028 && code_point <= 0x202E) ||
         (code_point >= 0x2066 && code_point <= 0x2069);
}

void append_escape(std::string& out, char control) {
  switch (control) {
    case '\n':
      out += "\\n";
      return;
    case '\r':
      out += "\\r";
      return;
    case '\t':
      out += "\\t";
      return;
    default:
      out += "\\x";
      append_hex(out, {&control, 1});
  }
}

}  // namespace

std::string plain_text(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = utf8_sequence(text);
    const std::string_view sequence = text.substr(0, length);
    const char first = text.front();
    if (length == 0 || (length == 1 && (first < ' ' || first == '\x7F'))) {
      append_escape(out, first);
    } else if ((length == 2 || length == 3) && is_mark(code_point(sequence))) {
      const std::uint32_t mark = code_point(sequence);
      const char bytes[] = {static_cast<char>(mark >> 8), static_cast<char>(mark & 0xFF)};
      out += "\\u";
      append_hex(out, {bytes, sizeof bytes});
    } else {
      out += sequence;
    }
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return out;
}

}  // namespace vcp
