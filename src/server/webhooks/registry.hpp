// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "records/webhooks.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

using WebhookPtr = std::shared_ptr<const Webhook>;
using DeliveryPtr = std::shared_ptr<const Delivery>;

/// All webhooks and their deliveries, in memory and in the store. Any thread may read them.
class WebhookRegistry {
 public:
  [[nodiscard]] WebhookPtr find(const WebhookId& id) const;
  [[nodiscard]] DeliveryPtr find(const WebhookId& webhook, const DeliveryId& id) const;

  /// Returns up to `limit` webhooks after `after`, oldest first, optionally of one owner.
  [[nodiscard]] std::vector<WebhookPtr> list(const std::optional<std::string>& owner,
                                             const WebhookId& after = {},
                                             std::size_t limit = SIZE_MAX) const;

  /// Returns up to `limit` deliveries before `before`, newest first, optionally of one status.
  [[nodiscard]] std::vector<DeliveryPtr> deliveries(const WebhookId& webhook,
                                                    std::optional<DeliveryStatus> status,
                                                    const std::optional<DeliveryId>& before = {},
                                                    std::size_t limit = SIZE_MAX) const;

  [[nodiscard]] std::size_t count(const WebhookId& webhook, DeliveryStatus status) const;

  [[nodiscard]] bool empty() const;

  // --- Only the writer may call the following methods.

  /// Replaces everything with the stored records.
  [[nodiscard]] Result<> load(const store::Backend& backend);

  WebhookPtr put(store::Batch& batch, Webhook webhook);
  DeliveryPtr put(store::Batch& batch, Delivery delivery);  ///< its webhook must exist

  /// Deletes all but the newest `keep` deliveries of one status, and returns how many it deleted.
  std::size_t trim(store::Batch& batch, const WebhookId& webhook, DeliveryStatus status,
                   std::size_t keep);

  /// Remembers a tagged set, unless it is known already. Its webhook must exist.
  void remember(store::Batch& batch, const TaggedSet& tagged);

  /// Forgets a tagged set, and returns whether it was known. Its webhook must exist.
  [[nodiscard]] bool forget(store::Batch& batch, const TaggedSet& tagged);

  /// Deletes a webhook with its deliveries and tagged sets.
  void erase(store::Batch& batch, const WebhookId& id);

 private:
  struct Entry {
    WebhookPtr webhook;
    std::array<std::map<DeliveryId, DeliveryPtr>, 3> by_status;
    std::set<model::SetId> tagged_sets;
  };

  WebhookPtr insert(Webhook webhook) VCP_REQUIRES(mutex_);
  DeliveryPtr insert(Delivery delivery) VCP_REQUIRES(mutex_);

  mutable SharedMutex mutex_;
  std::map<WebhookId, Entry> entries_ VCP_GUARDED_BY(mutex_);
  std::set<std::pair<std::string, WebhookId>> by_owner_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::server
