// SPDX-License-Identifier: Apache-2.0
#include "registry.hpp"

#include <algorithm>
#include <functional>

#include "records/read_table.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

// The keys in Table::meta are a prefix and the ids.
constexpr std::string_view kWebhookKeys = "webhook/";
constexpr std::string_view kWebhookKeysEnd = "webhook0";
constexpr std::string_view kDeliveryKeys = "delivery/";
constexpr std::string_view kDeliveryKeysEnd = "delivery0";
constexpr std::string_view kTaggedSetKeys = "tagged-set/";
constexpr std::string_view kTaggedSetKeysEnd = "tagged-set0";

std::string webhook_key(const WebhookId& id) { return std::string(kWebhookKeys).append(id.view()); }

std::string delivery_key(const DeliveryId& id) {
  return std::string(kDeliveryKeys).append(id.view());
}

std::string tagged_set_key(const TaggedSet& tagged) {
  return std::string(kTaggedSetKeys).append(tagged.webhook.view()).append(tagged.set.view());
}

}  // namespace

// --- Reading

WebhookPtr WebhookRegistry::find(const WebhookId& id) const {
  const SharedLock lock(mutex_);
  const auto entry = entries_.find(id);
  return entry == entries_.end() ? nullptr : entry->second.webhook;
}

DeliveryPtr WebhookRegistry::find(const WebhookId& webhook, const DeliveryId& id) const {
  const SharedLock lock(mutex_);
  const auto entry = entries_.find(webhook);
  if (entry == entries_.end()) return nullptr;
  for (const auto& group : entry->second.by_status) {
    if (const auto found = group.find(id); found != group.end()) return found->second;
  }
  return nullptr;
}

std::vector<WebhookPtr> WebhookRegistry::list(const std::optional<std::string>& owner,
                                              const WebhookId& after, std::size_t limit) const {
  std::vector<WebhookPtr> page;
  const SharedLock lock(mutex_);
  if (owner) {
    for (auto at = by_owner_.upper_bound({*owner, after});
         at != by_owner_.end() && at->first == *owner && page.size() < limit; ++at) {
      page.push_back(entries_.at(at->second).webhook);
    }
    return page;
  }
  for (auto at = entries_.upper_bound(after); at != entries_.end() && page.size() < limit; ++at) {
    page.push_back(at->second.webhook);
  }
  return page;
}

std::vector<DeliveryPtr> WebhookRegistry::deliveries(const WebhookId& webhook,
                                                     std::optional<DeliveryStatus> status,
                                                     const std::optional<DeliveryId>& before,
                                                     std::size_t limit) const {
  std::vector<DeliveryPtr> page;
  SharedLock lock(mutex_);
  const auto entry = entries_.find(webhook);
  if (entry == entries_.end()) return page;
  std::span<const std::map<DeliveryId, DeliveryPtr>> groups = entry->second.by_status;
  if (status) groups = groups.subspan(std::to_underlying(*status), 1);
  for (const auto& group : groups) {
    auto at = before ? group.lower_bound(*before) : group.end();
    for (std::size_t taken = 0; at != group.begin() && taken < limit; ++taken) {
      page.push_back((--at)->second);
    }
  }
  lock.unlock();
  std::ranges::sort(page, std::greater(), &Delivery::id);
  page.resize(std::min(page.size(), limit));
  return page;
}

std::size_t WebhookRegistry::count(const WebhookId& webhook, DeliveryStatus status) const {
  const SharedLock lock(mutex_);
  const auto entry = entries_.find(webhook);
  return entry == entries_.end() ? 0 : entry->second.by_status[std::to_underlying(status)].size();
}

bool WebhookRegistry::empty() const {
  const SharedLock lock(mutex_);
  return entries_.empty();
}

// --- Writing

Result<> WebhookRegistry::load(const store::Backend& backend) {
  std::vector<Webhook> webhooks;
  std::vector<Delivery> stored;
  std::vector<TaggedSet> sets;
  VCP_TRY(
      read_table(backend, Table::meta, decode_webhook, webhooks, kWebhookKeys, kWebhookKeysEnd));
  VCP_TRY(
      read_table(backend, Table::meta, decode_delivery, stored, kDeliveryKeys, kDeliveryKeysEnd));
  VCP_TRY(
      read_table(backend, Table::meta, decode_tagged_set, sets, kTaggedSetKeys, kTaggedSetKeysEnd));
  const MutexLock lock(mutex_);
  entries_.clear();
  by_owner_.clear();
  for (Webhook& webhook : webhooks) insert(std::move(webhook));
  for (Delivery& delivery : stored) {
    // A store that was opened with `accept_data_loss` may have lost the webhook.
    if (entries_.contains(delivery.webhook)) insert(std::move(delivery));
  }
  for (const TaggedSet& tagged : sets) {
    const auto entry = entries_.find(tagged.webhook);
    if (entry != entries_.end()) entry->second.tagged_sets.insert(tagged.set);
  }
  return {};
}

WebhookPtr WebhookRegistry::put(store::Batch& batch, Webhook webhook) {
  batch.put(Table::meta, webhook_key(webhook.id), encode(webhook));
  const MutexLock lock(mutex_);
  return insert(std::move(webhook));
}

DeliveryPtr WebhookRegistry::put(store::Batch& batch, Delivery delivery) {
  batch.put(Table::meta, delivery_key(delivery.id), encode(delivery));
  const MutexLock lock(mutex_);
  return insert(std::move(delivery));
}

std::size_t WebhookRegistry::trim(store::Batch& batch, const WebhookId& webhook,
                                  DeliveryStatus status, std::size_t keep) {
  const MutexLock lock(mutex_);
  auto& group = entries_.at(webhook).by_status[std::to_underlying(status)];
  std::size_t deleted = 0;
  for (; group.size() > keep; ++deleted) {
    batch.erase(Table::meta, delivery_key(group.begin()->first));
    group.erase(group.begin());
  }
  return deleted;
}

void WebhookRegistry::remember(store::Batch& batch, const TaggedSet& tagged) {
  const MutexLock lock(mutex_);
  if (!entries_.at(tagged.webhook).tagged_sets.insert(tagged.set).second) return;
  batch.put(Table::meta, tagged_set_key(tagged), encode(tagged));
}

bool WebhookRegistry::forget(store::Batch& batch, const TaggedSet& tagged) {
  const MutexLock lock(mutex_);
  if (entries_.at(tagged.webhook).tagged_sets.erase(tagged.set) == 0) return false;
  batch.erase(Table::meta, tagged_set_key(tagged));
  return true;
}

void WebhookRegistry::erase(store::Batch& batch, const WebhookId& id) {
  const MutexLock lock(mutex_);
  const Entry& entry = entries_.at(id);
  for (const auto& group : entry.by_status) {
    for (const auto& [delivery, record] : group) batch.erase(Table::meta, delivery_key(delivery));
  }
  for (const model::SetId& set : entry.tagged_sets) {
    batch.erase(Table::meta, tagged_set_key({.webhook = id, .set = set}));
  }
  batch.erase(Table::meta, webhook_key(id));
  by_owner_.erase({entry.webhook->owner, id});
  entries_.erase(id);
}

WebhookPtr WebhookRegistry::insert(Webhook webhook) {
  auto record = std::make_shared<const Webhook>(std::move(webhook));
  entries_[record->id].webhook = record;
  by_owner_.emplace(record->owner, record->id);
  return record;
}

DeliveryPtr WebhookRegistry::insert(Delivery delivery) {
  auto record = std::make_shared<const Delivery>(std::move(delivery));
  auto& groups = entries_.at(record->webhook).by_status;
  for (auto& group : groups) group.erase(record->id);
  groups[std::to_underlying(record->status)].emplace(record->id, record);
  return record;
}

}  // namespace vcp::server
