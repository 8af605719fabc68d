// SPDX-License-Identifier: Apache-2.0
#include "beast_parser.hpp"

#include <algorithm>
#include <boost/beast/http/error.hpp>

#include "ascii.hpp"
#include "field_rules.hpp"
#include "target.hpp"

namespace vcp::http {
namespace {

namespace beast_http = boost::beast::http;

std::string_view std_view(boost::beast::string_view view) { return {view.data(), view.size()}; }

bool is_control(char c) {
  return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f';
}

}  // namespace

BeastParser::BeastParser(Head& head, std::size_t max_header_bytes, std::size_t max_target_bytes)
    : head_(head), max_target_bytes_(max_target_bytes) {
  header_limit(static_cast<std::uint32_t>(max_header_bytes + 1));
  body_limit(boost::none);
}

void BeastParser::on_request_impl(Verb /*verb*/, View method, View raw_target, int version,
                                  ErrorCode& error) {
  head_.method = method_named(std_view(method));
  head_.method_text = slice(std_view(method));
  head_.http11 = version == 11;
  if (raw_target.size() > max_target_bytes_) {
    return refuse({414, "the request target is too long"}, error);
  }
  const std::optional<Target> target = http::parse_target(std_view(raw_target));
  if (!target || (target->path == "*" && head_.method != Method::options)) {
    return refuse({400, "the request target is malformed"}, error);
  }
  head_.path = slice(target->path);
  head_.query = slice(target->query);
}

void BeastParser::on_field_impl(FieldName name, View text, View value, ErrorCode& error) {
  if (head_.complete) return;  // a trailer: Beast has validated it, and it is not used
  const std::string_view field_value = std_view(value);
  if (text.empty()) return refuse({400, "a header field has no name"}, error);
  if (is_folded(std_view(text), field_value)) {
    return refuse({400, "header fields folded over several lines are not supported"}, error);
  }
  if (const std::optional<Refusal> wrong = check(name, field_value)) return refuse(*wrong, error);
  head_.fields.push_back({.name = slice(std_view(text)), .value = slice(field_value)});
}

void BeastParser::on_header_impl(ErrorCode& error) {
  head_.complete = true;
  if (head_.hosts == 0 && head_.http11) return refuse({400, "the Host header is missing"}, error);
}

std::size_t BeastParser::on_body_impl(View bytes, ErrorCode& /*error*/) {
  piece_ = std_view(bytes);
  return bytes.size();
}

std::size_t BeastParser::on_chunk_body_impl(std::uint64_t /*left*/, View bytes,
                                            ErrorCode& /*error*/) {
  piece_ = std_view(bytes);
  return bytes.size();
}

void BeastParser::on_chunk_header_impl(std::uint64_t /*size*/, View extensions, ErrorCode& error) {
  extension_bytes_ += extensions.size();
  if (extension_bytes_ > RequestParser::kMaxExtensionBytes) {
    return refuse({400, "the chunk extensions are too long"}, error);
  }
  if (std::any_of(extensions.begin(), extensions.end(), is_control)) {
    return refuse({400, "a chunk extension is malformed"}, error);
  }
}

/// Detects a folded value: Beast unfolds it into a separate buffer or skips its empty first line.
bool BeastParser::is_folded(std::string_view name, std::string_view value) const {
  const char* after_name = name.data() + name.size();
  const char* end = bytes_.data() + bytes_.size();
  if (std::less<>{}(value.data(), after_name) || std::less<>{}(end, value.data())) return true;
  return std::find(after_name, value.data(), '\r') != value.data();
}

std::optional<BeastParser::Refusal> BeastParser::check(FieldName name, std::string_view value) {
  switch (name) {
    case FieldName::host:
      if (++head_.hosts > 1) return Refusal{400, "the Host header is given more than once"};
      if (!is_valid_host(value)) return Refusal{400, "the Host header is malformed"};
      return std::nullopt;
    case FieldName::content_length:
      if (++head_.lengths > 1) return Refusal{400, "Content-Length is given more than once"};
      if (!is_digits(value)) return Refusal{400, "Content-Length is not a number"};
      return std::nullopt;
    case FieldName::transfer_encoding:
      return check_coding(value);
    case FieldName::expect:
      if (!iequals(value, "100-continue"))
        return Refusal{417, "the only supported expectation is 100-continue"};
      head_.expects_continue = head_.http11;
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

std::optional<BeastParser::Refusal> BeastParser::check_coding(std::string_view value) {
  if (!head_.http11) return Refusal{400, "Transfer-Encoding requires HTTP/1.1"};
  if (++head_.codings > 1) return Refusal{400, "Transfer-Encoding is given more than once"};
  if (names_unknown_coding(value))
    return Refusal{501, "the only supported transfer coding is chunked"};
  head_.chunked = iequals(value, "chunked");
  if (!head_.chunked) return Refusal{400, "Transfer-Encoding is malformed"};
  return std::nullopt;
}

void BeastParser::refuse(const Refusal& why, ErrorCode& error) {
  refusal_ = why;
  error = beast_http::error::bad_value;
}

}  // namespace vcp::http
