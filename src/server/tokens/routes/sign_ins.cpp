// SPDX-License-Identifier: Apache-2.0
// Links that sign a browser in to the web page, once.

#include <chrono>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "tokens.hpp"
#include "tokens/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr std::string_view kSignInPrefix = "vcp_signin_";

struct SignInRequest {
  std::chrono::seconds valid_for = std::chrono::minutes(10);
};

template <class Visitor>
void describe(Visitor& visit, Is<SignInRequest> auto& r) {
  visit(r.valid_for, {.name = "valid_for_sec",
                      .help = "The time until the link expires; at most an hour.",
                      .least = 1,
                      .greatest = 3'600});
}

struct SignInResponse {
  std::string secret = {};
  std::string server = {};
  Time expires_at = {};
};

template <class Visitor>
void describe(Visitor& visit, const SignInResponse& r) {
  // Browsers do not send a fragment, so the secret reaches no log.
  const std::string path = "/#sign-in=" + r.secret;
  visit(r.server + path,
        {.name = "url", .help = "Its address is the setting `url` or else the server's guess."});
  visit(path, {.name = "path", .help = "The link without the server's address."});
  visit(r.secret, {.name = "secret", .help = "The server stores only its hash."});
  visit(r.expires_at, {.name = "expires_at"});
}

struct SignInSecret {
  std::string secret = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<SignInSecret> auto& r) {
  visit(r.secret, {.name = "secret", .help = "From the link's fragment.", .required = true});
}

Async<Handled> post_sign_in(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto asked, read_body<SignInRequest>(request.body));
  const http::Principal& who = request.principal;
  if (!who.token_id) {
    co_return fail(Code::conflict, "this server needs no token, so its page needs no sign-in link");
  }
  const std::string secret = make_secret(api.random, kSignInPrefix);
  const Time now = api.now();
  const server::CreateToken command{{.secret = sha256(secret),
                                     .role = std::string(server::kSignInRole),
                                     .owner = who.owner,
                                     .created_at = now,
                                     .expires_at = now + asked.valid_for,
                                     .parent = who.token_id}};
  VCP_CO_TRY_ASSIGN(const auto link, co_await api.coordinator.send(command));
  log_change(request, "a sign-in link was created");
  const SignInResponse shown{
      .secret = secret, .server = public_url(api.url()), .expires_at = *link.expires_at};
  co_return secret_response(protocol::to_json(shown, Empty::written));
}

Async<Handled> redeem_sign_in(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto given, read_body<SignInSecret>(request.body));
  if (!given.secret.starts_with(kSignInPrefix) ||
      given.secret.size() != kSignInPrefix.size() + 2 * kSecretBytes) {
    co_return fail_field("/secret", "is not the secret of a sign-in link; copy the whole link");
  }
  // Anyone can send this request, so a wrong secret must not take a place in the writer's queue.
  const Digest link = sha256(given.secret);
  VCP_CO_TRY(server::find_sign_in(api.views.tokens, link, api.now()));

  const std::string secret = make_secret(api.random);
  const server::SignIn command{.link = link, .secret = sha256(secret)};
  VCP_CO_TRY_ASSIGN(const auto session, co_await api.coordinator.send(command));
  log_change(request, "token " + session.id.to_string() +
                          " was created by signing in: " + session.role + " of " + session.owner);
  co_return secret_response(render_token(session, secret));
}

Async<Handled> sign_out(State& api, http::Request& request) {
  const auto token = token_record(api, request.principal);
  if (token && token->is_session) {
    const server::RevokeToken command{token->id};
    VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
    log_change(request, "token " + token->id.to_string() + " was revoked by signing out");
  }
  co_return no_content();
}

}  // namespace

void add_sign_in_endpoints(Endpoints& endpoints) {
  constexpr std::uint64_t kMaxPublicBodyBytes = 1'024;
  endpoints.use_tag(Tag::tokens);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sign-ins",
                 .roles = kReaders,
                 .summary = "Create a link that signs in to the web page, once",
                 .body = Body::json("SignInRequest"),
                 .success = {.schema = "SignIn"},
                 .errors = {409},
                 .handler = post_sign_in});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/sign-ins/redeem",
       .roles = kPublic,
       .summary = "Exchange the secret of a sign-in link for a token",
       .detail =
           "The token has the role and owner of the one that created the link, is revoked with it, "
           "and lasts at most 12 hours. 404 if the link has been used or has expired.",
       .body = Body::json("SignInSecret", kMaxPublicBodyBytes),
       .success = {.schema = "Token"},
       .errors = {404},
       .handler = redeem_sign_in});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sign-out",
                 .roles = kReaders,
                 .summary = "Revoke your token if it came from a sign-in link",
                 .detail = "Any other token stays valid.",
                 .body = Body::ignored(),
                 .success = {.status = 204},
                 .handler = sign_out});

  endpoints.define("SignInRequest", request_schema("", SignInRequest{}));
  endpoints.define("SignIn", response_schema("", SignInResponse{}));
  endpoints.define("SignInSecret", request_schema("", SignInSecret{}));
}

}  // namespace vcp::rest
