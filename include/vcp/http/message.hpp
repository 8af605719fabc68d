// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/http/principal.hpp"

namespace vcp::http {

enum class Method : std::uint8_t { get, head, post, put, del, options, other };

/// An HTTP request. Its string views are valid until the handler has finished.
class Request {
 public:
  Method method = Method::other;
  std::string_view path;         ///< as sent, without the query
  std::string_view query;        ///< as sent, without the question mark
  std::string_view body;         ///< the complete body; empty for streamed routes
  std::string_view request_id;   ///< supplied by the client, or generated
  std::string_view traceparent;  ///< empty if absent or malformed
  std::string_view peer;         ///< the client's address, without the port
  Principal principal;           ///< the caller; role `none` on public routes without a token
  std::stop_token abandoned;     ///< stopped if the client of a long poll disconnects

  /// Returns the first header with this name (case-insensitive), or an empty view.
  [[nodiscard]] std::string_view header(std::string_view name) const;
  [[nodiscard]] bool has_header(std::string_view name) const;

  /// Returns the part of the path that matched `{name}`, percent-decoded.
  [[nodiscard]] std::string_view param(std::string_view name) const;

  struct QueryParam {
    std::string name;
    std::string value;
  };

  /// Parses the query. Fails with `invalid` and the pointer "?name" if a parameter cannot be
  /// decoded, is not in `known`, or occurs twice and is not the one named by `repeatable`. A plus
  /// sign decodes to a space, as in HTML forms.
  [[nodiscard]] Result<std::vector<QueryParam>> query_params(
      const std::vector<std::string_view>& known, std::string_view repeatable = {}) const;

  // Set by the connection.
  std::vector<std::pair<std::string_view, std::string_view>> headers;
  std::vector<std::pair<std::string_view, std::string>> params;
};

/// A complete response. The server adds Content-Length, Date, the request id and similar headers.
struct Response {
  unsigned status = 200;
  std::string_view content_type = "application/json";  ///< must have static storage duration
  std::string body = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
};

/// Returns the HTTP status for an error code.
[[nodiscard]] unsigned status_of(Code code);

/// Creates an `application/problem+json` response (RFC 9457) with the extension members `error` and
/// `message`; the server adds `instance`. Field errors are truncated to keep the body under 64 KiB.
/// `retry_after_sec` sets Retry-After, which defaults to 1 s for `rate_limited` and `unavailable`.
[[nodiscard]] Response problem(const Error& error, std::optional<unsigned> retry_after_sec = {});

/// Renders just the problem object on one line, for NDJSON. An empty `instance` is omitted.
[[nodiscard]] std::string problem_json(const Error& error, std::string_view instance = {});

/// The bytes selected by a `Range: bytes=` header.
struct ByteRange {
  std::uint64_t offset;
  std::uint64_t length;
};

/// Parses a Range header (RFC 9110, section 14) for content of `size` bytes. Returns nullopt if the
/// complete content must be sent, and an error if the range cannot be satisfied (416).
[[nodiscard]] Result<std::optional<ByteRange>> parse_range(std::string_view header,
                                                           std::uint64_t size);

/// Creates the 416 response to send when `parse_range` fails.
[[nodiscard]] Response range_not_satisfiable(std::uint64_t size);

/// Returns true if an If-None-Match header matches `etag` by weak comparison (RFC 9110, section
/// 13.1.2). `etag` includes the quotes. An empty header matches nothing.
[[nodiscard]] bool etag_matches(std::string_view if_none_match, std::string_view etag);

}  // namespace vcp::http
