// SPDX-License-Identifier: Apache-2.0
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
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
  visit(is_pending ? &delivery.next_attempt_at : nullptr, {.name = "next_attempt_at"});
  visit(delivery.attempts, {.name = "attempts",
                            .help = "The most recent attempts, oldest first.",
                            .schema = "DeliveryAttempt"});
  visit(delivery.payload,
        {.name = "payload",
         .help = "The body that is sent: an object with `type`, `timestamp` and `data`, which has "
                 "the `task_id`, `set_id` or `job_id`.",
         .text = Text::json});
}

std::string render_delivery(const server::Delivery& delivery) {
  return protocol::to_json(DeliveryView{delivery}, Empty::written);
}

Async<Handled> ping_webhook(WebhookState& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto webhook, find_webhook(api, request));
  const server::PingWebhook command{webhook->id};
  VCP_CO_TRY_ASSIGN(const auto delivery,
                    co_await api.coordinator.send(command, token_of(request.principal)));
  co_return json_response(render_delivery(*delivery));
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
    pager.add(render_delivery(*delivery), delivery->id.to_string());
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
  co_return json_response(render_delivery(*delivery));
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

  endpoints.define("Delivery", response_schema("", DeliveryView{.delivery = {}}));
  endpoints.define("DeliveryList", list_schema("Delivery", "Newest first."));
  endpoints.define("DeliveryStatus", Schema::choice(names_of(server::DeliveryStatus{})));
  endpoints.define("DeliveryAttempt", response_schema("", server::DeliveryAttempt{}));
}

}  // namespace vcp::rest
