// SPDX-License-Identifier: Apache-2.0
#include <chrono>

#include "installer.hpp"
#include "invitations/commands.hpp"
#include "join_line.hpp"
#include "nodes/local_id.hpp"
#include "nodes/routes/nodes.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "system/routes/page.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::rest {

using server::Invitation;
using server::InvitationId;

namespace {

/// The random part of a new owner's name. Two invitations never get the same by chance.
constexpr std::size_t kNewOwnerBytes = 6;

constexpr Parameter kInvitationId{"id", param::Id<InvitationId>{}, "The invitation's id."};

/// The members of a request that are not stored as they are.
struct InvitationOptions {
  /// A duration rather than a time, so that the client's clock does not matter.
  std::chrono::seconds valid_for = std::chrono::days(1);
  std::string url = {};
  bool service = false;
};

template <class Visitor>
void describe(Visitor& visit, Is<InvitationOptions> auto& r) {
  visit(r.valid_for, {.name = "valid_for_sec",
                      .help = "The time until the invitation expires; at most a year.",
                      .least = 1,
                      .greatest = 366 * 24 * 60 * 60});
  visit(r.url, {.name = "url",
                .help = "The address in `command` and `link`; separate several with commas. The "
                        "default is the setting `url` or else the server's guess.",
                .greatest = 1'000});
  visit(r.service, {.name = "service", .help = "Whether `command` installs a systemd service."});
}

/// An invitation as administrators see it.
struct InvitationResponse {
  const Invitation& invitation;
  Time now = {};
  std::string_view secret = {};
  std::string_view command = {};
  std::string_view link = {};
};

template <class Visitor>
void describe(Visitor& visit, const InvitationResponse& r) {
  const Invitation& invitation = r.invitation;
  visit(r.secret, {.name = "secret",
                   .help = "It appears only in the first response to the request that created the "
                           "invitation; the server stores only its hash.",
                   .empty = Empty::left_out});
  visit(r.command, {.name = "command",
                    .help = "The shell command that makes a Linux machine a node. It contains the "
                            "secret, and appears only with it.",
                    .empty = Empty::left_out});
  visit(r.link,
        {.name = "link",
         .help = "Makes a browser tab a node. It has the secret in its fragment, and appears only "
                 "with it. Absent if the server was built without the sandbox for browsers.",
         .empty = Empty::left_out});
  visit(invitation.id, {.name = "invitation_id"});
  visit(invitation.status(r.now), {.name = "status", .schema = "InvitationStatus"});
  visit(invitation.owner, {.name = "owner", .schema = "Owner"});
  visit(invitation.name, {.name = "name"});
  visit(invitation.inviter, {.name = "inviter"});
  visit(invitation.max_nodes, {.name = "max_nodes"});
  visit(invitation.joined, {.name = "joined", .help = "How many nodes have joined with it."});
  visit(invitation.created_at, {.name = "created_at"});
  visit(invitation.expires_at, {.name = "expires_at"});
}

std::string render_invitation(const Invitation& invitation, Time now) {
  return protocol::to_json(InvitationResponse{.invitation = invitation, .now = now},
                           Empty::written);
}

/// Returns the addresses that were given, or else the server's guess.
Result<std::vector<client::Url>> invitation_urls(const State& api, std::string text) {
  if (text.empty()) text = public_url(api.url());
  auto urls = client::parse_urls(text);
  if (!urls) return fail_field("/url", urls.error().message);
  return urls;
}

/// Returns all that another machine needs in order to join.
Result<JoinInstructions> join_instructions(const State& api, const Installer& installer,
                                           const InvitationOptions& options,
                                           const std::string& secret) {
  VCP_TRY_ASSIGN(const auto urls, invitation_urls(api, options.url));
  JoinInstructions made{.invitation = {.secret = secret}, .as_service = options.service};
  for (const client::Url& url : urls) made.urls.push_back(url.origin() + url.path);
  if (!installer.programs.empty()) made.script = sha256(installer.script);
  const auto authority = api.authority();
  if (authority && urls.front().tls) made.invitation.authority = authority->fingerprint;
  return made;
}

std::string render_with_secret(const Invitation& invitation, const JoinInstructions& instructions) {
  const std::string& secret = instructions.invitation.secret;
  const std::string command = join_line(instructions);
  const std::string link =
      accepts_tabs() ? instructions.urls.front() + std::string(kJoinPagePath) + "#" + secret : "";
  const InvitationResponse response{.invitation = invitation,
                                    .now = invitation.created_at,
                                    .secret = secret,
                                    .command = command,
                                    .link = link};
  return protocol::to_json(response, Empty::written);
}

/// Renders the response that is stored, which must not contain the secret.
server::StoredResponse render_new_invitation(const Invitation& invitation) {
  return {.status = 201,
          .body = render_invitation(invitation, invitation.created_at),
          .subject = invitation.id.to_string()};
}

std::string random_hex(Random& random, std::size_t count) {
  std::string bytes(count, '\0');
  random.fill(std::as_writable_bytes(std::span(bytes)));
  return to_hex(bytes);
}

server::CreateInvitation read_invitation(protocol::Fields& fields, State& api,
                                         std::string_view secret, InvitationOptions& options) {
  Invitation invitation{.secret = sha256(secret),
                        .owner = "guest-" + random_hex(api.random, kNewOwnerBytes),
                        .created_at = api.now()};
  protocol::read_members(fields, invitation, options);
  check_owner_name(fields, invitation.owner);
  invitation.expires_at = invitation.created_at + options.valid_for;
  return {std::move(invitation)};
}

/// Reads the member `secret`, and returns its hash.
Digest read_invitation_secret(protocol::Fields& fields) {
  protocol::InvitationSecret given;
  protocol::read_members(fields, given);
  const std::string_view problem = protocol::problem_of_invitation(given.secret);
  if (fields.errors().empty() && !problem.empty()) fields.fail("secret", std::string(problem));
  return sha256(given.secret);
}

Async<Handled> post_invitation(InstallerState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  const std::string secret =
      std::string(protocol::kInvitationPrefix) + random_hex(api.random, protocol::kInvitationBytes);
  InvitationOptions options;
  auto command = protocol::read_object(body, [&](protocol::Fields& fields) {
    return read_invitation(fields, api, secret, options);
  });
  VCP_CO_TRY_ASSIGN(const auto installer, co_await known_installer(api, request));
  VCP_CO_TRY_ASSIGN(const auto instructions, join_instructions(api, *installer, options, secret));
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(command, render_new_invitation,
                                                    token_of(request.principal), idempotency_key));
  if (!created.replayed) {
    Invitation& invitation = command->invitation;
    invitation.id = *InvitationId::parse(created.response.subject);
    created.response.body = render_with_secret(invitation, instructions);
    log_change(request, "invitation " + created.response.subject + " was created: " +
                            std::to_string(invitation.max_nodes) + " of " + invitation.owner);
  }
  http::Response response = created_response(created, "/api/v1/invitations/");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
}

Async<Handled> list_invitations(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto after, asked.id<InvitationId>());
  const auto found = api.views.invitations.list(after.value_or(InvitationId{}), asked.limit + 1);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  Pager pager(asked.limit);
  for (const auto& invitation : found) {
    if (pager.end_if_full()) break;
    pager.add(render_invitation(*invitation, api.now()), invitation->id.to_string());
  }
  co_return pager.response(request);
}

Async<Handled> delete_invitation(State& api, http::Request& request) {
  const auto id = kInvitationId.in_path(request);
  if (!id) co_return not_found("invitation");
  const server::RevokeInvitation command{*id};
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
  log_change(request, "invitation " + id->to_string() + " was revoked");
  co_return no_content();
}

Async<Handled> inspect_invitation(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const Digest secret, read_body(request.body, read_invitation_secret));
  const auto invitation = api.views.invitations.find(secret);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  if (!invitation) co_return server::unknown_invitation();
  const protocol::InvitationTerms terms{.status = invitation->status(api.now()),
                                        .inviter = invitation->inviter,
                                        .owner = invitation->owner,
                                        .nodes_left = invitation->max_nodes - invitation->joined,
                                        .expires_at = invitation->expires_at,
                                        .now = api.now()};
  co_return json_response(protocol::to_json(terms, Empty::written));
}

Async<Handled> redeem_invitation(State& api, http::Request& request) {
  Digest secret;
  auto command = read_body(request.body, [&secret](protocol::Fields& fields) {
    secret = read_invitation_secret(fields);
    return server::RedeemInvitation{.id = {}, .registration = read_registration(fields, {})};
  });
  VCP_CO_TRY(command);
  // Only the holder of a secret gets as far as the command queue.
  const auto invitation = api.views.invitations.find(secret);
  if (!invitation) co_return server::unknown_invitation();
  command->id = invitation->id;
  const std::string name = command->registration.node.id.value;
  // The name is reserved even without local slots, because the operator may add them later.
  if (name == server::kLocalNodeId) {
    co_return fail_field("/node_id",
                         "the name " + name + " is reserved for the coordinator; choose another");
  }
  // Only the name identifies the request, so a machine can repeat it with other settings.
  const std::string id = invitation->id.to_string();
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request, sha256(name), id));

  const std::string token = make_secret(api.random);
  command->registration.secret = sha256(token);
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator.create(command, render_new_node,
                                                                  std::nullopt, idempotency_key));
  log_change(request, "node " + name + " of " + invitation->owner + " joined by invitation " + id);
  co_return registration_response(std::move(created), token);
}

}  // namespace

void add_invitation_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::nodes);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/invitations",
                 .roles = kAdmin,
                 .summary = "Invite machines to join; only this response has the secret",
                 .body = Body::json("InvitationRequest"),
                 .success = {.status = 201, .schema = "Invitation"},
                 .handler = post_invitation});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/invitations",
                 .roles = kAdmin,
                 .summary = "List invitations, without their secrets",
                 .parameters = {kLimit, kCursor},
                 .success = {.schema = "InvitationList", .paged = true},
                 .handler = list_invitations});
  endpoints.add({.method = Method::del,
                 .path = "/api/v1/invitations/{id}",
                 .roles = kAdmin,
                 .summary = "Revoke an invitation; the nodes that have joined stay",
                 .parameters = {kInvitationId},
                 .success = {.status = 204},
                 .handler = delete_invitation});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/invitations/inspect",
                 .roles = kPublic,
                 .summary = "Read an invitation by its secret, without using it",
                 .body = Body::json("InvitationSecret"),
                 .success = {.schema = "InvitationTerms"},
                 .errors = {404},
                 .handler = inspect_invitation});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/invitations/redeem",
       .roles = kPublic,
       .summary = "Register a new node with an invitation",
       .detail = "Returns the node with `node_token`, its own token. An invitation that has "
                 "expired or is used up gives 403, and a name that is taken 409; neither counts as "
                 "a use. Send a random `Idempotency-Key`: if the response is lost, a request with "
                 "the same key and `node_id` returns a new token and does not count again.",
       .body = Body::json("Redemption"),
       .success = {.status = 201, .schema = "Node"},
       .errors = {403, 404},
       .handler = redeem_invitation});

  endpoints.define("InvitationRequest", request_schema("", Invitation{}, InvitationOptions{}));
  endpoints.define("Invitation", response_schema("", InvitationResponse{.invitation = {}}));
  endpoints.define("InvitationList", list_schema("Invitation", "Oldest first."));
  endpoints.define("InvitationStatus", Schema::choice(names_of(protocol::InvitationStatus{})));
  endpoints.define("InvitationSecret", request_schema("", protocol::InvitationSecret{}));
  endpoints.define("InvitationTerms", response_schema("", protocol::InvitationTerms{}));
  endpoints.define("Redemption", request_schema("", protocol::InvitationSecret{},
                                                protocol::Registration{.slots = 0, .threads = 0}));
}

}  // namespace vcp::rest
