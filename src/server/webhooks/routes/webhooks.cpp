// SPDX-License-Identifier: Apache-2.0
#include "webhooks.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "rest/authorization.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "webhooks/commands.hpp"
#include "webhooks/outbox.hpp"

namespace vcp::rest {

namespace {

constexpr std::size_t kWebhookSecretBytes = 32;
constexpr auto kWebhookStatuses = std::to_array<std::string_view>({"enabled", "disabled"});

/// A webhook as its owner sees it.
struct WebhookView {
  const server::Webhook& webhook;
  std::string why_disabled = {};
  std::uint64_t pending = 0;
  std::string secret = {};
};

template <class Visitor>
void describe(Visitor& visit, const WebhookView& r) {
  const server::Webhook& webhook = r.webhook;
  visit(webhook.id, {.name = "webhook_id"});
  visit(r.secret, {.name = "secret",
                   .help = "Verifies the signatures. Only the request that created the webhook "
                           "gets it.",
                   .empty = Empty::left_out});
  visit(webhook.owner, {.name = "owner", .schema = "Owner"});
  describe(visit, webhook.spec);
  visit(kWebhookStatuses[r.why_disabled.empty() ? 0 : 1],
        {.name = "status", .names = kWebhookStatuses});
  visit(r.why_disabled, {.name = "reason", .help = "Why it is disabled.", .empty = Empty::null});
  visit(webhook.token,
        {.name = "token_id", .help = "The webhook works only while this token is valid."});
  visit(webhook.created_at, {.name = "created_at"});
  visit(r.pending, {.name = "pending", .help = "How many deliveries are in its queue."});
  visit(webhook.delivered, {.name = "delivered", .help = "How often a delivery has succeeded."});
  visit(webhook.failed, {.name = "failed", .help = "How often a delivery was given up."});
  visit(webhook.dropped,
        {.name = "dropped", .help = "How many events were lost because the queue was full."});
  visit(webhook.last_dropped_at, {.name = "last_dropped_at"});
  visit(webhook.last_attempt, {.name = "last_attempt", .schema = "DeliveryAttempt"});
}

std::string render_webhook(WebhookState& api, const server::Webhook& webhook) {
  const server::WebhookOutbox& outbox = api.webhooks;
  const WebhookView view{
      .webhook = webhook,
      .why_disabled = outbox.why_disabled(webhook, api.now()),
      .pending = outbox.registry().count(webhook.id, server::DeliveryStatus::pending)};
  return protocol::to_json(view, Empty::written);
}

/// Includes the secret, which the store has anyway, so that a repeated request gets it too.
server::StoredResponse render_new_webhook(const server::WebhookPtr& webhook) {
  const WebhookView view{.webhook = *webhook, .secret = "whsec_" + to_base64(webhook->secret)};
  return {.status = 201,
          .body = protocol::to_json(view, Empty::written),
          .subject = webhook->id.to_string()};
}

/// Checks the event types, or fills in the default. It is stored as a list, so that a later release
/// does not send a receiver types that it has never seen.
void settle_webhook_events(protocol::Fields& fields, server::WebhookSpec& spec) {
  if (spec.events.empty()) {
    if (fields.has("events")) fields.fail("events", "must not be empty");
    for (const std::string_view type : server::kWebhookEvents) {
      if (spec.tags.empty() || type.starts_with("task.")) spec.events.emplace_back(type);
    }
  }
  for (std::size_t i = 0; i < spec.events.size(); ++i) {
    if (std::ranges::count(server::kWebhookEvents, spec.events[i]) > 0) continue;
    fields.errors().add(json::pointer(fields.pointer("events"), i),
                        fmt::format("must be one of {}", fmt::join(server::kWebhookEvents, ", ")));
  }
}

server::CreateWebhook read_webhook(protocol::Fields& fields, const server::WebhookSender& sender,
                                   const http::Principal& who, Random& random) {
  server::Webhook webhook{
      .owner = who.owner, .secret = std::string(kWebhookSecretBytes, '\0'), .token = token_of(who)};
  random.fill(std::as_writable_bytes(std::span(webhook.secret)));
  protocol::read_members(fields, webhook.spec);
  if (fields.errors().empty()) {
    const Result<> allowed = sender.check(webhook.spec.url);
    if (!allowed) fields.fail("url", allowed.error().message);
    settle_webhook_events(fields, webhook.spec);
  }
  return {std::move(webhook)};
}

Async<Handled> post_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_CO_TRY_ASSIGN(const auto* sender, api.webhooks.sender());
  auto command = protocol::read_object(body, [&](protocol::Fields& fields) {
    return read_webhook(fields, *sender, request.principal, api.random);
  });
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(command, render_new_webhook,
                                                    token_of(request.principal), idempotency_key));
  if (!created.replayed)
    log_change(request, "webhook " + created.response.subject + " was created");
  http::Response response = created_response(std::move(created), "/api/v1/webhooks/");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
}

Async<Handled> list_webhooks(WebhookState& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto after, asked.id<server::WebhookId>());
  const auto webhooks = api.webhooks.registry().list(
      visible_owner(request.principal), after.value_or(server::WebhookId{}), asked.limit + 1);
  Pager pager(asked.limit);
  for (const auto& webhook : webhooks) {
    if (pager.end_if_full()) break;
    pager.add(render_webhook(api, *webhook), webhook->id.to_string());
  }
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return pager.response(request);
}

Async<Handled> get_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  std::string body = render_webhook(api, *webhook);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return json_response(std::move(body));
}

Async<Handled> delete_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const server::DeleteWebhook command{webhook->id};
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
  log_change(request, "webhook " + webhook->id.to_string() + " was deleted");
  co_return no_content();
}

Async<Handled> enable_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const server::EnableWebhook command{.id = webhook->id, .token = token_of(request.principal)};
  VCP_CO_TRY_ASSIGN(const auto enabled, co_await api.coordinator.send(command, command.token));
  log_change(request, "webhook " + webhook->id.to_string() + " was enabled");
  co_return json_response(render_webhook(api, *enabled));
}

}  // namespace

Result<server::WebhookPtr> find_webhook(WebhookState& api, const http::Request& request) {
  const auto id = kWebhookId.in_path(request);
  server::WebhookPtr webhook = id ? api.webhooks.registry().find(*id) : nullptr;
  if (!webhook || !can_see(request.principal, webhook->owner)) return not_found("webhook");
  return webhook;
}

// Readers have no access, because many receivers have a credential in their URL.
void add_webhook_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::webhooks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks",
                 .roles = kSubmitters,
                 .summary = "Create a webhook; only this response and its replays have the secret",
                 .detail = "The URL is called when a task, a set or a learning job of the token's "
                           "owner ends. The status is 403 while the setting `webhook_hosts` is "
                           "empty, and 409 if the owner has too many webhooks.",
                 .body = Body::json("WebhookRequest"),
                 .success = {.status = 201, .schema = "Webhook"},
                 .handler = post_webhook});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/webhooks",
                 .roles = kSubmitters,
                 .summary = "List webhooks",
                 .parameters = {kLimit, kCursor},
                 .success = {.schema = "WebhookList", .paged = true},
                 .handler = list_webhooks});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/webhooks/{id}",
                 .roles = kSubmitters,
                 .summary = "Get a webhook",
                 .parameters = {kWebhookId},
                 .success = {.schema = "Webhook"},
                 .handler = get_webhook});
  endpoints.add({.method = Method::del,
                 .path = "/api/v1/webhooks/{id}",
                 .roles = kSubmitters,
                 .summary = "Delete a webhook with its deliveries",
                 .parameters = {kWebhookId},
                 .success = {.status = 204},
                 .handler = delete_webhook});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/enable",
                 .roles = kSubmitters,
                 .summary = "Enable a webhook for as long as this request's token is valid",
                 .detail = "To replace a token without missing events, call this with the new one "
                           "before the old one ends.",
                 .parameters = {kWebhookId},
                 .body = Body::ignored(),
                 .success = {.schema = "Webhook"},
                 .handler = enable_webhook});

  endpoints.define("WebhookRequest", request_schema("", server::WebhookSpec{}));
  endpoints.define("Webhook", response_schema("", WebhookView{.webhook = {}}));
  endpoints.define("WebhookList", list_schema("Webhook", "Oldest first."));
}

}  // namespace vcp::rest
