// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "engine/coordinator.hpp"
#include "vcp/http/route.hpp"

namespace vcp::rest {

/// Returns a response with a JSON body.
[[nodiscard]] http::Response json_response(std::string body, unsigned status = 200);

/// Returns a response with a JSON body that caches must not store.
[[nodiscard]] http::Response secret_response(std::string body);

/// Returns a 204 response.
[[nodiscard]] http::Response no_content();

/// Returns the response to a creation request. Unless `location_prefix` is empty, it has a Location
/// header made of that prefix and the id of the new resource. A replayed response says so in a
/// header.
[[nodiscard]] http::Response created_response(server::Created created,
                                              std::string_view location_prefix);

/// Makes browsers save the body instead of interpreting it, under `filename` unless that is empty.
void mark_as_attachment(http::Response& response, std::string_view filename);

/// Percent-encodes all but the unreserved characters of RFC 3986, section 2.3.
[[nodiscard]] std::string percent_encoded(std::string_view text);

/// Returns the address under which others can reach the server, without a final slash. `url` is the
/// one that it was configured with or listens on.
[[nodiscard]] std::string public_url(std::string url);

/// Routes also report a resource as missing if the caller may not see it.
using server::not_found;

/// Sends a complete response. A failure only means that the client has disconnected, and is
/// ignored.
[[nodiscard]] Async<void> send_response(http::Exchange& exchange, http::Response response);

}  // namespace vcp::rest
