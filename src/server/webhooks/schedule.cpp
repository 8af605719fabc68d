// SPDX-License-Identifier: Apache-2.0
#include "schedule.hpp"

#include <algorithm>

namespace vcp::server {

void DeliverySchedule::add(const WebhookId& webhook, const DeliveryId& id, Time due) {
  Queue& queue = queues_[webhook];
  if (queue.in_progress.contains(id)) return;
  queue.waiting.put(id, due);
  resume(webhook);
}

void DeliverySchedule::pause(const WebhookId& webhook, Time until) {
  Queue& queue = queues_[webhook];
  queue.paused_until = std::max(queue.paused_until, until);
  turns_.erase(webhook);
  resume(webhook);
}

void DeliverySchedule::unpause(const WebhookId& webhook) {
  queues_[webhook].paused_until = Time::min();
  resume(webhook);
}

void DeliverySchedule::exempt(const WebhookId& webhook, const DeliveryId& id) {
  Queue& queue = queues_[webhook];
  if (queue.in_progress.contains(id)) return;
  queue.exempt.insert(id);
  resume(webhook);
}

std::optional<std::pair<WebhookId, DeliveryId>> DeliverySchedule::take(
    Time now, const std::function<bool(const WebhookId&)>& is_enabled) {
  while (!turns_.empty() && turns_.front().first <= now) {
    const WebhookId webhook = turns_.front().second;
    turns_.erase(webhook);
    Queue& queue = queues_.at(webhook);
    // A webhook that may not call has a call in progress, whose end gives it another turn.
    if (!may_call(queue) || !is_enabled(webhook)) continue;
    const DeliveryId id =
        queue.exempt.empty() ? queue.waiting.front().second : *queue.exempt.begin();
    queue.exempt.erase(id);
    queue.waiting.erase(id);
    queue.in_progress.insert(id);
    ++in_progress_;
    resume(webhook);
    return std::pair(webhook, id);
  }
  return std::nullopt;
}

void DeliverySchedule::finish(const WebhookId& webhook, const DeliveryId& id) {
  --in_progress_;
  const auto queue = queues_.find(webhook);
  if (queue == queues_.end()) return;
  queue->second.in_progress.erase(id);
  resume(webhook);
}

void DeliverySchedule::resume(const WebhookId& webhook) {
  const Queue& queue = queues_[webhook];
  if (queue.waiting.empty() || !may_call(queue)) return;
  const Time due = queue.waiting.front().first;
  turns_.put(webhook, queue.exempt.empty() ? std::max(due, queue.paused_until) : due);
}

void DeliverySchedule::erase(const WebhookId& webhook) {
  turns_.erase(webhook);
  queues_.erase(webhook);
}

bool DeliverySchedule::may_call(const Queue& queue) const {
  return queue.in_progress.empty() ||
         (queue.in_progress.size() < kMaxCallsPerWebhook && in_progress_ < kMaxSharedWebhookCalls);
}

}  // namespace vcp::server
