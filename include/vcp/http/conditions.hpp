// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "vcp/http/message.hpp"

namespace vcp::http {

/// Evaluates the preconditions of a GET (RFC 9110, section 13) against the ETag and Last-Modified
/// of a 200 response. Returns the 304 or 412 response to send instead, if any.
[[nodiscard]] std::optional<Response> check_preconditions(const Request& request,
                                                          const Response& response);

/// Returns whether an Accept-Encoding header names gzip with a weight above 0 (section 12.5.3).
[[nodiscard]] bool accepts_gzip(std::string_view accept_encoding);

/// Returns whether a Prefer header (RFC 7240) has this preference, without a value.
[[nodiscard]] bool prefers(std::string_view prefer, std::string_view preference);

}  // namespace vcp::http
