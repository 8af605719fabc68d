// SPDX-License-Identifier: Apache-2.0
#include <cmath>
#include <cstring>
#include <utility>

#include "escape.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/utf8.hpp"

namespace vcp::json {
namespace {

constexpr std::string_view kReplacement = "\xEF\xBF\xBD";  // U+FFFD

/// Returns the length of the prefix of `text` that needs no escaping or replacement.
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

/// Appends the escape sequence for a character that cannot appear literally in a string.
void append_escape(std::string& out, char c) {
  constexpr std::string_view kLetters = "btnvfr";  // for characters 8 to 13; JSON has no \v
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

/// Appends a quoted string whose first `length` bytes are known to need no escaping.
[[gnu::noinline]] void append_escaped(std::string& out, std::string_view text, std::size_t length) {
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

/// Copies `size` bytes, where `piece` <= `size` <= 2 * `piece`.
template <std::size_t piece>
[[gnu::always_inline]] inline void copy_both_ends(char* to, const char* from, std::size_t size) {
  std::memcpy(to, from, piece);
  std::memcpy(to + size - piece, from + size - piece, piece);
}

/// Copies text in fixed-size, overlapping pieces. For short names and ids, calling memcpy would
/// cost more than the copy itself.
[[gnu::always_inline]] inline char* copy_short(char* to, std::string_view text) {
  const char* from = text.data();
  std::size_t size = text.size();
  char* const end = to + size;
  if (size >= 16) {
    for (; size > 32; size -= 16, from += 16, to += 16) std::memcpy(to, from, 16);
    copy_both_ends<16>(to, from, size);
  } else if (size >= 8) {
    copy_both_ends<8>(to, from, size);
  } else if (size >= 4) {
    copy_both_ends<4>(to, from, size);
  } else if (size >= 2) {
    copy_both_ends<2>(to, from, size);
  } else if (size == 1) {
    *to = *from;
  }
  return end;
}

}  // namespace

/// Writes short parts, preceded by a comma if needed. Makes no calls unless the string must grow.
template <class... Parts>
[[gnu::always_inline]] inline Writer& Writer::put(bool comma_follows, Parts... parts) {
  const std::size_t begin = out_.size();
  const std::size_t size = ((begin + comma_) + ... + detail::part_view(parts).size());
  if (size > out_.capacity()) return grow_and_put(comma_follows, parts...);
  out_.resize_and_overwrite(size, [&, comma = comma_](char* at, std::size_t) {
    at += begin;
    *at = ',';
    at += comma;
    ((at = copy_short(at, detail::part_view(parts))), ...);
    return size;
  });
  comma_ = comma_follows;
  return *this;
}

template <class... Parts>
[[gnu::noinline]] Writer& Writer::grow_and_put(bool comma_follows, Parts... parts) {
  if (std::exchange(comma_, comma_follows)) out_ += ',';
  append(out_, parts...);
  return *this;
}

[[gnu::flatten]] Writer& Writer::begin_object() { return put(false, '{'); }

Writer& Writer::end_object() {
  out_ += '}';
  comma_ = true;
  return *this;
}

[[gnu::flatten]] Writer& Writer::begin_array() { return put(false, '['); }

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

[[gnu::flatten]] Writer& Writer::key(Name name) { return put(false, '"', name.text(), '"', ':'); }

Writer& Writer::string(std::string_view text) {
  const std::size_t plain = verbatim_prefix(text);
  if (plain == text.size()) return verbatim(text);
  if (std::exchange(comma_, true)) out_ += ',';
  append_escaped(out_, text, plain);
  return *this;
}

[[gnu::flatten]] Writer& Writer::verbatim(std::string_view text) {
  return put(true, '"', text, '"');
}

Writer& Writer::number(std::int64_t value) { return raw(detail::part_view(Numeral(value))); }

Writer& Writer::number(std::uint64_t value) { return raw(detail::part_view(Numeral(value))); }

Writer& Writer::number(double value) {
  return std::isfinite(value) ? raw(detail::part_view(Numeral(value))) : null();
}

Writer& Writer::boolean(bool value) { return raw(value ? "true" : "false"); }

[[gnu::flatten]] Writer& Writer::null() { return put(true, std::string_view("null")); }

Writer& Writer::base64(std::string_view bytes) {
  raw("\"");
  append_base64(out_, bytes);
  out_ += '"';
  return *this;
}

[[gnu::flatten]] Writer& Writer::raw(std::string_view json) { return put(true, json); }

std::string quote(std::string_view text) {
  std::string out;
  append_escaped(out, text, verbatim_prefix(text));
  return out;
}

std::string pointer(std::string_view base, std::string_view token) {
  std::string out;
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
