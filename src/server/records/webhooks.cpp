// SPDX-License-Identifier: Apache-2.0
#include "webhooks.hpp"

#include "codec.hpp"

namespace vcp::server {

std::span<const std::string_view> names_of(DeliveryStatus) {
  static constexpr auto kStatuses =
      std::to_array<std::string_view>({"pending", "delivered", "failed"});
  return kStatuses;
}

std::string encode(const Webhook& webhook) { return encode_record(webhook); }
std::string encode(const Delivery& delivery) { return encode_record(delivery); }
std::string encode(const TaggedSet& tagged) { return encode_record(tagged); }

Result<Webhook> decode_webhook(std::string_view bytes) {
  return decode_record<Webhook>(bytes, "webhook");
}

Result<Delivery> decode_delivery(std::string_view bytes) {
  return decode_record<Delivery>(bytes, "webhook delivery");
}

Result<TaggedSet> decode_tagged_set(std::string_view bytes) {
  return decode_record<TaggedSet>(bytes, "tagged set of a webhook");
}

}  // namespace vcp::server
