// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include "vcp/base/text/append.hpp"

namespace vcp::rest {

using http::Response;
using server::Created;

Response json_response(std::string body, unsigned status) {
  return {.status = status, .body = std::move(body)};
}

Response no_content() { return {.status = 204, .content_type = {}, .body = {}}; }

Response created_response(Created created, std::string_view location_prefix) {
  Response response = json_response(std::move(created.response.body), created.response.status);
  if (!location_prefix.empty()) {
    append(response.headers.emplace_back("Location", std::string()).second, location_prefix,
           created.response.subject);
  }
  return response;
}

Async<void> send_response(http::Exchange& exchange, Response response) {
  const Result<> sent = co_await exchange.respond(std::move(response));
  static_cast<void>(sent);
}

}  // namespace vcp::rest
