// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "head.hpp"
#include "vcp/http/message.hpp"

namespace vcp::http {

/// Parses requests according to RFC 9112 and rejects all that it forbids, because a proxy could
/// read such bytes differently (request smuggling). Uses a fast path for plain heads, and otherwise
/// Boost.Beast's parser with additional checks. It copies no bytes, and only stores the offsets of
/// the parts of the head.
class RequestParser {
 public:
  /// Size limits for all chunk extensions of a body, and for its last chunk line plus trailers.
  static constexpr std::size_t kMaxExtensionBytes = 4 * 1024;
  static constexpr std::size_t kMaxTrailerBytes = 8 * 1024;

  /// The reason why the input was rejected. The connection cannot be used afterwards.
  struct Refusal {
    unsigned status = 400;
    std::string_view detail;  ///< has static storage duration
  };

  enum class State : std::uint8_t { more, done, refused };

  RequestParser(std::size_t max_header_bytes, std::size_t max_target_bytes);
  ~RequestParser();
  RequestParser(RequestParser&&) noexcept;

  /// Prepares the parser for the next request.
  void reset();

  /// Parses the head at the start of `bytes`, which holds all input received so far. If the result
  /// is `more`, call it again with more input. The buffer may move between calls.
  [[nodiscard]] State parse_head(std::string_view bytes);

  /// Returns the reason why parse_head() or parse_body() rejected the input.
  [[nodiscard]] const Refusal& refusal() const;

  // Valid once parse_head() has returned `done`.
  [[nodiscard]] const Head& head() const;
  [[nodiscard]] std::size_t head_size() const;
  [[nodiscard]] bool keep_alive() const;
  [[nodiscard]] std::uint64_t content_length() const;  ///< 0 if chunked

  /// Sets the method of `request`, and points its path, query and headers into `bytes`.
  void describe(std::string_view bytes, Request& request) const;

  /// Rejects a chunked body with 413 once it exceeds `bytes`. The caller must check a declared
  /// Content-Length itself.
  void limit_body(std::uint64_t bytes);

  /// The result of one call to parse_body(), whose argument is the input not yet consumed.
  struct Step {
    State state = State::more;
    std::size_t consumed = 0;
    std::string_view piece = {};  ///< body bytes, as a view into the input; may be empty
  };
  [[nodiscard]] Step parse_body(std::string_view bytes);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::http
