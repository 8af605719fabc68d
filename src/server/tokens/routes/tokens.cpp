// SPDX-License-Identifier: Apache-2.0
#include "tokens.hpp"

#include <algorithm>

#include "rest/authorization.hpp"
#include "rest/choices.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "tokens/commands.hpp"
#include "training/routes/terms.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::rest {

using protocol::Fields;
using server::StoredResponse;
using server::Token;

namespace {

using TokenPtr = server::TokenRegistry::Ptr;

constexpr Parameter kTokenId{"id", param::Id<TokenId>{}, "The token's id."};
constexpr Parameter kListedRoles{"role", param::Choices<Role>{},
                                 "Only tokens with one of these roles, separated by commas."};

/// A token as it appears in responses.
struct TokenResponse {
  const Token& token;
  std::string_view secret = {};
};

template <class Visitor>
void describe(Visitor& visit, const TokenResponse& r) {
  const Token& token = r.token;
  visit(r.secret, {.name = "token",
                   .help = "The secret. It appears only in the first response to the request that "
                           "created the token; the server stores only its hash.",
                   .empty = Empty::left_out});
  visit(token.id, {.name = "token_id"});
  visit(token.role, {.name = "role", .names = names_of(Role{})});
  visit(token.owner, {.name = "owner", .schema = "Owner"});
  visit(token.name, {.name = "name"});
  visit(token.created_at, {.name = "created_at"});
  visit(token.expires_at, {.name = "expires_at"});
  visit(token.node, {.name = "node_id",
                     .help = "Present only for node tokens.",
                     .empty = Empty::left_out,
                     .schema = "NodeId"});
  visit(token.fl, {.name = "fl",
                   .help = "Present only for FL client tokens.",
                   .empty = Empty::left_out,
                   .schema = "FlClient"});
  visit(token.max_nodes, {.name = "max_nodes",
                          .help = "Present only if the token has this limit.",
                          .empty = Empty::left_out});
  visit(token.ephemeral, {.name = "ephemeral",
                          .help = "Present only if the token admits ephemeral nodes.",
                          .empty = Empty::left_out});
  visit(token.parent,
        {.name = "parent_id",
         .help = "The token that created this one, if revoking it revokes this one too.",
         .empty = Empty::left_out});
}

/// Renders the response that is stored, which must not contain the secret.
StoredResponse render_new_token(const Token& token) {
  return {.status = 201, .body = render_token(token), .subject = token.id.to_string()};
}

/// Checks that an `fl_client` token has a valid client id and is for a job that its creator may
/// see. Assigns the token to the job's owner.
void check_fl_client(Fields& fields, State& api, const http::Principal& maker, Token& token) {
  const std::string pointer = fields.pointer("fl");
  if (!is_client_id(token.fl->client)) {
    fields.errors().add(json::pointer(pointer, "client_id"),
                        "must be 1 to 64 letters, digits, '_', '-' and '.'");
  }
  const auto job = api.views.fl_jobs.find(token.fl->job);
  if (!job || !can_see(maker, job->job->owner)) {
    return fields.errors().add(json::pointer(pointer, "job_id"), "there is no such FL job");
  }
  if (fields.has("owner") && token.owner != job->job->owner) {
    fields.fail("owner", "must be the job's owner, if it is given");
  }
  token.owner = job->job->owner;
}

/// Returns the parent of an `fl_client` token. A job must outlast a session of the web page and a
/// change of its owner's main token, so neither becomes one. Any other child token does, or its
/// holder could keep access after it is revoked.
std::optional<TokenId> fl_client_parent(State& api, const http::Principal& maker) {
  TokenPtr token = token_record(api, maker);
  while (token && token->parent) {
    if (!token->is_session) return token->id;
    token = api.views.tokens.find(*token->parent);
  }
  return std::nullopt;
}

/// Sets the parent of a submitter's new token, and checks that the token does not outlive it.
void set_parent(Fields& fields, State& api, const http::Principal& maker, Token& token) {
  token.parent = token.fl ? fl_client_parent(api, maker) : maker.token_id;
  const TokenPtr parent = token.parent ? api.views.tokens.find(*token.parent) : nullptr;
  if (parent && parent->expires_at && token.expires_at > parent->expires_at) {
    fields.fail("expires_at", "must not be later than your own token expires, at " +
                                  to_rfc3339(*parent->expires_at));
  }
}

Token read_token(Fields& fields, State& api, const http::Principal& maker) {
  const bool is_admin = maker.role == Role::admin;
  Token token{.owner = is_admin ? "default" : maker.owner, .created_at = api.now()};
  protocol::read_members(fields, token);
  check_owner_name(fields, token.owner);
  if (!is_admin) set_parent(fields, api, maker, token);
  if (token.expires_at && *token.expires_at <= token.created_at) {
    fields.fail("expires_at", "is in the past");
  }
  if (token.fl && fields.errors().empty()) check_fl_client(fields, api, maker, token);
  return token;
}

Role role_of(const Token& token) { return http::parse_role(token.role).value_or(Role::none); }

Result<> check_may_create(const http::Principal& maker, const Token& token) {
  if (maker.role == Role::admin) return {};
  constexpr Roles kAllowed{Role::submitter, Role::reader, Role::fl_client};
  if (!kAllowed.contains(role_of(token))) {
    return fail(Code::forbidden,
                "submitters can only create submitter, reader and fl_client tokens");
  }
  if (token.owner == maker.owner) return {};
  return fail(Code::forbidden, "you can only create tokens for your own owner, " + maker.owner);
}

/// Returns the tokens that a submitter may list and revoke, oldest first. Their number is bounded.
std::vector<TokenPtr> managed_tokens(State& api, const http::Principal& who) {
  if (!who.token_id) return {};
  std::vector<TokenPtr> tokens = api.views.tokens.descendants(*who.token_id);
  std::erase_if(tokens, [](const TokenPtr& token) { return token->role == server::kSignInRole; });
  std::ranges::sort(tokens, {}, &Token::id);
  return tokens;
}

Async<Handled> post_token(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  const std::string secret = make_secret(api.random);
  auto command = protocol::read_object(body, [&](Fields& fields) {
    server::CreateToken create{read_token(fields, api, request.principal)};
    create.token.secret = sha256(secret);
    return create;
  });
  if (command) {
    VCP_CO_TRY(check_may_create(request.principal, command->token));
  }
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(command, render_new_token,
                                                    token_of(request.principal), idempotency_key));
  if (!created.replayed) {
    const Token& token = command->token;
    created.response.body.insert(1, "\"token\":" + json::quote(secret) + ",");
    log_change(request, "token " + created.response.subject + " was created: " + token.role +
                            " of " + token.owner);
  }
  http::Response response = created_response(created, "/api/v1/tokens/");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
}

Async<Handled> list_tokens(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto roles, query.get(kListedRoles));
  const std::string after = asked.cursor.value_or("");
  const auto admits = [&](const Token& token) {
    return token.id.view() > after && token.role != server::kSignInRole &&
           (!roles || roles->contains(role_of(token)));
  };
  TokenId first;
  std::copy_n(after.begin(), std::min(after.size(), first.bytes.size()), first.bytes.begin());
  const std::vector<TokenPtr> tokens = request.principal.role == Role::admin
                                           ? api.views.tokens.list(first, asked.limit + 1, admits)
                                           : managed_tokens(api, request.principal);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  Pager pager(asked.limit);
  for (const TokenPtr& token : tokens) {
    if (!admits(*token)) continue;
    if (pager.end_if_full()) break;
    pager.add(render_token(*token), token->id.view());
  }
  co_return pager.response(request);
}

Async<Handled> delete_token(State& api, http::Request& request) {
  const auto id = kTokenId.in_path(request);
  if (!id) co_return not_found("token");
  const http::Principal& who = request.principal;
  if (who.role != Role::admin && who.token_id == *id) {
    co_return fail(Code::forbidden,
                   "a submitter's token cannot revoke itself. Use the token that created it, or "
                   "ask an administrator");
  }
  if (who.role != Role::admin &&
      std::ranges::count(managed_tokens(api, who), *id, &Token::id) == 0) {
    co_return not_found("token among those that your token created");
  }
  const server::RevokeToken command{*id};
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(who)));
  log_change(request, "token " + id->to_string() + " was revoked");
  co_return no_content();
}

}  // namespace

std::string render_token(const Token& token, std::string_view secret) {
  return protocol::to_json(TokenResponse{.token = token, .secret = secret}, Empty::written);
}

Async<Result<std::string>> make_admin_token(const server::Core& core) {
  const std::string secret = make_secret(core.random);
  server::CreateToken command{{.secret = sha256(secret),
                               .role = std::string(to_string(Role::admin)),
                               .owner = "default",
                               .name = "made at the first start",
                               .created_at = core.clock.now()}};
  VCP_CO_TRY(co_await core.coordinator.send(std::move(command)));
  co_return secret;
}

void add_token_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tokens);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/tokens",
       .roles = kSubmitters,
       .summary = "Create a token; only this response has its secret",
       .detail = "Administrators can create any token. Submitters can create `fl_client` tokens "
                 "for their own jobs, and `submitter` and `reader` tokens of their own owner, "
                 "which expire no later than their own token and are revoked with it.",
       .body = Body::json("TokenRequest"),
       .success = {.status = 201, .schema = "Token"},
       .handler = post_token});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tokens",
                 .roles = kSubmitters,
                 .summary = "List tokens, without their secrets",
                 .detail = "A submitter sees only the tokens that descend from its own.",
                 .parameters = {kLimit, kCursor, kListedRoles},
                 .success = {.schema = "TokenList", .paged = true},
                 .handler = list_tokens});
  endpoints.add({.method = Method::del,
                 .path = "/api/v1/tokens/{id}",
                 .roles = kSubmitters,
                 .summary = "Revoke a token immediately, even for requests in progress",
                 .detail = "Also revokes the tokens that descend from it, and their links. A "
                           "submitter can revoke only the tokens that descend from its own.",
                 .parameters = {kTokenId},
                 .success = {.status = 204},
                 .handler = delete_token});

  endpoints.define("TokenRequest", request_schema("", Token{}));
  endpoints.define("FlClient", request_schema("", server::FlClient{}));
  endpoints.define("Token", response_schema("", TokenResponse{.token = {}}));
  endpoints.define("TokenList", list_schema("Token", "Oldest first."));
}

}  // namespace vcp::rest
