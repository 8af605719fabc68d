// SPDX-License-Identifier: Apache-2.0
#include "outbox.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// The status with which a receiver unsubscribes.
constexpr std::uint32_t kStatusGone = 410;

/// Dropped events are logged again only after this long without any.
constexpr std::chrono::minutes kQuietAfterDrop{10};

/// Logs only changes, so that a receiver that is down does not fill the log.
void log_receiver_change(const Webhook& webhook, const DeliveryAttempt& attempt) {
  const bool has_worked = !webhook.last_attempt || webhook.last_attempt->has_succeeded();
  if (has_worked == attempt.has_succeeded()) return;
  spdlog::info("webhook {} of {} {}{}", webhook.id.to_string(), webhook.owner,
               has_worked ? "is failing: " : "works again", attempt.error);
}

}  // namespace

WebhookOutbox::WebhookOutbox(Services& services, const WebhookOptions& options)
    : services_(services),
      max_pending_(options.max_pending),
      first_delay_(options.retry_delay),
      longest_delay_(first_delay_ * (1 << kMaxDeliveryDoublings)) {}

Result<> WebhookOutbox::load() {
  VCP_TRY(registry_.load(services_.views.store));
  schedule_ = DeliverySchedule();
  const Time now = services_.clock.now();
  const Time steady = services_.clock.steady();
  for (const WebhookPtr& webhook : registry_.list(std::nullopt)) {
    for (const DeliveryPtr& delivery : registry_.deliveries(webhook->id, DeliveryStatus::pending)) {
      // The stored time may come from a clock that was ahead of this one.
      const Duration longest = delivery->failures == 0 ? Duration::zero() : longest_delay_;
      schedule_.add(webhook->id, delivery->id,
                    steady + std::min(delivery->next_attempt_at - now, longest));
    }
  }
  return {};
}

// --- Webhooks

Result<WebhookSender*> WebhookOutbox::sender() const {
  if (sender_ != nullptr) return sender_;
  return fail(Code::forbidden,
              "webhooks are off until the operator lists the hosts that may be called in the "
              "setting webhook_hosts");
}

std::string WebhookOutbox::why_disabled(const Webhook& webhook, Time now) const {
  if (webhook.is_gone) return "the receiver answered 410 Gone";
  if (!webhook.token) return {};
  const Result<> valid = services_.views.tokens.check(*webhook.token, now);
  return valid ? std::string() : valid.error().message;
}

WebhookPtr WebhookOutbox::put(Transaction& transaction, Webhook webhook) {
  schedule_.resume(webhook.id);
  return registry_.put(transaction.batch, std::move(webhook));
}

void WebhookOutbox::erase(Transaction& transaction, const WebhookId& id) {
  schedule_.erase(id);
  registry_.erase(transaction.batch, id);
}

// --- Queueing

bool WebhookOutbox::has_room(const WebhookId& id) const {
  return registry_.count(id, DeliveryStatus::pending) < max_pending_;
}

DeliveryPtr WebhookOutbox::add(Transaction& transaction, const WebhookId& id, WebhookEvent event) {
  return restart(transaction, {.id = transaction.next_id<DeliveryId>(),
                               .webhook = id,
                               .type = std::move(event.type),
                               .payload = std::move(event.payload),
                               .created_at = transaction.now});
}

DeliveryPtr WebhookOutbox::restart(Transaction& transaction, Delivery delivery) {
  delivery.status = DeliveryStatus::pending;
  delivery.failures = 0;
  return schedule(transaction, std::move(delivery), Duration::zero());
}

DeliveryPtr WebhookOutbox::schedule(Transaction& transaction, Delivery delivery, Duration delay) {
  delivery.next_attempt_at = transaction.now + delay;
  schedule_.add(delivery.webhook, delivery.id, services_.clock.steady() + delay);
  return registry_.put(transaction.batch, std::move(delivery));
}

void WebhookOutbox::count_dropped(Transaction& transaction, const WebhookId& id,
                                  std::uint64_t count) {
  Webhook webhook = *registry_.find(id);
  if (!webhook.last_dropped_at || *webhook.last_dropped_at + kQuietAfterDrop <= transaction.now) {
    spdlog::warn("webhook {} of {} is dropping events: {} deliveries are pending (webhook_queue)",
                 id.to_string(), webhook.owner, max_pending_);
  }
  webhook.dropped += count;
  webhook.last_dropped_at = transaction.now;
  registry_.put(transaction.batch, std::move(webhook));
}

// --- Attempts

std::vector<WebhookCall> WebhookOutbox::take_due(Time now) {
  std::vector<WebhookCall> calls;
  if (!next_due()) return calls;
  const Time steady = services_.clock.steady();
  const auto is_enabled = [this, now](const WebhookId& id) {
    return why_disabled(*registry_.find(id), now).empty();
  };
  while (const auto due = schedule_.take(steady, is_enabled)) {
    calls.push_back({.webhook = registry_.find(due->first),
                     .delivery = registry_.find(due->first, due->second)});
  }
  return calls;
}

void WebhookOutbox::record(Transaction& transaction, const Delivery& attempted,
                           const DeliveryAttempt& attempt, Duration retry_after) {
  schedule_.finish(attempted.webhook, attempted.id);
  const DeliveryPtr current = registry_.find(attempted.webhook, attempted.id);
  if (!current) return;  // The webhook was deleted during the call.

  Webhook webhook = *registry_.find(current->webhook);
  log_receiver_change(webhook, attempt);
  webhook.last_attempt = attempt;
  if (attempt.response_status == kStatusGone) webhook.is_gone = true;

  Delivery delivery = *current;
  auto& attempts = delivery.attempts;
  if (attempts.size() >= kMaxDeliveryAttempts) attempts.erase(attempts.begin());
  attempts.push_back(attempt);
  const bool succeeded = attempt.has_succeeded();
  if (!succeeded && ++delivery.failures < kMaxDeliveryAttempts) {
    const Duration delay = delay_after(delivery.failures, retry_after);
    schedule(transaction, std::move(delivery), delay);
  } else {
    ++(succeeded ? webhook.delivered : webhook.failed);
    delivery.status = succeeded ? DeliveryStatus::delivered : DeliveryStatus::failed;
    // Making room first keeps this delivery visible even if it is the oldest.
    const std::size_t keep = succeeded ? kKeepDelivered : max_pending_;
    registry_.trim(transaction.batch, webhook.id, delivery.status, keep - 1);
    registry_.put(transaction.batch, std::move(delivery));
  }
  registry_.put(transaction.batch, std::move(webhook));
}

/// Takes off up to a tenth at random, so that deliveries that failed together spread out.
Duration WebhookOutbox::delay_after(std::uint32_t failures, Duration retry_after) {
  const Duration full = first_delay_ * (1 << std::min(failures - 1, kMaxDeliveryDoublings));
  const auto jitter = std::chrono::floor<Duration>(full * services_.random.uniform() / 10);
  return std::clamp(retry_after, full - jitter, longest_delay_);
}

}  // namespace vcp::server
