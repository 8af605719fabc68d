// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"

/// Determines whether a response came from the coordinator. Proxies, load balancers and captive
/// portals may respond, with any status, in place of an unreachable coordinator. Such a response
/// must never stop a node or cause a result to be lost.
namespace vcp::client {

/// Returns whether the response is a success with one of the API's media types. Needs no body.
[[nodiscard]] bool is_success(const Response& head);

/// Parses the coordinator's error: a problem document (RFC 9457) with the extra members of our API.
/// Returns nullopt for any other response.
[[nodiscard]] std::optional<Error> api_error_of(const Response& response);

/// Returns whether the coordinator handled the request, either successfully or with an error that
/// any other coordinator of the mesh would also return. If not, the caller should try the next one.
[[nodiscard]] bool is_served(const Response& response);

/// Returns whether this is the response of a TLS port to a plain HTTP request.
[[nodiscard]] bool asks_for_tls(const Response& response);

/// Describes an unknown response in one short line: its status and its visible text.
[[nodiscard]] std::string describe(const Response& response);

}  // namespace vcp::client
