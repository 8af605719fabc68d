// SPDX-License-Identifier: Apache-2.0
#include "plain_head.hpp"

#include <charconv>

#include "ascii.hpp"
#include "field_rules.hpp"
#include "target.hpp"
#include "vcp/base/text/scan.hpp"

namespace vcp::http {
namespace {

constexpr CharSet kPlainFieldName("-_");

/// Removes a line of printable ASCII and its CR LF from the front of `rest`, and returns the line.
std::optional<std::string_view> take_line(std::string_view& rest) {
  const std::string_view line(rest.data(),
                              skip_ascii_except<'\x7f'>(rest.data(), rest.data() + rest.size()));
  rest.remove_prefix(line.size());
  if (!rest.starts_with("\r\n")) return std::nullopt;
  rest.remove_prefix(2);
  return line;
}

bool read_request_line(std::string_view line, std::size_t max_target_bytes, Head& head) {
  constexpr std::string_view kEnd = " HTTP/1.1";
  if (!line.ends_with(kEnd)) return false;
  line.remove_suffix(kEnd.size());
  const std::size_t space = line.find(' ');
  if (space == std::string_view::npos) return false;
  const std::string_view method = line.substr(0, space);
  const std::string_view text = line.substr(space + 1);
  if (!text.starts_with('/') || text.size() > max_target_bytes) return false;
  const std::optional<Target> target = parse_target(text);
  if (!target) return false;
  head.method = method_named(method);
  head.method_text = Slice::of(method, line);
  head.path = Slice::of(target->path, line);
  head.query = Slice::of(target->query, line);
  return head.method != Method::other;
}

/// Records a header field. Returns false if BeastParser must handle it.
bool note_field(std::string_view name, std::string_view value, Head& head, PlainHead& plain) {
  if (value.empty() || value.front() == ' ' || value.back() == ' ') return false;
  if (iequals(name, "Host")) return ++head.hosts == 1 && is_valid_host(value);
  if (iequals(name, "Content-Length")) {
    const char* const end = value.data() + value.size();
    const auto [rest, error] = std::from_chars(value.data(), end, plain.content_length);
    return ++head.lengths == 1 && rest == end && error == std::errc();
  }
  if (iequals(name, "Connection")) return iequals(value, "keep-alive");
  return !iequals(name, "Transfer-Encoding") && !iequals(name, "Expect") &&
         !iequals(name, "Upgrade") && !iequals(name, "Proxy-Connection");
}

}  // namespace

[[gnu::flatten]] std::optional<PlainHead> read_plain_head(std::string_view bytes,
                                                          std::size_t max_target_bytes,
                                                          Head& head) {
  std::string_view rest = bytes;
  std::optional<std::string_view> line = take_line(rest);
  if (!line || !read_request_line(*line, max_target_bytes, head)) return std::nullopt;
  PlainHead plain;
  for (line = take_line(rest); line && !line->empty(); line = take_line(rest)) {
    const std::string_view name = kPlainFieldName.prefix_of(*line);
    if (name.empty() || !line->substr(name.size()).starts_with(": ")) return std::nullopt;
    const std::string_view value = line->substr(name.size() + 2);
    if (!note_field(name, value, head, plain)) return std::nullopt;
    head.fields.push_back({.name = Slice::of(name, bytes), .value = Slice::of(value, bytes)});
  }
  if (!line || head.hosts == 0) return std::nullopt;
  head.complete = true;
  plain.size = bytes.size() - rest.size();
  return plain;
}

}  // namespace vcp::http
