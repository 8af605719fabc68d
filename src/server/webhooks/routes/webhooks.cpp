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
#include "rest/request_body.hpp"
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
constexpr std::string_view kPreviousSecretHelp =
    "Until then, calls are also signed with the previous secret.";

/// A webhook as its owner sees it.
struct WebhookView {
  const server::Webhook& webhook;
  std::string why_disabled = {};
  std::uint64_t pending = 0;
  std::string secret = {};
  Time now = {};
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
  visit(
      webhook.tags_select_sets,
      {.name = "tags_select_sets",
       .help = "Whether a set's event is sent only if one of its tasks has the `tags`. True for a "
               "webhook that was created with `tags` and without `events`."});
  visit(kWebhookStatuses[r.why_disabled.empty() ? 0 : 1],
        {.name = "status", .names = kWebhookStatuses});
  visit(r.why_disabled, {.name = "reason", .help = "Why it is disabled.", .empty = Empty::null});
  visit(webhook.token,
        {.name = "token_id", .help = "The webhook works only while this token is valid."});
  visit(webhook.created_at, {.name = "created_at"});
  visit(webhook.is_paused(r.now) ? webhook.paused_until : std::nullopt,
        {.name = "paused_until", .help = "The receiver has asked not to be called before then."});
  visit(webhook.has_two_secrets(r.now) ? webhook.previous_secret_expires_at : std::nullopt,
        {.name = "previous_secret_expires_at", .help = kPreviousSecretHelp});
  visit(r.pending, {.name = "pending", .help = "How many deliveries are in its queue."});
  visit(webhook.delivered, {.name = "delivered", .help = "How often a delivery has succeeded."});
  visit(webhook.failed, {.name = "failed", .help = "How often a delivery was given up."});
  visit(webhook.dropped,
        {.name = "dropped",
         .help = "How many events were lost for good, such as those that found the queue full."});
  visit(webhook.last_dropped_at, {.name = "last_dropped_at"});
  visit(webhook.last_attempt, {.name = "last_attempt", .schema = "DeliveryAttempt"});
}

struct WebhookUrlRequest {
  std::string url = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<WebhookUrlRequest> auto& r) {
  visit(r.url, server::kWebhookUrl);
}

struct WebhookRotation {
  std::uint32_t overlap_sec = 86'400;
};

template <class Visitor>
void describe(Visitor& visit, Is<WebhookRotation> auto& r) {
  visit(r.overlap_sec,
        {.name = "overlap_sec",
         .help = "How long the present secret goes on signing. Use 0 if it has leaked.",
         .greatest = 30 * 86'400});
}

struct WebhookSecretView {
  std::string secret = {};
  std::optional<Time> previous_expires_at = {};
};

template <class Visitor>
void describe(Visitor& visit, const WebhookSecretView& r) {
  visit(r.secret, {.name = "secret", .help = "Verifies the signatures from now on."});
  visit(r.previous_expires_at, {.name = "previous_secret_expires_at", .help = kPreviousSecretHelp});
}

std::string new_webhook_secret(Random& random) {
  std::string secret(kWebhookSecretBytes, '\0');
  random.fill(std::as_writable_bytes(std::span(secret)));
  return secret;
}

std::string secret_text_of(const server::Webhook& webhook) {
  return "whsec_" + to_base64(webhook.secret);
}

std::string render_webhook(WebhookState& api, const server::Webhook& webhook) {
  const server::WebhookOutbox& outbox = api.webhooks;
  const WebhookView view{
      .webhook = webhook,
      .why_disabled = outbox.why_disabled(webhook, api.now()),
      .pending = outbox.registry().count(webhook.id, server::DeliveryStatus::pending),
      .now = api.now()};
  return protocol::to_json(view, Empty::written);
}

/// Includes the secret, which the store has anyway, so that a repeated request gets it too.
server::StoredResponse render_new_webhook(const server::WebhookPtr& webhook) {
  const WebhookView view{.webhook = *webhook, .secret = secret_text_of(*webhook)};
  return {.status = 201,
          .body = protocol::to_json(view, Empty::written),
          .subject = webhook->id.to_string()};
}

server::StoredResponse render_webhook_secret(const server::WebhookPtr& webhook) {
  const WebhookSecretView view{.secret = secret_text_of(*webhook),
                               .previous_expires_at = webhook->previous_secret_expires_at};
  return {.status = 200,
          .body = protocol::to_json(view, Empty::written),
          .subject = webhook->id.to_string()};
}

void check_webhook_url(protocol::Fields& fields, const server::WebhookSender& sender,
                       const std::string& url) {
  const Result<> allowed = sender.check(url);
  if (!allowed) fields.fail("url", allowed.error().message);
}

/// Checks the event types, or fills in the default. It is stored as a list, so that a later release
/// does not send a receiver types that it has never seen.
void settle_webhook_events(protocol::Fields& fields, server::Webhook& webhook) {
  server::WebhookSpec& spec = webhook.spec;
  if (spec.events.empty()) {
    if (fields.has("events")) fields.fail("events", "must not be empty");
    webhook.tags_select_sets = !spec.tags.empty();
    for (const std::string_view type : server::kWebhookEvents) {
      // Learning jobs have no tags.
      if (spec.tags.empty() || !type.starts_with("fl_job.")) spec.events.emplace_back(type);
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
      .owner = who.owner, .secret = new_webhook_secret(random), .token = token_of(who)};
  protocol::read_members(fields, webhook.spec);
  if (fields.errors().empty()) {
    check_webhook_url(fields, sender, webhook.spec.url);
    settle_webhook_events(fields, webhook);
  }
  return {std::move(webhook)};
}

Result<std::string> read_webhook_url(std::string_view body, const server::WebhookSender& sender) {
  return read_body(body, [&sender](protocol::Fields& fields) {
    WebhookUrlRequest asked;
    protocol::read_members(fields, asked);
    if (fields.errors().empty()) check_webhook_url(fields, sender, asked.url);
    return asked.url;
  });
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

Async<Handled> set_webhook_url(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  VCP_CO_TRY_ASSIGN(const auto* sender, api.webhooks.sender());
  VCP_CO_TRY_ASSIGN(const auto url, read_webhook_url(request.body, *sender));
  const server::SetWebhookUrl command{
      .id = webhook->id, .url = url, .token = token_of(request.principal)};
  VCP_CO_TRY_ASSIGN(const auto changed, co_await api.coordinator.send(command, command.token));
  log_change(request, "the URL of webhook " + webhook->id.to_string() + " was changed");
  co_return json_response(render_webhook(api, *changed));
}

Async<Handled> rotate_webhook_secret(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(const auto asked, read_body<WebhookRotation>(request.body));
  Result<server::RotateWebhookSecret> command =
      server::RotateWebhookSecret{.id = webhook->id,
                                  .secret = new_webhook_secret(api.random),
                                  .overlap = std::chrono::seconds(asked.overlap_sec)};
  VCP_CO_TRY_ASSIGN(auto rotated,
                    co_await api.coordinator.create(command, render_webhook_secret,
                                                    token_of(request.principal), idempotency_key));
  if (!rotated.replayed) {
    log_change(request, "the secret of webhook " + webhook->id.to_string() + " was rotated");
  }
  http::Response response = created_response(std::move(rotated), "");
  response.headers.emplace_back("Cache-Control", "no-store");
  co_return response;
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
                 .detail = "The events that were queued while it was disabled are then sent.",
                 .parameters = {kWebhookId},
                 .body = Body::ignored(),
                 .success = {.schema = "Webhook"},
                 .handler = enable_webhook});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/url",
                 .roles = kSubmitters,
                 .summary = "Change a webhook's URL, also for its pending deliveries",
                 .detail = "The URL is checked like that of a new webhook. The webhook is then "
                           "enabled for as long as this request's token is valid.",
                 .parameters = {kWebhookId},
                 .body = Body::json("WebhookUrlRequest"),
                 .success = {.schema = "Webhook"},
                 .handler = set_webhook_url});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/rotate",
                 .roles = kSubmitters,
                 .summary = "Give a webhook a new secret",
                 .detail =
                     "During the overlap, `webhook-signature` has two signatures, separated by "
                     "a space. Another rotation ends the overlap of this one.",
                 .parameters = {kWebhookId},
                 .body = Body::json("WebhookRotationRequest"),
                 .success = {.schema = "WebhookSecret"},
                 .idempotency_key = true,
                 .handler = rotate_webhook_secret});

  endpoints.define("WebhookUrlRequest", request_schema("", WebhookUrlRequest{}));
  endpoints.define("WebhookRotationRequest", request_schema("", WebhookRotation{}));
  endpoints.define("WebhookSecret", response_schema("", WebhookSecretView{}));
  endpoints.define("WebhookRequest", request_schema("", server::WebhookSpec{}));
  endpoints.define("Webhook", response_schema("", WebhookView{.webhook = {}}));
  endpoints.define("WebhookList", list_schema("Webhook", "Oldest first."));
}

}  // namespace vcp::rest
