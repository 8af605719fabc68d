// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "rest/change_log.hpp"
#include "rest/handlers.hpp"
#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "rest/responses.hpp"
#include "training/routes/terms.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using http::Role;
using protocol::consists_of_name_characters;
using protocol::Fields;
using server::Coordinator;
using server::StoredResponse;
using server::Token;

namespace {

using TokenPtr = server::TokenRegistry::Ptr;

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
                     .help = "Only in the token of a node.",
                     .empty = Empty::left_out,
                     .schema = "NodeId"});
  visit(token.fl, {.name = "fl",
                   .help = "Only in the token of an FL client.",
                   .empty = Empty::left_out,
                   .schema = "FlClient"});
  visit(
      token.max_nodes,
      {.name = "max_nodes", .help = "Only if the token has this limit.", .empty = Empty::left_out});
}

std::string render(const Token& token, std::string_view secret = {}) {
  return protocol::to_json(TokenResponse{.token = token, .secret = secret}, Empty::written);
}

/// Checks that an `fl_client` token has a valid client id and is for a job that its creator may
/// see. Assigns the token to the job's owner.
void check_fl_client(Fields& fields, State& api, const http::Principal& maker, Token& token) {
  const std::string pointer = fields.pointer("fl");
  if (!is_client_id(token.fl->client)) {
    fields.errors().add(json::pointer(pointer, "client_id"),
                        "must be 1 to 64 letters, digits, '_', '-' and '.'");
  }
  const auto job = api.services.fl_jobs.find(token.fl->job);
  if (!job || !can_see(maker, job->job->owner)) {
    return fields.errors().add(json::pointer(pointer, "job_id"), "there is no such FL job");
  }
  if (fields.has("owner") && token.owner != job->job->owner) {
    fields.fail("owner", "must be the job's owner, if it is given");
  }
  token.owner = job->job->owner;
}

Token read_token(Fields& fields, State& api, const http::Principal& maker) {
  Token token{.owner = "default", .created_at = api.now()};
  protocol::read_members(fields, token);
  const bool plain = std::ranges::none_of(token.owner, [](char c) { return c >= 'A' && c <= 'Z'; });
  if (!plain || !consists_of_name_characters(token.owner, "_-")) {
    fields.fail("owner", "can only contain a-z, 0-9, _ and -");
  }
  if (token.expires_at && *token.expires_at <= token.created_at) {
    fields.fail("expires_at", "is in the past");
  }
  if (token.fl && fields.errors().empty()) check_fl_client(fields, api, maker, token);
  return token;
}

bool may_make(Role maker, json::Value body) {
  if (maker == Role::admin) return true;
  const auto role = body.find("role");
  return role && role->as_plain_string() == to_string(Role::fl_client);
}

}  // namespace

std::vector<Schema> token_schemas() {
  return {{"TokenRequest", request_schema("", Token{})},
          {"Token", response_schema("", TokenResponse{.token = {}})},
          {"TokenList", list_schema("Token", "Oldest first.")}};
}

std::string make_secret(Random& random) {
  std::string bytes(32, '\0');
  random.fill(std::as_writable_bytes(std::span(bytes)));
  return "vcp_" + to_hex(bytes);
}

Async<Result<std::string>> make_admin_token(Coordinator& coordinator) {
  const std::string secret = make_secret(coordinator.random());
  Coordinator::Command<bool> record = [&secret](Coordinator::Transaction& transaction) {
    transaction.put_token({.id = transaction.next_token_id(),
                           .secret = sha256(secret),
                           .role = std::string(to_string(Role::admin)),
                           .owner = "default",
                           .name = "made at the first start",
                           .node = {},
                           .created_at = transaction.now,
                           .expires_at = {}});
    return Result<bool>(true);
  };
  VCP_CO_TRY(co_await coordinator.apply(std::move(record)));
  co_return secret;
}

Async<Handled> post_token(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  if (!may_make(request.principal.role, body)) {
    co_return fail(Code::forbidden, "submitters can only create fl_client tokens");
  }
  auto token = protocol::read_object(
      body, [&](Fields& fields) { return read_token(fields, api, request.principal); });
  const std::string secret = make_secret(api.coordinator().random());
  Result<Token>* const made = &token;
  Coordinator::Command<Coordinator::Render> record =
      [made, &secret, &jobs = api.services.fl_jobs](
          Coordinator::Transaction& transaction) -> Result<Coordinator::Render> {
    // Report the error only now, so that a repeated request still gets the stored response even
    // after the token has expired.
    if (!*made) return std::unexpected(made->error());
    Token& fresh = **made;
    if (fresh.fl) {
      if (!jobs.find(fresh.fl->job)) return not_found("FL job");  // deleted meanwhile
      VCP_TRY(transaction.views.may_store(fresh.owner, 0, 1));
    }
    fresh.secret = sha256(secret);
    fresh.id = transaction.next_token_id();
    transaction.put_token(fresh);
    // The stored response must not contain the secret.
    StoredResponse answer{.status = 201, .body = render(fresh), .subject = fresh.id.to_string()};
    return [answer = std::move(answer)] { return answer; };
  };
  Coordinator::StillExists still_exists = [](Coordinator::Transaction& transaction,
                                             const server::OriginalResponse& kept) {
    const auto id = TokenId::parse(kept.response.subject);
    return id && transaction.views.tokens.find(*id);
  };
  Coordinator::Creation creation{.token = token_of(request.principal),
                                 .idempotency_key = idempotency_key,
                                 .command = std::move(record),
                                 .still_exists = std::move(still_exists)};
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator().create(std::move(creation)));
  if (!created.replayed) {
    created.response.body = render(*token, secret);
    log_change(request, "token " + token->id.to_string() + " was created: " + token->role + " of " +
                            token->owner);
  }
  http::Response response = created_response(created, "/api/v1/tokens/");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
}

Async<Handled> list_tokens(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {kLimitName, kCursorName}));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));

  std::vector<TokenPtr> tokens = api.views().tokens.all();
  VCP_CO_TRY(co_await api.coordinator().durable_now());
  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  std::optional<std::string> last;
  std::optional<std::string> next;
  std::size_t count = 0;
  for (const TokenPtr& token : tokens) {
    if (asked.cursor && token->id.view() <= std::string_view(*asked.cursor)) continue;
    if (count == asked.limit) {
      next = last;
      break;
    }
    ++count;
    last = token->id.view();
    writer.raw(render(*token));
  }
  writer.end_array();
  co_return list_response(request, std::move(items), next);
}

Async<Handled> delete_token(State& api, http::Request& request) {
  const auto id = TokenId::parse(request.param("id"));
  Coordinator::Command<bool> erase = [id](Coordinator::Transaction& transaction) -> Result<bool> {
    const TokenPtr token = id ? transaction.views.tokens.find(*id) : nullptr;
    if (!token) return not_found("token");
    transaction.erase_token(*id);
    if (!token->node.empty()) transaction.scheduler.end_polls(NodeId{token->node});
    return true;
  };
  VCP_CO_TRY(co_await api.coordinator().apply(std::move(erase)));
  log_change(request, "token " + id->to_string() + " was revoked");
  co_return no_content();
}

http::Authenticator Api::authenticator() const {
  return [&coordinator = state_->services.coordinator](
             const std::optional<Digest>& secret) -> std::optional<http::Principal> {
    if (!secret) return std::nullopt;
    const auto token = coordinator.views().tokens.authenticate(*secret, coordinator.clock().now());
    if (!token) return std::nullopt;
    const auto role = http::parse_role(token->role);
    if (!role) return std::nullopt;
    return http::Principal{.role = *role,
                           .owner = token->owner,
                           .token_id = token->id,
                           .subject = token->fl ? token->fl->client : token->node,
                           .job = token->fl ? token->fl->job.to_string() : std::string()};
  };
}

}  // namespace vcp::rest
