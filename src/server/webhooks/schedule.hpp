// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "records/webhooks.hpp"

namespace vcp::server {

inline constexpr std::size_t kMaxCallsPerWebhook = 8;

/// While this many calls are in progress, only a webhook without any may start one.
inline constexpr std::size_t kMaxSharedWebhookCalls = 256;

/// Decides which pending delivery is attempted next. Each webhook has a queue of its own and can
/// always make one call, so slow receivers hold up nobody else. Times are on the steady clock.
class DeliverySchedule {
 public:
  /// Schedules a delivery, or moves it to another time. Has no effect while it is being attempted.
  void add(const WebhookId& webhook, const DeliveryId& id, Time due);

  /// Holds back all of a webhook's deliveries, also future ones, until at least `until`.
  void pause(const WebhookId& webhook, Time until);

  /// Ends a webhook's pause early.
  void unpause(const WebhookId& webhook);

  /// Lets a delivery that is due make its next attempt even during a pause.
  void exempt(const WebhookId& webhook, const DeliveryId& id);

  /// Returns a delivery that is due, which is then in progress until `finish` is called. A webhook
  /// that is not enabled is set aside until `resume` is called.
  [[nodiscard]] std::optional<std::pair<WebhookId, DeliveryId>> take(
      Time now, const std::function<bool(const WebhookId&)>& is_enabled);

  /// Ends a call. Its webhook may have been erased meanwhile.
  void finish(const WebhookId& webhook, const DeliveryId& id);

  /// Lets a webhook take its turns again.
  void resume(const WebhookId& webhook);

  void erase(const WebhookId& webhook);

  /// Returns the earliest time at which `take` may return a delivery.
  [[nodiscard]] std::optional<Time> next_due() const {
    if (turns_.empty()) return std::nullopt;
    return turns_.front().first;
  }

 private:
  /// A priority queue in which an id's time can be changed.
  template <class Id>
  class ByTime {
   public:
    [[nodiscard]] bool empty() const { return order_.empty(); }
    [[nodiscard]] const std::pair<Time, Id>& front() const { return *order_.begin(); }

    void put(const Id& id, Time due) {
      erase(id);
      times_.emplace(id, due);
      order_.emplace(due, id);
    }

    void erase(const Id& id) {
      if (const auto old = times_.extract(id)) order_.erase({old.mapped(), id});
    }

   private:
    std::map<Id, Time> times_;
    std::set<std::pair<Time, Id>> order_;
  };

  struct Queue {
    ByTime<DeliveryId> waiting;
    std::set<DeliveryId> in_progress;
    std::set<DeliveryId> exempt;  ///< those of `waiting` that ignore the pause
    Time paused_until = Time::min();
  };

  [[nodiscard]] bool may_call(const Queue& queue) const;

  std::map<WebhookId, Queue> queues_;
  ByTime<WebhookId> turns_;  ///< the webhooks that may start a call, by their first delivery
  std::size_t in_progress_ = 0;
};

}  // namespace vcp::server
