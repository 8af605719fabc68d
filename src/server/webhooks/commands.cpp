// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include <ranges>
#include <utility>

#include "on_commit.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// An error can quote what the receiver has sent.
constexpr std::size_t kMaxAttemptErrorBytes = 256;

/// Returns the token that a webhook depends on. A session of the web page ends within hours, so the
/// token that signed it in takes its place.
std::optional<TokenId> lasting_token(const TokenRegistry& tokens, std::optional<TokenId> id) {
  while (const auto token = id ? tokens.find(*id) : nullptr) {
    if (!token->is_session) break;
    id = token->parent;
  }
  return id;
}

Result<> check_can_deliver(Transaction& transaction, const WebhookId& id, bool needs_room) {
  const WebhookOutbox& outbox = outbox_of(transaction);
  const WebhookPtr webhook = outbox.registry().find(id);
  if (!webhook) return not_found("webhook");
  if (const std::string why = outbox.why_disabled(*webhook, transaction.now); !why.empty()) {
    return fail(Code::conflict, "the webhook is disabled, because " + why + "; enable it first");
  }
  if (needs_room && !outbox.has_room(id)) {
    return fail(Code::conflict, "the webhook's queue is full");
  }
  return {};
}

std::string attempt_error(const Result<WebhookResponse>& response) {
  if (!response) return plain_text(response.error().message.substr(0, kMaxAttemptErrorBytes));
  if (response->status / 100 == 2) return {};
  return "the receiver answered " + std::to_string(response->status) +
         (response->status / 100 == 3 ? ", and redirects are not followed" : "");
}

}  // namespace

Result<WebhookPtr> CreateWebhook::run(Transaction& transaction) {
  WebhookOutbox& outbox = outbox_of(transaction);
  if (outbox.registry().list(webhook.owner).size() >= kMaxWebhooksPerOwner) {
    return fail(Code::conflict, "an owner can have at most " +
                                    std::to_string(kMaxWebhooksPerOwner) +
                                    " webhooks; delete one first");
  }
  webhook.id = transaction.next_id<WebhookId>();
  webhook.token = lasting_token(transaction.views.tokens, webhook.token);
  webhook.created_at = transaction.now;
  return outbox.put(transaction, std::move(webhook));
}

bool CreateWebhook::still_exists(Transaction& transaction, const std::string& /*owner*/,
                                 const OriginalResponse& original) {
  const auto id = WebhookId::parse(original.response.subject);
  return id && outbox_of(transaction).registry().find(*id);
}

Result<> DeleteWebhook::run(Transaction& transaction) const {
  if (!outbox_of(transaction).registry().find(id)) return not_found("webhook");
  outbox_of(transaction).erase(transaction, id);
  return {};
}

Result<WebhookPtr> EnableWebhook::run(Transaction& transaction) const {
  const WebhookPtr known = outbox_of(transaction).registry().find(id);
  if (!known) return not_found("webhook");
  Webhook webhook = *known;
  webhook.token = lasting_token(transaction.views.tokens, token);
  webhook.is_gone = false;
  return outbox_of(transaction).put(transaction, std::move(webhook));
}

Result<WebhookPtr> SetWebhookUrl::run(Transaction& transaction) const {
  const EnableWebhook enable{.id = id, .token = token};
  VCP_TRY_ASSIGN(WebhookPtr enabled, enable.run(transaction));
  if (enabled->spec.url == url) return enabled;
  WebhookOutbox& outbox = outbox_of(transaction);
  for (const DeliveryPtr& delivery : outbox.registry().deliveries(id, DeliveryStatus::pending)) {
    if (delivery->failures > 0) outbox.restart(transaction, *delivery);
  }
  Webhook webhook = *enabled;
  webhook.spec.url = url;
  return outbox.put_unpaused(transaction, std::move(webhook));
}

Result<WebhookPtr> RotateWebhookSecret::run(Transaction& transaction) const {
  const WebhookPtr known = outbox_of(transaction).registry().find(id);
  if (!known) return not_found("webhook");
  Webhook webhook = *known;
  webhook.secret = secret;
  // A leaked secret must not sign again when the clock is set back.
  webhook.previous_secret.clear();
  webhook.previous_secret_expires_at.reset();
  if (overlap > Duration::zero()) {
    webhook.previous_secret = known->secret;
    webhook.previous_secret_expires_at = transaction.now + overlap;
  }
  return outbox_of(transaction).put(transaction, std::move(webhook));
}

Result<DeliveryPtr> PingWebhook::run(Transaction& transaction) const {
  VCP_TRY(check_can_deliver(transaction, id, /*needs_room=*/true));
  return outbox_of(transaction).add(transaction, id, ping_event(transaction.now, id));
}

Result<DeliveryPtr> RetryDelivery::run(Transaction& transaction) const {
  const DeliveryPtr delivery = outbox_of(transaction).registry().find(webhook, id);
  if (!delivery) return not_found("delivery");
  VCP_TRY(check_can_deliver(transaction, webhook, delivery->status != DeliveryStatus::pending));
  return outbox_of(transaction).restart_at_once(transaction, *delivery);
}

Result<ReplayedDeliveries> ReplayDeliveries::run(Transaction& transaction) const {
  VCP_TRY(check_can_deliver(transaction, webhook, /*needs_room=*/false));
  WebhookOutbox& outbox = outbox_of(transaction);
  const WebhookPtr unpaused = outbox.put_unpaused(transaction, *outbox.registry().find(webhook));
  ReplayedDeliveries outcome;
  if (unpaused->last_dropped_at > created_after)
    outcome.last_dropped_at = unpaused->last_dropped_at;
  const std::vector<DeliveryPtr> newest_first = outbox.registry().deliveries(webhook, std::nullopt);
  for (const DeliveryPtr& delivery : std::views::reverse(newest_first)) {
    if (delivery->status == DeliveryStatus::delivered) continue;
    if (delivery->created_at <= created_after || delivery->created_at >= created_before) continue;
    if (delivery->status == DeliveryStatus::failed && !outbox.has_room(webhook)) {
      ++outcome.remaining;
    } else {
      outbox.restart(transaction, *delivery);
      ++outcome.replayed;
    }
  }
  return outcome;
}

void RecordDeliveryAttempt::run(Transaction& transaction) const {
  DeliveryAttempt attempt{.at = started_at,
                          .duration_ms = static_cast<std::uint64_t>(duration.count()),
                          .error = attempt_error(response)};
  if (response) attempt.response_status = response->status;
  outbox_of(transaction)
      .record(transaction, call, attempt, response ? response->retry_after : Duration::zero());
}

}  // namespace vcp::server
