// SPDX-License-Identifier: Apache-2.0
#include "webhook_promises.hpp"

#include <algorithm>
#include <string_view>

#include "vcp/base/json.hpp"

namespace vcp::sim {

using server::Delivery;
using server::DeliveryStatus;
using server::FlState;
using store::Table;

// --- What becomes durable

void WebhookPromises::stored(const store::Batch& batch, const Durable& /*durable*/) {
  batch.for_each([this](const store::Batch::Write& write) {
    if (write.erase) return;
    if (write.table == Table::finished) {
      store_task(server::decode_task(write.value).value());
    } else if (write.table == Table::sets) {
      store_set(server::decode_set(write.value).value());
    } else if (write.table == Table::fl_jobs) {
      store_job(server::decode_fl_job(write.value).value());
    } else if (write.table == Table::meta && write.key.starts_with("webhook/")) {
      const server::Webhook webhook = server::decode_webhook(write.value).value();
      webhooks_.try_emplace(webhook.id, webhook);
    } else if (write.table == Table::meta && write.key.starts_with("delivery/")) {
      store_delivery(server::decode_delivery(write.value).value());
    }
  });
}

void WebhookPromises::store_task(const model::Task& task) {
  if (task.next || !ended_tasks_.insert(task.id).second) return;  // A run ends only once.
  owe(task.spec->owner, {std::string("task.").append(to_string(task.status)), task.id.to_string()},
      task.spec->set && !task.spec->is_set_a_run());
}

void WebhookPromises::store_set(const model::Set& set) {
  if (!set.has_ended() || !ended_sets_.insert(set.id).second) return;
  owe(set.spec.owner, {std::string("set.").append(to_string(set.status())), set.id.to_string()});
}

void WebhookPromises::store_job(const server::FlJob& job) {
  if (std::exchange(job_states_[job.id], job.state) == job.state) return;
  owe(job.owner, {std::string("fl_job.").append(to_string(job.state)), job.id.to_string()});
}

void WebhookPromises::owe(const std::string& owner, const Ending& ending, bool is_set_member) {
  for (const auto& [id, webhook] : webhooks_) {
    if (webhook.owner != owner || (is_set_member && !webhook.spec.set_tasks)) continue;
    if (std::ranges::count(webhook.spec.events, ending.first) > 0) ++accounts_[{id, ending}].owed;
  }
}

void WebhookPromises::store_delivery(const Delivery& delivery) {
  if (delivery.status == DeliveryStatus::pending) {
    pending_.insert(delivery.id);
    return;
  }
  // The faults end long before a delivery runs out of attempts.
  promises_.require(account_of(delivery).received.contains(delivery.id), "a delivery of ",
                    delivery.type, " has ended without being received");
  pending_.erase(delivery.id);
}

/// Finds the account by what a receiver reads in the payload.
WebhookPromises::Account& WebhookPromises::account_of(const Delivery& delivery) {
  json::Document document;
  const json::Value payload = document.parse(delivery.payload).value();
  const std::string type = payload.find("type").value().as_string().value();
  const std::string_view member = type.starts_with("task.")  ? "task_id"
                                  : type.starts_with("set.") ? "set_id"
                                                             : "job_id";
  const std::string subject = payload.find("data").value().find(member).value().as_string().value();
  return accounts_[{delivery.webhook, {type, subject}}];
}

// --- What readers see

void WebhookPromises::started(server::Assembly& parts) {
  leader_ = callers_;
  check_views(parts);
  promises_.reach(Path::delivery_recovered, pending_.size());
}

void WebhookPromises::look(server::Assembly& parts, bool disk_failed) {
  if (disk_failed) check_views(parts);
}

void WebhookPromises::check_views(server::Assembly& parts) {
  const server::WebhookRegistry& registry = parts.consumers.webhooks.outbox().registry();
  const auto webhooks = registry.list(std::nullopt);
  std::set<server::DeliveryId> pending;
  for (const server::WebhookPtr& webhook : webhooks) {
    for (const auto& delivery : registry.deliveries(webhook->id, DeliveryStatus::pending)) {
      pending.insert(delivery->id);
    }
  }
  promises_.require(webhooks.size() == webhooks_.size() && pending == pending_,
                    "readers see other webhooks or deliveries than are stored");
}

// --- Calls

void WebhookPromises::called(std::uint64_t caller, const server::WebhookCall& call) {
  const Delivery& delivery = *call.delivery;
  promises_.note(delivery.id.half(1));
  Account& account = account_of(delivery);
  account.called.insert(delivery.id);
  promises_.require(account.owed > 0, "a receiver hears of ", delivery.type,
                    ", which is not durable or not subscribed");
  promises_.require(account.called.size() <= account.owed, "one ", delivery.type,
                    " is delivered under two ids");
  // A former leader cannot know what its successor has delivered.
  promises_.require(pending_.contains(delivery.id) || caller != leader_,
                    "a call is made for a delivery that is not stored as pending");

  const auto [at, is_first] = calls_.try_emplace(delivery.id);
  Calls& calls = at->second;
  if (is_first) calls.payload = delivery.payload;
  promises_.require(calls.payload == delivery.payload, "two payloads are delivered under one id");
  promises_.require(calls.satisfied.insert(caller).second, delivery.type,
                    " is delivered twice without a crash or a failed call");
  if (is_first) return;
  promises_.reach(std::exchange(calls.last_failed, false) ? Path::call_repeated_after_failure
                                                          : Path::call_repeated_after_crash);
}

void WebhookPromises::failed(std::uint64_t caller, const server::DeliveryId& id) {
  calls_.at(id).satisfied.erase(caller);
  calls_.at(id).last_failed = true;
}

void WebhookPromises::received(const server::WebhookCall& call) {
  const Delivery& delivery = *call.delivery;
  if (!account_of(delivery).received.insert(delivery.id).second) return;
  promises_.reach(delivery.type.starts_with("task.")  ? Path::task_ending_delivered
                  : delivery.type.starts_with("set.") ? Path::set_ending_delivered
                                                      : Path::job_ending_delivered);
}

std::size_t WebhookPromises::unfinished() const {
  const auto missing = std::ranges::count_if(accounts_, [](const auto& entry) {
    return entry.second.received.size() < entry.second.owed;
  });
  return std::max(static_cast<std::size_t>(missing), pending_.size());
}

}  // namespace vcp::sim
