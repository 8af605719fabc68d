// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/transaction.hpp"
#include "payloads.hpp"
#include "registry.hpp"
#include "schedule.hpp"
#include "sender.hpp"

namespace vcp::server {

inline constexpr std::uint32_t kMaxDeliveryAttempts = 20;

/// How often the delay between attempts doubles.
inline constexpr std::uint32_t kMaxDeliveryDoublings = 12;

/// How many successful deliveries are kept for each webhook. Failed ones can still be retried, so
/// as many of them are kept as its queue holds.
inline constexpr std::size_t kKeepDelivered = 100;

struct WebhookOptions {
  std::size_t max_pending = 10'000;  ///< deliveries for each webhook; at least 1
  Duration retry_delay{5'000};       ///< after a delivery's first failure
};

/// Takes deliveries from their creation to their last attempt. A delivery is stored in the commit
/// that causes it, and stays pending until the outcome of an attempt is stored. A crash can
/// therefore repeat a call, but never lose one.
class WebhookOutbox {
 public:
  WebhookOutbox(Services& services, const WebhookOptions& options);

  /// Turns webhooks on. Must be called before any command runs.
  void attach(WebhookSender& sender) { sender_ = &sender; }

  // --- For any thread.

  [[nodiscard]] const WebhookRegistry& registry() const { return registry_; }

  /// Fails with `forbidden` if webhooks are off.
  [[nodiscard]] Result<WebhookSender*> sender() const;

  /// Returns why a webhook is not called, or an empty string if it is enabled.
  [[nodiscard]] std::string why_disabled(const Webhook& webhook, Time now) const;

  // --- For the writer.

  /// Replaces everything with the stored records.
  [[nodiscard]] Result<> load();

  WebhookPtr put(Transaction& transaction, Webhook webhook);

  /// Like `put`, but also ends the pause that the receiver has asked for.
  WebhookPtr put_unpaused(Transaction& transaction, Webhook webhook);

  void erase(Transaction& transaction, const WebhookId& id);

  void remember(Transaction& transaction, const TaggedSet& tagged) {
    registry_.remember(transaction.batch, tagged);
  }

  /// Returns whether the tagged set was known.
  [[nodiscard]] bool forget(Transaction& transaction, const TaggedSet& tagged) {
    return registry_.forget(transaction.batch, tagged);
  }

  [[nodiscard]] bool has_room(const WebhookId& id) const;

  /// Creates a delivery. The webhook's queue must have room.
  DeliveryPtr add(Transaction& transaction, const WebhookId& id, WebhookEvent event);

  /// Makes a delivery due now, with all its attempts ahead of it.
  DeliveryPtr restart(Transaction& transaction, Delivery delivery);

  /// Like `restart`, but the next attempt does not wait for the end of a pause.
  DeliveryPtr restart_at_once(Transaction& transaction, const Delivery& delivery);

  /// Counts events that the webhook will never get, and logs `why`.
  void count_dropped(Transaction& transaction, const WebhookId& id, std::uint64_t count,
                     std::string_view why);

  /// Returns the calls to make now. The outcome of each must be passed to `record`.
  [[nodiscard]] std::vector<WebhookCall> take_due(Time now);

  /// Ends a delivery, or schedules its next attempt.
  void record(Transaction& transaction, const WebhookCall& call, const DeliveryAttempt& attempt,
              Duration retry_after);

  /// Returns the steady clock time of the next call.
  [[nodiscard]] std::optional<Time> next_due() const { return schedule_.next_due(); }

 private:
  DeliveryPtr schedule(Transaction& transaction, Delivery delivery, Duration delay);
  void end(Transaction& transaction, Delivery delivery, DeliveryStatus status);
  void pause_receiver(Transaction& transaction, const Webhook& called, Duration pause);
  [[nodiscard]] Duration pause_after(const DeliveryAttempt& attempt, Duration retry_after) const;
  [[nodiscard]] Duration delay_after(std::uint32_t failures, Duration retry_after);

  Services& services_;
  const std::size_t max_pending_;
  const Duration first_delay_;
  const Duration longest_delay_;
  WebhookSender* sender_ = nullptr;
  WebhookRegistry registry_;
  DeliverySchedule schedule_;
};

}  // namespace vcp::server
