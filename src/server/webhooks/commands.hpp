// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/command.hpp"
#include "sender.hpp"

namespace vcp::server {

inline constexpr std::size_t kMaxWebhooksPerOwner = 10;

/// Records a webhook under a new id. Fails with `conflict` if its owner has too many.
struct CreateWebhook {
  Webhook webhook;

  [[nodiscard]] Result<WebhookPtr> run(Transaction& transaction);
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<CreateWebhook>);

/// Deletes a webhook with all its deliveries.
struct DeleteWebhook {
  WebhookId id;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// Enables a webhook for as long as `token` is valid.
struct EnableWebhook {
  WebhookId id;
  std::optional<TokenId> token;

  [[nodiscard]] Result<WebhookPtr> run(Transaction& transaction) const;
};

/// Changes a webhook's URL, and makes its pending deliveries due now. It also enables the webhook
/// for as long as `token` is valid, so that no token can divert events beyond its own end.
struct SetWebhookUrl {
  WebhookId id;
  std::string url;
  std::optional<TokenId> token;

  [[nodiscard]] Result<WebhookPtr> run(Transaction& transaction) const;
};

/// Gives a webhook a new secret. The present one goes on signing for `overlap`.
struct RotateWebhookSecret {
  WebhookId id;
  std::string secret;
  Duration overlap;

  [[nodiscard]] Result<WebhookPtr> run(Transaction& transaction) const;
};

/// Queues a test event. Fails with `conflict` if the webhook is disabled or its queue is full.
struct PingWebhook {
  WebhookId id;

  [[nodiscard]] Result<DeliveryPtr> run(Transaction& transaction) const;
};

/// Makes a delivery of any status due now. Fails like PingWebhook.
struct RetryDelivery {
  WebhookId webhook;
  DeliveryId id;

  [[nodiscard]] Result<DeliveryPtr> run(Transaction& transaction) const;
};

/// The outcome of ReplayDeliveries.
struct ReplayedDeliveries {
  std::uint64_t replayed = 0;
  std::uint64_t remaining = 0;               ///< failed ones for which the queue had no room
  std::optional<Time> last_dropped_at = {};  ///< unset if it was before the period
};

/// Makes the pending and failed deliveries of a period due now, and ends the receiver's pause.
/// Fails with `conflict` if the webhook is disabled.
struct ReplayDeliveries {
  WebhookId webhook;
  Time created_after;
  Time created_before;

  [[nodiscard]] Result<ReplayedDeliveries> run(Transaction& transaction) const;
};

/// Records the outcome of a call. Only the server itself sends this command.
struct RecordDeliveryAttempt {
  WebhookCall call;
  Time started_at;
  Duration duration;
  Result<WebhookResponse> response;

  void run(Transaction& transaction) const;
};

}  // namespace vcp::server
