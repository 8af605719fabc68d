// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "records/training/records.hpp"
#include "records/webhooks.hpp"
#include "vcp/model/set.hpp"
#include "vcp/model/task.hpp"

/// The bodies that receivers get. They name what has ended and how, but hold no inputs or results,
/// so they stay small and reveal little if they go astray.
namespace vcp::server {

struct WebhookEvent {
  std::string type;
  std::string payload;  ///< a JSON object with `type`, `timestamp` and `data`
};

[[nodiscard]] WebhookEvent webhook_event(std::string type, Time at, const model::Task& task);
[[nodiscard]] WebhookEvent webhook_event(std::string type, Time at, const model::Set& set);
[[nodiscard]] WebhookEvent webhook_event(std::string type, Time at, const FlJob& job);
[[nodiscard]] WebhookEvent ping_event(Time at, const WebhookId& webhook);

}  // namespace vcp::server
