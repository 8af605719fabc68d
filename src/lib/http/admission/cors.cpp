// SPDX-License-Identifier: Apache-2.0
#include "cors.hpp"

#include <algorithm>

namespace vcp::http {

void append_cors_fields(std::string& fields, const std::vector<std::string>& origins,
                        const Request& request) {
  if (origins.empty()) return;
  fields += "Vary: Origin\r\n";
  const auto named = std::ranges::find(origins, request.header("Origin"));
  if (named == origins.end()) return;
  fields += "Access-Control-Allow-Origin: " + *named + "\r\n";
  if (request.method == Method::options) {
    fields +=
        "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, Idempotency-Key, If-Match, "
        "If-None-Match, If-Range, Last-Event-ID, Range, X-Request-Id, traceparent\r\n"
        "Access-Control-Max-Age: 600\r\n";
  } else {
    fields +=
        "Access-Control-Expose-Headers: Content-Disposition, Content-Range, ETag, "
        "Idempotent-Replayed, Link, Location, RateLimit, RateLimit-Policy, Retry-After, "
        "X-FL-Round, X-Request-Id\r\n";
  }
}

}  // namespace vcp::http
