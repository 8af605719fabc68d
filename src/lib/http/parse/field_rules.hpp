// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>
#include <vector>

// Validation and parsing of individual header values.
namespace vcp::http {

[[nodiscard]] bool is_digits(std::string_view value);

/// Returns true if `value` has the form uri-host [":" port] (RFC 9110, section 7.2).
[[nodiscard]] bool is_valid_host(std::string_view value);

/// Returns true if a Transfer-Encoding value lists any coding other than `chunked`.
[[nodiscard]] bool names_unknown_coding(std::string_view value);

/// Returns true if a Content-Type value is one of `allowed`. Parameters are ignored, except that a
/// charset other than UTF-8 never matches.
[[nodiscard]] bool is_media_type_of(std::string_view value,
                                    const std::vector<std::string_view>& allowed);

/// Returns true if an Accept value lists HTML explicitly, as browsers do. `*/*` does not count.
[[nodiscard]] bool accepts_html(std::string_view accept);

/// Extracts the token from `Bearer <token>` (RFC 6750, section 2.1), or returns nullopt.
[[nodiscard]] std::optional<std::string_view> bearer_token(std::string_view authorization);

/// Returns true if a client's X-Request-Id is usable: 1 to 128 letters, digits or "-._~:/+=@".
[[nodiscard]] bool is_valid_request_id(std::string_view value);

/// Validates a W3C Trace Context `traceparent`: version 00, or a later version that extends it.
[[nodiscard]] bool is_valid_traceparent(std::string_view value);

}  // namespace vcp::http
