// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"
#include "webhooks.hpp"
#include "webhooks/commands.hpp"
#include "webhooks/outbox.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kDeliveryId{"delivery", param::Id<server::DeliveryId>{}, "The delivery's id."};
constexpr Parameter kDeliveryStatus{
    "status",
    param::Choice<server::DeliveryStatus>{.named_schema = "DeliveryStatus",
                                          .complaint = "must be pending, delivered or failed"},
    "Lists only the deliveries with this status."};

/// A delivery as the webhook's owner sees it.
struct DeliveryView {
  const server::Delivery& delivery;
  Time next_attempt_at = {};
};

template <class Visitor>
void describe(Visitor& visit, const DeliveryView& r) {
  const server::Delivery& delivery = r.delivery;
  const bool is_pending = delivery.status == server::DeliveryStatus::pending;
  visit(delivery.id, {.name = "delivery_id", .help = "The header `webhook-id` of every attempt."});
  visit(delivery.webhook, {.name = "webhook_id"});
  visit(delivery.type, {.name = "type", .help = "The type of the event, or `webhook.ping`."});
  visit(delivery.status, {.name = "status", .schema = "DeliveryStatus"});
  visit(delivery.created_at, {.name = "created_at"});
  visit(is_pending ? &r.next_attempt_at : nullptr, {.name = "next_attempt_at"});
  visit(delivery.attempts, {.name = "attempts",
                            .help = "The most recent attempts, oldest first.",
                            .schema = "DeliveryAttempt"});
  visit(delivery.payload,
        {.name = "payload",
         .help = "The body that is sent: an object with `type`, `timestamp` and `data`, which has "
                 "the `task_id`, `set_id` or `job_id`.",
         .text = Text::json});
}

struct WebhookReplayRequest {
  std::optional<Time> created_after = {};
  std::optional<Time> created_before = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<WebhookReplayRequest> auto& r) {
  visit(r.created_after, {.name = "created_after", .help = "Only events after this time."});
  visit(r.created_before, {.name = "created_before", .help = "Only events before this time."});
}

struct WebhookReplayView {
  server::ReplayedDeliveries outcome = {};
};

template <class Visitor>
void describe(Visitor& visit, const WebhookReplayView& r) {
  visit(r.outcome.replayed, {.name = "replayed", .help = "How many deliveries are now due."});
  visit(r.outcome.remaining,
        {.name = "remaining",
         .help = "How many did not fit into the queue. Repeat the request once it has room."});
  visit(
      r.outcome.last_dropped_at,
      {.name = "last_dropped_at",
       .help = "Null unless events were dropped after `created_after`. Those cannot be replayed."});
}

std::string render_delivery(const server::Delivery& delivery, std::optional<Time> paused_until) {
  const DeliveryView view{
      .delivery = delivery,
      .next_attempt_at = std::max(delivery.next_attempt_at, paused_until.value_or(Time::min()))};
  return protocol::to_json(view, Empty::written);
}

Async<Handled> ping_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const server::PingWebhook command{webhook->id};
  VCP_CO_TRY_ASSIGN(const auto delivery,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  co_return json_response(render_delivery(*delivery, webhook->paused_until));
}

Async<Handled> list_deliveries(WebhookState& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto status, query.get(kDeliveryStatus));
  VCP_CO_TRY_ASSIGN(const auto before, asked.id<server::DeliveryId>());
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const auto deliveries =
      api.webhooks.registry().deliveries(webhook->id, status, before, asked.limit + 1);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  Pager pager(asked.limit);
  for (const auto& delivery : deliveries) {
    if (pager.end_if_full()) break;
    pager.add(render_delivery(*delivery, webhook->paused_until), delivery->id.to_string());
  }
  co_return pager.response(request);
}

Async<Handled> retry_delivery(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const auto id = kDeliveryId.in_path(request);
  if (!id) co_return not_found("delivery");
  const server::RetryDelivery command{.webhook = webhook->id, .id = *id};
  VCP_CO_TRY_ASSIGN(const auto delivery,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  co_return json_response(render_delivery(*delivery, std::nullopt));
}

Async<Handled> replay_deliveries(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  VCP_CO_TRY_ASSIGN(const auto asked, read_body<WebhookReplayRequest>(request.body));
  const server::ReplayDeliveries command{
      .webhook = webhook->id,
      .created_after = asked.created_after.value_or(Time::min()),
      .created_before = asked.created_before.value_or(Time::max())};
  if (command.created_before <= command.created_after) {
    co_return fail_field("/created_before", "must be later than created_after");
  }
  VCP_CO_TRY_ASSIGN(const auto outcome,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  co_return json_response(protocol::to_json(WebhookReplayView{outcome}, Empty::written));
}

}  // namespace

void add_delivery_endpoints(Endpoints& endpoints) {
  constexpr std::string_view kWhenRefused =
      "The status is 409 if the webhook is disabled or its queue is full.";
  endpoints.use_tag(Tag::webhooks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/ping",
                 .roles = kSubmitters,
                 .summary = "Send a test event to a webhook",
                 .detail = kWhenRefused,
                 .parameters = {kWebhookId},
                 .body = Body::ignored(),
                 .success = {.schema = "Delivery"},
                 .errors = {409},
                 .handler = ping_webhook});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/webhooks/{id}/deliveries",
                 .roles = kSubmitters,
                 .summary = "List a webhook's pending and recent deliveries",
                 .parameters = {kWebhookId, kDeliveryStatus, kLimit, kCursor},
                 .success = {.schema = "DeliveryList", .paged = true},
                 .handler = list_deliveries});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/deliveries/{delivery}/retry",
                 .roles = kSubmitters,
                 .summary = "Send a delivery again now, whatever its status",
                 .detail = kWhenRefused,
                 .parameters = {kWebhookId, kDeliveryId},
                 .body = Body::ignored(),
                 .success = {.schema = "Delivery"},
                 .errors = {409},
                 .handler = retry_delivery});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/webhooks/{id}/replay",
                 .roles = kSubmitters,
                 .summary = "Send the pending and failed deliveries again now",
                 .detail = "They keep their ids. The status is 409 if the webhook is disabled.",
                 .parameters = {kWebhookId},
                 .body = Body::json("WebhookReplayRequest"),
                 .success = {.schema = "WebhookReplay"},
                 .errors = {409},
                 .handler = replay_deliveries});

  endpoints.define("WebhookReplayRequest", request_schema("", WebhookReplayRequest{}));
  endpoints.define("WebhookReplay", response_schema("", WebhookReplayView{}));
  endpoints.define("Delivery", response_schema("", DeliveryView{.delivery = {}}));
  endpoints.define("DeliveryList", list_schema("Delivery", "Newest first."));
  endpoints.define("DeliveryStatus", Schema::choice(names_of(server::DeliveryStatus{})));
  endpoints.define("DeliveryAttempt", response_schema("", server::DeliveryAttempt{}));
}

}  // namespace vcp::rest
