// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/endpoint.hpp"
#include "rest/pagination.hpp"
#include "vcp/base/json.hpp"
#include "webhooks/registry.hpp"

namespace vcp::rest {

inline constexpr Parameter kWebhookId{"id", param::Id<server::WebhookId>{}, "The webhook's id."};

/// Returns the webhook in the request's path. Fails with `not_found` unless the caller may see it.
[[nodiscard]] Result<server::WebhookPtr> find_webhook(WebhookState& api,
                                                      const http::Request& request);

/// Returns a page of a list whose cursor is an id. If another page follows, `records` must have
/// more than `limit` elements.
template <class Records, class Renderer>
[[nodiscard]] http::Response page_by_id(const http::Request& request, const Records& records,
                                        std::size_t limit, Renderer render) {
  std::string items;
  json::Writer writer(items);
  writer.begin_array();
  std::size_t count = 0;
  while (count < records.size() && count < limit && items.size() < kPageBytes) {
    writer.raw(render(*records[count++]));
  }
  writer.end_array();
  std::optional<std::string> next;
  if (count < records.size()) next = records[count - 1]->id.to_string();
  return list_response(request, std::move(items), next);
}

}  // namespace vcp::rest
