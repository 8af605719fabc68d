// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string_view>

#include "registry.hpp"

namespace vcp::server {

struct WebhookCall {
  WebhookPtr webhook;
  DeliveryPtr delivery;
};

struct WebhookResponse {
  std::uint32_t status = 0;
  Duration retry_after = {};
};

/// Makes the HTTP requests of webhooks. Tests replace it. Thread-safe.
class WebhookSender {
 public:
  using Done = std::function<void(Result<WebhookResponse>)>;

  virtual ~WebhookSender() = default;

  /// Fails if the URL is malformed or may not be called.
  [[nodiscard]] virtual Result<> check(std::string_view url) const = 0;

  /// Signs and posts a delivery without blocking. Calls `done` on any thread, unless the sender is
  /// destroyed first.
  virtual void send(WebhookCall call, Done done) = 0;
};

}  // namespace vcp::server
