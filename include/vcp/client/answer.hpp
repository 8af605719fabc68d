// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"

/// Finds out whose response it is. Proxies, load balancers and hotel
/// login pages respond in place of an unreachable coordinator, with any
/// status. Such a response must never stop a node or lose a result.
namespace vcp::client {

/// Whether a response is a success of a type that the API uses. Its body may not have arrived yet.
[[nodiscard]] bool is_success(const Response& head);

/// The coordinator's error: a problem (RFC 9457) with the members that
/// only our API adds. Nothing if the response comes from something else.
[[nodiscard]] std::optional<Error> refusal_of(const Response& response);

/// Whether the coordinator has dealt with the request, by a success or by a refusal that another
/// coordinator of the mesh would give too. If not, the next one should be asked.
[[nodiscard]] bool is_served(const Response& response);

/// Whether this is what a TLS port says to plain HTTP.
[[nodiscard]] bool asks_for_tls(const Response& response);

/// Describes an unknown response in one short line: its status and its visible text.
[[nodiscard]] std::string describe(const Response& response);

}  // namespace vcp::client
