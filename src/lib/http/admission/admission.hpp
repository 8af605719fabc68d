// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "context.hpp"
#include "parse/head.hpp"
#include "vcp/http/message.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {

/// The outcome of the checks that need only a request's head.
struct Admission {
  const Route* route = nullptr;          ///< set once the path and method have matched
  std::optional<Response> refusal = {};  ///< the response, if the handler must not run
  bool expected = false;                 ///< the refusal is routine and is not logged
};

/// Runs the checks between parsing and the handler, in this order: path (404), method (405, or the
/// response to OPTIONS), rate (429), token (401), role (403), content coding (415), media type
/// (415), length (413). Sets the request's parameters and principal. Fills `common_fields` with the
/// CORS and rate limit headers that any response to this request must carry.
[[nodiscard]] Admission admit(Context& context, Peer& peer, const Head& head,
                              std::uint64_t content_length, Request& request,
                              std::string& common_fields);

/// Checks only the token and role, and sets the request's principal. Returns a 401 or 403 response
/// on failure. Called again after a request has waited, as its token may have become invalid.
[[nodiscard]] std::optional<Response> check_principal(const Context& context, Peer& peer,
                                                      const Route& route, Request& request);

/// Bodies up to this size are read and ignored on routes that accept no body.
inline constexpr std::uint64_t kIgnoredBodyBytes = 16 * 1024;

/// Returns the maximum size of a request body for `route`, in bytes.
[[nodiscard]] inline std::uint64_t body_limit(const Route& route) {
  return route.body_limit == 0 ? kIgnoredBodyBytes : route.body_limit;
}

}  // namespace vcp::http
