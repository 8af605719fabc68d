// SPDX-License-Identifier: Apache-2.0
#include "membership.hpp"

#include "link/wire.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/blocking.hpp"

namespace vcp::node {

using client::Verb;

Result<std::unique_ptr<Membership>> Membership::open(const Settings& settings) {
  std::unique_ptr<Membership> membership(new Membership);
  VCP_TRY_ASSIGN(auto urls, client::parse_urls(settings.coordinator));
  VCP_TRY_ASSIGN(membership->http_,
                 client::Http::open(membership->io_, std::move(urls), settings.ca_file,
                                    Digest::parse(settings.ca_fingerprint)));
  return membership;
}

Result<protocol::InvitationTerms> Membership::inspect(const std::string& secret) {
  const std::string body = wire::invitation_body(secret);
  VCP_TRY_ASSIGN(const std::string response,
                 call({.verb = Verb::post, .target = "/invitations/inspect", .body = body}, ""));
  return wire::parse_invitation_terms(response);
}

Result<std::string> Membership::redeem(const std::string& secret, const Registration& registration,
                                       std::string_view key) {
  const std::string body = wire::redemption_body(secret, registration);
  const client::Request request{
      .verb = Verb::post, .target = "/invitations/redeem", .body = body, .idempotency_key = key};
  VCP_TRY_ASSIGN(const std::string response, call(request, ""));
  const auto registered = wire::parse_registered(response);
  if (registered && !registered->token.empty()) return registered->token;
  return fail(Code::unavailable, "the coordinator returned no node_token");
}

Result<bool> Membership::accepts(const std::string& token) {
  const auto response = call({.target = "/whoami"}, token);
  if (!response && response.error().code == Code::unauthenticated) return false;
  VCP_TRY(response);
  return true;
}

Result<protocol::Departure> Membership::leave(const std::string& node_id,
                                              const std::string& token) {
  const std::string target = "/nodes/" + client::percent_encode(node_id) + "/leave";
  const auto response = call({.verb = Verb::post, .target = target}, token);
  // An earlier attempt whose response was lost has revoked the token.
  if (!response && response.error().code == Code::unauthenticated) return protocol::Departure{};
  VCP_TRY(response);
  return wire::parse_departure(*response);
}

Result<std::string> Membership::call(client::Request request, const std::string& token) {
  if (!request.body.empty()) request.content_type = "application/json";
  client::Api api(io_, *http_, token, random_, {.attempts = 5, .all_repeatable = true});
  VCP_TRY_ASSIGN(client::Response response, client::wait_for(io_, api.call(std::move(request))));
  return std::move(response.body);
}

}  // namespace vcp::node
