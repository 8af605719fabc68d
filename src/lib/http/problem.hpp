// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "vcp/http/message.hpp"

namespace vcp::http {

inline constexpr std::string_view kProblemType = "application/problem+json";

/// Returns the reason phrase for a status (RFC 9110, section 15).
[[nodiscard]] std::string_view reason_phrase(unsigned status);

/// Creates a problem response for a protocol error whose status has no `Code`, such as 405 or 431.
[[nodiscard]] Response refusal(unsigned status, std::string_view detail);

/// Converts a handler's result to a response. An error becomes a problem response.
[[nodiscard]] Response to_response(Result<Response> handled);

/// Adds `instance` to the body of a problem response. Leaves other responses unchanged.
void add_instance(Response& response, std::string_view instance);

}  // namespace vcp::http
