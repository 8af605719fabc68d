// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/model/set.hpp"

namespace vcp::server {

using WebhookId = Uuid<struct WebhookTag>;
using DeliveryId = Uuid<struct DeliveryTag>;

/// The types of event that a webhook can subscribe to.
inline constexpr auto kWebhookEvents = std::to_array<std::string_view>(
    {"task.completed", "task.failed", "task.cancelled", "set.completed", "set.failed",
     "set.cancelled", "fl_job.completed", "fl_job.paused"});

/// The outcome of one call of a receiver.
struct DeliveryAttempt {
  Time at = {};
  std::uint64_t duration_ms = 0;
  std::optional<std::uint32_t> response_status = {};
  std::string error = {};

  [[nodiscard]] bool has_succeeded() const { return error.empty(); }

  friend bool operator==(const DeliveryAttempt&, const DeliveryAttempt&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<DeliveryAttempt> auto& r) {
  visit(r.at, {.name = "at"});
  visit(r.duration_ms, {.name = "duration_ms"});
  visit(r.response_status, {.name = "response_status", .help = "Null if there was no response."});
  visit(r.error, {.name = "error", .help = "Null if the attempt succeeded.", .empty = Empty::null});
}

inline constexpr FieldSpec kWebhookUrl{
    .name = "url",
    .help = "Where events are posted. The setting `webhook_hosts` must allow its host.",
    .least = 1,
    .greatest = 2'048,
    .required = true};

/// The settings that a webhook's owner chooses.
struct WebhookSpec {
  std::string url = {};
  std::string name = {};
  std::vector<std::string> events = {};
  std::vector<std::pair<std::string, std::string>> tags = {};  ///< sorted
  bool set_tasks = false;

  friend bool operator==(const WebhookSpec&, const WebhookSpec&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<WebhookSpec> auto& r) {
  visit(r.url, kWebhookUrl);
  visit(r.name, {.name = "name",
                 .help = "What the webhook is for.",
                 .greatest = 256,
                 .text = Text::one_line});
  visit(r.events, {.name = "events",
                   .help = "The types of event to send. Default: all, or with `tags`, those of "
                           "tasks and of the sets that have such a task.",
                   .count = 32,
                   .names = kWebhookEvents});
  visit(r.tags, {.name = "tags",
                 .help = "Send a task's event only if the task has all these tags.",
                 .greatest = 128,
                 .count = 16,
                 .key = 64,
                 .text = Text::one_line});
  visit(r.set_tasks, {.name = "set_tasks", .help = "Also send an event for each task of a set."});
}

struct Webhook {
  WebhookId id = {};
  std::string owner = {};
  WebhookSpec spec = {};
  /// The signing key, as raw bytes. It is stored, because every coordinator must be able to sign
  /// with it, also one that has nothing but a backup.
  std::string secret = {};
  std::optional<TokenId> token = {};  ///< the webhook works only while this token does
  bool is_gone = false;               ///< whether the receiver has answered 410
  Time created_at = {};
  std::uint64_t delivered = 0;
  std::uint64_t failed = 0;
  std::uint64_t dropped = 0;
  std::optional<Time> last_dropped_at = {};
  std::optional<DeliveryAttempt> last_attempt = {};
  bool tags_select_sets = false;          ///< if not, `spec.tags` apply only to events of tasks
  std::optional<Time> paused_until = {};  ///< at the receiver's request
  std::string previous_secret = {};       ///< also signs, until `previous_secret_expires_at`
  std::optional<Time> previous_secret_expires_at = {};

  [[nodiscard]] bool is_paused(Time now) const { return paused_until > now; }
  [[nodiscard]] bool has_two_secrets(Time now) const { return previous_secret_expires_at > now; }

  friend bool operator==(const Webhook&, const Webhook&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Webhook> auto& r) {
  visit(r.id, r.owner, r.spec, r.secret, r.token, r.is_gone, r.created_at);
  visit(r.delivered, r.failed, r.dropped, r.last_dropped_at, r.last_attempt);
  visit(r.tags_select_sets, {.since = 6});
  visit(r.paused_until, {.since = 6});
  visit(r.previous_secret, {.since = 6});
  visit(r.previous_secret_expires_at, {.since = 6});
}

/// Says that a task with a webhook's tags has ended in a set that is still running. Sets have no
/// tags of their own, so this is how the set's end finds the webhook.
struct TaggedSet {
  WebhookId webhook = {};
  model::SetId set = {};

  friend bool operator==(const TaggedSet&, const TaggedSet&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<TaggedSet> auto& r) {
  visit(r.webhook, r.set);
}

enum class DeliveryStatus : std::uint8_t { pending, delivered, failed };

[[nodiscard]] std::span<const std::string_view> names_of(DeliveryStatus);

/// One event on its way to one webhook.
struct Delivery {
  DeliveryId id = {};
  WebhookId webhook = {};
  std::string type = {};
  std::string payload = {};
  DeliveryStatus status = DeliveryStatus::pending;
  Time created_at = {};
  Time next_attempt_at = {};                   ///< meaningful only while it is pending
  std::uint32_t failures = 0;                  ///< since it was created, or retried on request
  std::vector<DeliveryAttempt> attempts = {};  ///< the most recent ones, oldest first

  friend bool operator==(const Delivery&, const Delivery&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Delivery> auto& r) {
  visit(r.id, r.webhook, r.type, r.payload, r.status, r.created_at);
  visit(r.next_attempt_at, r.failures, r.attempts);
}

[[nodiscard]] std::string encode(const Webhook& webhook);
[[nodiscard]] std::string encode(const Delivery& delivery);
[[nodiscard]] std::string encode(const TaggedSet& tagged);

// The decoders fail with `corrupt` on any input that `encode` could not have produced.
[[nodiscard]] Result<Webhook> decode_webhook(std::string_view bytes);
[[nodiscard]] Result<Delivery> decode_delivery(std::string_view bytes);
[[nodiscard]] Result<TaggedSet> decode_tagged_set(std::string_view bytes);

}  // namespace vcp::server
