// SPDX-License-Identifier: Apache-2.0
#include <cmath>
#include <utility>

#include "json_escape.hpp"
#include "utf8.hpp"
#include "vcp/base/append.hpp"
#include "vcp/base/encoding.hpp"
#include "vcp/base/json.hpp"

namespace vcp::json {
namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD

/// How many bytes at the front of `text` go into a string as they are.
std::size_t verbatim_prefix(std::string_view text) {
  const char* const end = text.data() + text.size();
  const char* at = skip_plain(text.data(), end);
  while (at != end && static_cast<std::uint8_t>(*at) >= 0x80) {
    const std::size_t sequence = utf8_sequence({at, end});
    if (sequence == 0) break;
    at = skip_plain(at + sequence, end);
  }
  return static_cast<std::size_t>(at - text.data());
}

/// Appends the escape of a character that may not stand in a string as it is.
void append_escape(std::string& out, char c) {
  constexpr std::string_view kLetters = "btnvfr";  // of 8 to 13; JSON has no \v
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  out += '\\';
  if (c == '"' || c == '\\') {
    out += c;
  } else if (c >= '\b' && c <= '\r' && c != '\v') {
    out += kLetters[static_cast<std::size_t>(c - '\b')];
  } else {
    out += "u00";
    out += kHexDigits[static_cast<std::size_t>(c) >> 4];
    out += kHexDigits[static_cast<std::size_t>(c) & 15];
  }
}

void append_quoted(std::string& out, std::string_view text) {
  std::size_t length = verbatim_prefix(text);
  if (length == text.size()) return append(out, '"', text, '"');
  out += '"';
  for (;; length = verbatim_prefix(text)) {
    out.append(text.substr(0, length));
    if (length == text.size()) break;
    const char c = text[length];
    if (static_cast<std::uint8_t>(c) < 0x80) {
      append_escape(out, c);
    } else {
      out += kReplacement;
    }
    text.remove_prefix(length + 1);
  }
  out += '"';
}

}  // namespace

/// Writes a value, after a comma if one is due.
template <class... Parts>
[[gnu::flatten]] Writer& Writer::put(const Parts&... parts) {
  if (std::exchange(comma_, true)) {
    append(out_, ',', parts...);
  } else {
    append(out_, parts...);
  }
  return *this;
}

Writer& Writer::begin_object() {
  put('{');
  comma_ = false;
  return *this;
}

Writer& Writer::end_object() {
  out_ += '}';
  comma_ = true;
  return *this;
}

Writer& Writer::begin_array() {
  put('[');
  comma_ = false;
  return *this;
}

Writer& Writer::end_array() {
  out_ += ']';
  comma_ = true;
  return *this;
}

Writer& Writer::escaped_key(std::string_view name) {
  string(name);
  out_ += ':';
  comma_ = false;
  return *this;
}

[[gnu::flatten]] Writer& Writer::key(Name name) {
  put('"', name.text(), "\":");
  comma_ = false;
  return *this;
}

Writer& Writer::string(std::string_view text) {
  if (std::exchange(comma_, true)) out_ += ',';
  append_quoted(out_, text);
  return *this;
}

Writer& Writer::verbatim(std::string_view text) { return put('"', text, '"'); }

Writer& Writer::number(std::int64_t value) { return put(Numeral(value)); }

Writer& Writer::number(std::uint64_t value) { return put(Numeral(value)); }

Writer& Writer::number(double value) { return std::isfinite(value) ? put(Numeral(value)) : null(); }

Writer& Writer::boolean(bool value) { return value ? put("true") : put("false"); }

Writer& Writer::null() { return put("null"); }

Writer& Writer::base64(std::string_view bytes) {
  put('"');
  append_base64(out_, bytes);
  out_ += '"';
  return *this;
}

Writer& Writer::raw(std::string_view json) { return put(json); }

std::string quote(std::string_view text) {
  std::string out;
  append_quoted(out, text);
  return out;
}

std::string pointer(std::string_view base, std::string_view token) {
  std::string out;
  if (!token.contains('~') && !token.contains('/')) {
    append(out, base, '/', token);
    return out;
  }
  append(out, base, '/');
  for (const char c : token) {
    if (c == '~') {
      out += "~0";
    } else if (c == '/') {
      out += "~1";
    } else {
      out += c;
    }
  }
  return out;
}

std::string pointer(std::string_view base, std::size_t index) {
  return pointer(base, std::to_string(index));
}

}  // namespace vcp::json
