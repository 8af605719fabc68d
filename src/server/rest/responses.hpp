// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "engine/coordinator.hpp"
#include "vcp/http/route.hpp"

namespace vcp::rest {

/// Returns a response with a JSON body.
[[nodiscard]] http::Response json_response(std::string body, unsigned status = 200);

/// Returns a 204 response.
[[nodiscard]] http::Response no_content();

/// Returns the response to a creation request. Unless `location_prefix` is empty, it has a Location
/// header made of that prefix and the id of the new resource.
[[nodiscard]] http::Response created_response(server::Created created,
                                              std::string_view location_prefix);

/// Routes also report a resource as missing if the caller may not see it.
using server::not_found;

/// Sends a complete response. A failure only means that the client has disconnected, and is
/// ignored.
[[nodiscard]] Async<void> send_response(http::Exchange& exchange, http::Response response);

}  // namespace vcp::rest
