// SPDX-License-Identifier: Apache-2.0
#include "responses.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "invitations/addresses.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/ascii.hpp"

namespace vcp::rest {

using http::Response;
using server::Created;

Response json_response(std::string body, unsigned status) {
  return {.status = status, .body = std::move(body)};
}

Response secret_response(std::string body) {
  return {.body = std::move(body), .headers = {{"Cache-Control", "no-store"}}};
}

Response no_content() { return {.status = 204, .content_type = {}, .body = {}}; }

[[gnu::flatten]] Response created_response(Created created, std::string_view location_prefix) {
  Response response = json_response(std::move(created.response.body), created.response.status);
  if (!location_prefix.empty()) {
    append(response.headers.emplace_back("Location", std::string()).second, location_prefix,
           created.response.subject);
  }
  if (created.replayed) response.headers.emplace_back("Idempotent-Replayed", "true");
  return response;
}

void mark_as_attachment(Response& response, std::string_view filename) {
  // RFC 6266, appendix D: a plain name that every client understands, and then the exact one.
  const auto is_special = [](unsigned char c) {
    return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '%';
  };
  std::string plain(filename);
  std::ranges::replace_if(plain, is_special, '_');
  std::string disposition = "attachment";
  if (!plain.empty()) append(disposition, "; filename=\"", plain, "\"");
  if (plain != filename) append(disposition, "; filename*=UTF-8''", percent_encoded(filename));
  response.headers.emplace_back("Content-Disposition", std::move(disposition));
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
}

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (is_alpha(c) || is_digit(c) || std::string_view("-._~").contains(c)) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string public_url(std::string url) {
  const auto reachable = server::reachable_urls(url, server::network_addresses());
  if (!reachable.empty()) url = reachable.front();
  if (url.ends_with('/')) url.pop_back();
  return url;
}

Async<void> send_response(http::Exchange& exchange, Response response) {
  const Result<> sent = co_await exchange.respond(std::move(response));
  static_cast<void>(sent);
}

}  // namespace vcp::rest
