// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "login_file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"
#include "vcp/client/token.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

Result<client::Token> token_in(const Result<std::string>& text) {
  VCP_TRY(text);
  return client::parse_token(*text);
}

/// Returns the token from `--token-file` or, without that flag, from the environment.
Result<client::Token> given_token(const ConnectionSettings& settings) {
  const char* const variable = std::getenv("VCP_TOKEN");
  const bool is_in_file = !settings.token_file.empty();
  const Result<std::string> text = is_in_file
                                       ? client::read_token_file(settings.token_file)
                                       : client::find_token(variable == nullptr ? "" : variable);
  Result<client::Token> token = token_in(text);
  if (!token) {
    token.error().message.insert(0,
                                 is_in_file ? "--token-file or VCP_TOKEN_FILE: " : "VCP_TOKEN: ");
  }
  return token;
}

/// Returns the administrator's token of a vcpd in this directory, or of the installed one.
client::Token local_admin_token() {
  for (const char* file : {"vcp-data/admin.token", "/var/lib/vcpd/admin.token"}) {
    if (auto token = token_in(client::read_token_file(file))) return *token;
  }
  return {};
}

/// Returns whether each of the URLs in `servers` is one of those in `own`.
bool are_among(const std::string& servers, const std::string& own) {
  const auto urls = client::parse_urls(servers);
  const auto own_urls = client::parse_urls(own);
  return urls && own_urls && std::ranges::all_of(*urls, [&own_urls](const client::Url& url) {
           return std::ranges::find(*own_urls, url) != own_urls->end();
         });
}

}  // namespace

Result<client::SessionOptions> given_connection(const ConnectionSettings& settings) {
  VCP_TRY_ASSIGN(client::Token token, given_token(settings));
  if (!settings.ca_fingerprint.empty()) {
    VCP_TRY_ASSIGN(token.authority, client::parse_fingerprint(settings.ca_fingerprint));
  }
  return client::SessionOptions{.server = settings.server,
                                .ca_file = settings.ca_file,
                                .token = std::move(token.secret),
                                .authority = token.authority};
}

client::SessionOptions or_local(client::SessionOptions connection) {
  if (!connection.server.empty()) return connection;
  client::Token local = local_admin_token();
  if (!connection.authority) connection.authority = local.authority;
  if (connection.token.empty()) connection.token = std::move(local.secret);
  connection.server = connection.authority ? "https://127.0.0.1:8080" : "http://127.0.0.1:8080";
  return connection;
}

Result<client::SessionOptions> find_connection(const ConnectionSettings& settings) {
  VCP_TRY_ASSIGN(client::SessionOptions given, given_connection(settings));
  if (!given.token.empty()) return or_local(std::move(given));
  VCP_TRY_ASSIGN(std::optional<client::SessionOptions> login, read_login());
  if (!login || !(given.server.empty() || are_among(given.server, login->server))) {
    return or_local(std::move(given));
  }
  if (!given.server.empty()) login->server = given.server;
  if (!given.ca_file.empty()) login->ca_file = given.ca_file;
  if (given.authority) login->authority = given.authority;
  return std::move(*login);
}

}  // namespace vcp::cli
