// SPDX-License-Identifier: Apache-2.0
#include "request_parser.hpp"

#include <boost/beast/http/error.hpp>
#include <optional>

#include "ascii.hpp"
#include "beast_parser.hpp"
#include "plain_head.hpp"

namespace vcp::http {
namespace {

/// Allowance for the method, version and separators that surround the target in a request line.
constexpr std::size_t kRequestLineRest = 64;

using BeastError = boost::beast::http::error;

/// Returns the refusal for an oversized head: 414 if the target is too long, otherwise 431.
RequestParser::Refusal too_long(std::string_view head, std::size_t max_target_bytes) {
  if (head.find('\n') > max_target_bytes + kRequestLineRest) {
    return {414, "the request target is too long"};
  }
  return {431, "the header is too large"};
}

/// Returns true if the request line ends with a well-formed version other than HTTP/1.x.
bool has_other_version(std::string_view head) {
  const std::string_view line = head.substr(0, std::min(head.find("\r\n"), head.size()));
  const std::size_t space = line.rfind(' ');
  if (space == std::string_view::npos) return false;
  const std::string_view version = line.substr(space + 1);
  return version.size() == 8 && version.starts_with("HTTP/") && is_digit(version[5]) &&
         version[5] != '1' && version[6] == '.' && is_digit(version[7]);
}

RequestParser::Refusal refusal_for(const boost::beast::error_code& error, std::string_view head) {
  using Refusal = RequestParser::Refusal;
  if (error == BeastError::bad_version) {
    return has_other_version(head) ? Refusal{505, "only HTTP/1.0 and HTTP/1.1 are supported"}
                                   : Refusal{400, "the HTTP version is malformed"};
  }
  if (error == BeastError::header_limit) return {431, "the header is too large"};
  if (error == BeastError::body_limit) return {413, "the body is too large"};
  if (error == BeastError::bad_method) return {400, "the method is malformed"};
  if (error == BeastError::bad_target) return {400, "the request target is malformed"};
  if (error == BeastError::bad_content_length) return {400, "Content-Length is malformed"};
  if (error == BeastError::multiple_content_length)
    return {400, "Content-Length is given more than once"};
  if (error == BeastError::bad_transfer_encoding) return {400, "Transfer-Encoding is malformed"};
  if (error == BeastError::bad_chunk) return {400, "a chunk is malformed"};
  if (error == BeastError::bad_chunk_extension) return {400, "a chunk extension is malformed"};
  return {400, "a header field is malformed"};
}

}  // namespace

struct RequestParser::Impl {
  std::size_t max_header_bytes;
  std::size_t max_target_bytes;
  Head head;
  std::optional<BeastParser> beast_parser;  ///< empty if the head is plain or has not started
  std::uint64_t content_length = 0;
  std::uint64_t body_left = 0;  ///< used only after a plain head
  std::size_t head_size = 0;    ///< bytes of the head parsed so far
  Refusal refusal;

  State refuse(const Refusal& why) {
    refusal = why;
    return State::refused;
  }
};

RequestParser::RequestParser(std::size_t max_header_bytes, std::size_t max_target_bytes)
    : impl_(std::make_unique<Impl>()) {
  impl_->max_header_bytes = max_header_bytes;
  impl_->max_target_bytes = max_target_bytes;
  reset();
}

RequestParser::~RequestParser() = default;
RequestParser::RequestParser(RequestParser&&) noexcept = default;

void RequestParser::reset() {
  impl_->head.clear();
  impl_->beast_parser.reset();
  impl_->head_size = 0;
}

RequestParser::State RequestParser::parse_head(std::string_view bytes) {
  if (bytes.empty()) return State::more;
  Impl& impl = *impl_;
  if (!impl.beast_parser) {
    const std::string_view allowed = bytes.substr(0, impl.max_header_bytes);
    if (const auto plain = read_plain_head(allowed, impl.max_target_bytes, impl.head)) {
      impl.head_size = plain->size;
      impl.content_length = impl.body_left = plain->content_length;
      return State::done;
    }
    impl.head.clear();
    impl.beast_parser.emplace(impl.head, impl.max_header_bytes, impl.max_target_bytes);
  }
  // One empty line before a request is tolerated (RFC 9112, section 2.2).
  if (bytes == "\r") return State::more;
  if (impl.head_size == 0 && bytes.starts_with("\r\n")) impl.head_size = 2;
  BeastParser& beast_parser = *impl.beast_parser;
  beast_parser.set_head_bytes(bytes);
  const std::string_view fresh = bytes.substr(impl.head_size);
  boost::beast::error_code error;
  impl.head_size += beast_parser.put({fresh.data(), fresh.size()}, error);
  if (error == BeastError::need_more) {
    if (bytes.size() < impl.max_header_bytes) return State::more;
    return impl.refuse(too_long(bytes, impl.max_target_bytes));
  }
  if (beast_parser.refusal()) return impl.refuse(*beast_parser.refusal());
  if (error == BeastError::header_limit || (!error && impl.head_size > impl.max_header_bytes)) {
    return impl.refuse(too_long(bytes, impl.max_target_bytes));
  }
  if (error) return impl.refuse(refusal_for(error, bytes));
  impl.content_length = beast_parser.content_length().value_or(0);
  return State::done;
}

const RequestParser::Refusal& RequestParser::refusal() const { return impl_->refusal; }

const Head& RequestParser::head() const { return impl_->head; }

std::size_t RequestParser::head_size() const { return impl_->head_size; }

bool RequestParser::keep_alive() const {
  return !impl_->beast_parser || impl_->beast_parser->keep_alive();
}

std::uint64_t RequestParser::content_length() const { return impl_->content_length; }

[[gnu::flatten]] void RequestParser::describe(std::string_view bytes, Request& request) const {
  const Head& head = impl_->head;
  request.method = head.method;
  request.path = head.path.in(bytes);
  request.query = head.query.in(bytes);
  request.headers.clear();
  for (const Head::Field& field : head.fields) {
    request.headers.emplace_back(field.name.in(bytes), field.value.in(bytes));
  }
}

void RequestParser::limit_body(std::uint64_t bytes) {
  if (impl_->beast_parser) impl_->beast_parser->body_limit(bytes);
}

RequestParser::Step RequestParser::parse_body(std::string_view bytes) {
  if (!impl_->beast_parser) {
    const std::string_view piece = bytes.substr(0, impl_->body_left);
    impl_->body_left -= piece.size();
    return {.state = impl_->body_left == 0 ? State::done : State::more,
            .consumed = piece.size(),
            .piece = piece};
  }
  BeastParser& beast_parser = *impl_->beast_parser;
  Step step;
  while (!beast_parser.is_done()) {
    const std::string_view rest = bytes.substr(step.consumed);
    if (rest.empty()) return step;
    boost::beast::error_code error;
    step.consumed += beast_parser.put({rest.data(), rest.size()}, error);
    step.piece = beast_parser.take_piece();
    if (error == BeastError::need_more && rest.size() < kMaxTrailerBytes) return step;
    if (error) {
      if (error == BeastError::need_more) error = BeastError::bad_chunk;
      impl_->refusal = beast_parser.refusal().value_or(refusal_for(error, {}));
      step.state = State::refused;
      return step;
    }
    if (!step.piece.empty()) break;
  }
  step.state = beast_parser.is_done() ? State::done : State::more;
  return step;
}

}  // namespace vcp::http
