// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "vcp/http/message.hpp"

namespace vcp::http {

/// Evaluates the preconditions of a GET (RFC 9110, section 13) against the ETag and Last-Modified
/// of a 200 response. Returns the 304 or 412 response to send instead, if any.
[[nodiscard]] std::optional<Response> check_preconditions(const Request& request,
                                                          const Response& response);

}  // namespace vcp::http
