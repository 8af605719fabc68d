// SPDX-License-Identifier: Apache-2.0
#include "signing_sender.hpp"

#include <openssl/hmac.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::daemon {

namespace {

/// Keeps a receiver's Retry-After from overflowing in milliseconds.
constexpr std::chrono::seconds kLongestRetryAfter = std::chrono::days(365);

std::string webhook_signature(const std::string& key, const std::string& content) {
  Digest signature;
  const auto* const made = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                                reinterpret_cast<const unsigned char*>(content.data()),
                                content.size(), signature.bytes.data(), nullptr);
  VCP_CHECK(made != nullptr);
  return "v1," + to_base64(signature.view());
}

client::GuardedHttp::Headers signature_headers(const server::WebhookCall& call, Time now) {
  const std::string id = call.delivery->id.to_string();
  const std::string timestamp = std::to_string(std::chrono::system_clock::to_time_t(now));
  const std::string content = id + '.' + timestamp + '.' + call.delivery->payload;
  std::string signatures = webhook_signature(call.webhook->secret, content);
  if (call.webhook->has_two_secrets(now)) {
    signatures.append(" ").append(webhook_signature(call.webhook->previous_secret, content));
  }
  return {{"webhook-id", id}, {"webhook-timestamp", timestamp}, {"webhook-signature", signatures}};
}

std::unexpected<Error> naming_webhook_hosts(Error error) {
  if (error.code == Code::forbidden) error.message += "; the operator can list it in webhook_hosts";
  return std::unexpected(std::move(error));
}

}  // namespace

SigningSender::SigningSender(const client::GuardedHttp::Options& options, const Clock& clock)
    : hosts_(options.hosts), clock_(clock), http_(io_, options), thread_([this] {
        // Cancelled calls must end before their client is destroyed.
        while (!is_closed_ || calls_ > 0) io_.run_one();
      }) {}

SigningSender::~SigningSender() {
  asio::post(io_, [this] {
    is_closed_ = true;
    http_.close();
  });
}

Result<> SigningSender::check(std::string_view url) const {
  const Result<client::Url> admitted = hosts_.admit(url);
  if (!admitted) return naming_webhook_hosts(admitted.error());
  return {};
}

void SigningSender::send(server::WebhookCall call, Done done) {
  asio::co_spawn(io_, post(std::move(call), std::move(done)), [](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
  });
}

Async<void> SigningSender::post(server::WebhookCall call, Done done) {
  const client::GuardedHttp::Headers headers = signature_headers(call, clock_.now());
  const std::string id = call.delivery->id.to_string();
  // With a key, the client sends the request again if a reused connection turns out to be closed.
  const client::Request request{.verb = client::Verb::post,
                                .body = call.delivery->payload,
                                .content_type = "application/json",
                                .idempotency_key = id};
  ++calls_;
  const auto response = co_await http_.send(call.webhook->spec.url, request, headers);
  --calls_;
  if (is_closed_) co_return;
  if (!response) co_return done(naming_webhook_hosts(response.error()));
  const auto retry_after = response->retry_after.value_or(std::chrono::seconds(0));
  done(server::WebhookResponse{.status = response->status,
                               .retry_after = std::min(retry_after, kLongestRetryAfter)});
}

}  // namespace vcp::daemon
