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

constexpr std::uint32_t kStatusTooManyRequests = 429;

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
    // The stored times may come from a clock that was ahead of this one.
    const Duration pause = webhook->paused_until.value_or(now) - now;
    if (pause > Duration::zero())
      schedule_.pause(webhook->id, steady + std::min(pause, longest_delay_));
    for (const DeliveryPtr& delivery : registry_.deliveries(webhook->id, DeliveryStatus::pending)) {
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

WebhookPtr WebhookOutbox::put_unpaused(Transaction& transaction, Webhook webhook) {
  webhook.paused_until.reset();
  schedule_.unpause(webhook.id);
  return put(transaction, std::move(webhook));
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

DeliveryPtr WebhookOutbox::restart_at_once(Transaction& transaction, const Delivery& delivery) {
  DeliveryPtr restarted = restart(transaction, delivery);
  schedule_.exempt(restarted->webhook, restarted->id);
  return restarted;
}

DeliveryPtr WebhookOutbox::schedule(Transaction& transaction, Delivery delivery, Duration delay) {
  delivery.next_attempt_at = transaction.now + delay;
  schedule_.add(delivery.webhook, delivery.id, services_.clock.steady() + delay);
  return registry_.put(transaction.batch, std::move(delivery));
}

void WebhookOutbox::count_dropped(Transaction& transaction, const WebhookId& id,
                                  std::uint64_t count, std::string_view why) {
  Webhook webhook = *registry_.find(id);
  if (!webhook.last_dropped_at || *webhook.last_dropped_at + kQuietAfterDrop <= transaction.now) {
    spdlog::warn("webhook {} of {} is dropping events: {}", id.to_string(), webhook.owner, why);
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

void WebhookOutbox::record(Transaction& transaction, const WebhookCall& call,
                           const DeliveryAttempt& attempt, Duration retry_after) {
  const WebhookId& id = call.webhook->id;
  schedule_.finish(id, call.delivery->id);
  const DeliveryPtr current = registry_.find(id, call.delivery->id);
  if (!current) return;  // The webhook was deleted during the call.

  Delivery delivery = *current;
  auto& attempts = delivery.attempts;
  if (attempts.size() >= kMaxDeliveryAttempts) attempts.erase(attempts.begin());
  attempts.push_back(attempt);

  Webhook webhook = *registry_.find(id);
  if (webhook.spec.url != call.webhook->spec.url && !attempt.has_succeeded()) {
    // The URL was changed during the call, and the former receiver does not speak for the new one.
    restart(transaction, std::move(delivery));
    return;
  }
  log_receiver_change(webhook, attempt);
  webhook.last_attempt = attempt;
  if (attempt.response_status == kStatusGone) webhook.is_gone = true;
  registry_.put(transaction.batch, std::move(webhook));

  if (attempt.has_succeeded())
    return end(transaction, std::move(delivery), DeliveryStatus::delivered);
  pause_receiver(transaction, *call.webhook, pause_after(attempt, retry_after));
  if (++delivery.failures >= kMaxDeliveryAttempts) {
    return end(transaction, std::move(delivery), DeliveryStatus::failed);
  }
  const Duration delay = delay_after(delivery.failures, retry_after);
  schedule(transaction, std::move(delivery), delay);
}

void WebhookOutbox::end(Transaction& transaction, Delivery delivery, DeliveryStatus status) {
  const WebhookId id = delivery.webhook;
  const bool has_failed = status == DeliveryStatus::failed;
  Webhook webhook = *registry_.find(id);
  ++(has_failed ? webhook.failed : webhook.delivered);
  registry_.put(transaction.batch, std::move(webhook));

  // Making room first keeps this delivery visible even if it is the oldest.
  const std::size_t keep = has_failed ? max_pending_ : kKeepDelivered;
  const std::size_t deleted = registry_.trim(transaction.batch, id, status, keep - 1);
  if (has_failed && deleted > 0) {
    count_dropped(transaction, id, deleted, "it has too many failed deliveries (webhook_queue)");
  }
  delivery.status = status;
  registry_.put(transaction.batch, std::move(delivery));
}

/// Pauses each of the owner's webhooks that has the URL which was called.
void WebhookOutbox::pause_receiver(Transaction& transaction, const Webhook& called,
                                   Duration pause) {
  if (pause <= Duration::zero()) return;
  const Time until = transaction.now + pause;
  for (const WebhookPtr& known : registry_.list(called.owner)) {
    if (known->spec.url != called.spec.url) continue;
    schedule_.pause(known->id, services_.clock.steady() + pause);
    Webhook webhook = *known;
    webhook.paused_until = std::max(until, webhook.paused_until.value_or(until));
    registry_.put(transaction.batch, std::move(webhook));
  }
}

/// Returns how long the receiver of a failed call wants to be left alone.
Duration WebhookOutbox::pause_after(const DeliveryAttempt& attempt, Duration retry_after) const {
  if (retry_after > Duration::zero()) return std::min(retry_after, longest_delay_);
  return attempt.response_status == kStatusTooManyRequests ? first_delay_ : Duration::zero();
}

/// Takes off up to a tenth at random, so that deliveries that failed together spread out.
Duration WebhookOutbox::delay_after(std::uint32_t failures, Duration retry_after) {
  const Duration full = first_delay_ * (1 << std::min(failures - 1, kMaxDeliveryDoublings));
  const auto jitter = std::chrono::floor<Duration>(full * services_.random.uniform() / 10);
  return std::clamp(retry_after, full - jitter, longest_delay_);
}

}  // namespace vcp::server
