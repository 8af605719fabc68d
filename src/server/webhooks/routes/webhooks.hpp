// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/endpoint.hpp"
#include "webhooks/registry.hpp"

namespace vcp::rest {

inline constexpr Parameter kWebhookId{"id", param::Id<server::WebhookId>{}, "The webhook's id."};

/// Returns the webhook in the request's path. Fails with `not_found` unless the caller may see it.
[[nodiscard]] Result<server::WebhookPtr> find_webhook(WebhookState& api,
                                                      const http::Request& request);

}  // namespace vcp::rest
