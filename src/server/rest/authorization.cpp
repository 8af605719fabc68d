// SPDX-License-Identifier: Apache-2.0
#include "authorization.hpp"

#include "vcp/base/logging.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::rest {

namespace {

[[gnu::flatten]] std::optional<http::Principal> principal_of(const server::Token& token) {
  std::optional<http::Principal> who;  // It is filled in place, because every request needs one.
  const auto role = http::parse_role(token.role);
  if (!role) return who;
  who.emplace(*role, token.owner, token.id, token.fl ? token.fl->client : token.node);
  if (token.fl) who->job = token.fl->job.to_string();
  return who;
}

}  // namespace

std::string make_secret(Random& random, std::string_view prefix) {
  std::string bytes(kSecretBytes, '\0');
  random.fill(std::as_writable_bytes(std::span(bytes)));
  return std::string(prefix) + to_hex(bytes);
}

http::Authenticator authenticator(const server::Core& core) {
  return [&core](const std::optional<Digest>& secret) -> std::optional<http::Principal> {
    if (!secret) return std::nullopt;
    const auto token = core.views.tokens.authenticate(*secret, core.clock.now());
    if (!token) return std::nullopt;
    return principal_of(*token);
  };
}

bool can_see(const http::Principal& principal, std::string_view owner) {
  return principal.role == http::Role::admin || principal.owner == owner;
}

std::optional<std::string> visible_owner(const http::Principal& principal) {
  if (principal.role == http::Role::admin) return std::nullopt;
  return principal.owner;
}

void check_owner_name(protocol::Fields& fields, std::string_view name) {
  if (name != lower_case(name) || !protocol::consists_of_name_characters(name, "_-")) {
    fields.fail("owner", "can only contain a-z, 0-9, _ and -");
  }
}

std::optional<TokenId> token_of(const http::Principal& who) { return who.token_id; }

server::TokenRegistry::Ptr token_record(State& api, const http::Principal& who) {
  return who.token_id ? api.views.tokens.find(*who.token_id) : nullptr;
}

Result<> check_token(State& api, const http::Principal& who) {
  const auto token = token_of(who);
  if (!token) return {};
  return api.views.tokens.check(*token, api.now());
}

Result<> check_acts_for(const http::Principal& who, std::string_view node) {
  if (who.role == http::Role::node && who.subject != node) {
    return fail(Code::forbidden, "this token is for the node " + who.subject + " only");
  }
  return {};
}

void log_change(const http::Request& request, std::string_view what) {
  const http::Principal& who = request.principal;
  spdlog::info("{} by={} owner={} token_id={} peer={} request_id={}", what, to_string(who.role),
               who.owner, who.token_id ? who.token_id->to_string() : "none", request.peer,
               request.request_id);
}

}  // namespace vcp::rest
