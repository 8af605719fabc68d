// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace vcp::load {

/// Parses one HTTP response with Beast. It keeps only the status and the body, so that it allocates
/// nothing and costs little beside the server that is being measured.
class ResponseParser final : private boost::beast::http::basic_parser<false> {
 public:
  enum class State : std::uint8_t { more, done, broken };

  /// The limit on the size of the head, and of a chunk's header.
  static constexpr std::size_t kMaxHeadBytes = std::size_t{64} * 1024;

  /// Creates a parser that appends the response's body to `body`, which must outlive it.
  explicit ResponseParser(std::string& body);

  /// Parses the next bytes. Returns `broken` if they are not HTTP, if the body has no length, or if
  /// more bytes follow the response.
  State feed(std::string_view bytes);

  /// Returns the status, or 0 if it has not arrived yet.
  [[nodiscard]] unsigned status() const { return status_; }

  /// Returns whether the connection can be used for another request.
  using basic_parser::keep_alive;

 private:
  using View = boost::beast::string_view;
  using ErrorCode = boost::beast::error_code;
  using FieldName = boost::beast::http::field;

  void on_response_impl(int status, View, int, ErrorCode&) override {
    status_ = static_cast<unsigned>(status);
  }
  std::size_t on_body_impl(View bytes, ErrorCode&) override {
    body_.append(bytes.data(), bytes.size());
    return bytes.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, View bytes, ErrorCode& error) override {
    return on_body_impl(bytes, error);
  }
  void on_request_impl(boost::beast::http::verb, View, View, int, ErrorCode&) override {}
  void on_field_impl(FieldName, View, View, ErrorCode&) override {}
  void on_header_impl(ErrorCode&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, ErrorCode&) override {}
  void on_chunk_header_impl(std::uint64_t, View, ErrorCode&) override {}
  void on_finish_impl(ErrorCode&) override {}
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(FieldName, View, View, ErrorCode&) override {}
#endif

  std::string& body_;
  std::string unparsed_;  // an incomplete head or chunk header, which Beast needs to see again
  unsigned status_ = 0;
};

}  // namespace vcp::load
