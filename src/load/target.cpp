// SPDX-License-Identifier: Apache-2.0
#include "target.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "vcp/base/try.hpp"
#include "vcp/client/blocking.hpp"

namespace vcp::load {

Result<std::unique_ptr<Target>> Target::open(const client::SessionOptions& options,
                                             std::optional<std::chrono::seconds> timeout) {
  VCP_TRY_ASSIGN(const auto urls, client::parse_urls(options.server));
  std::unique_ptr<Target> target(new Target());
  asio::io_context& io = target->io_;
  target->timeout_ = timeout;
  target->token_ = options.token;
  VCP_TRY_ASSIGN(target->http_, client::Http::open(io, urls, options.ca_file, options.authority));
  target->api_ = std::make_unique<client::Api>(io, *target->http_, options.token, target->random_);
  // Only the leader serves this call, and the client then stays with it.
  if (urls.size() > 1) VCP_TRY(target->call({.target = "/cluster/stats"}));
  VCP_TRY_ASSIGN(target->peer_, Peer::find(io, target->http_->url(), options));
  target->host_ = target->peer_.url.authority();
  return target;
}

Request Target::request(std::string_view method, std::string_view target,
                        std::string_view content_type, std::string_view body) const {
  return {.method = method,
          .target = target,
          .host = host_,
          .bearer = token_,
          .content_type = content_type,
          .body = body,
          .prefix = peer_.url.path};
}

void Target::run() {
  io_.restart();
  io_.run();
}

Result<json::Value> Target::call(client::Request request, std::chrono::seconds wait) {
  request.timeout = patience() + wait;
  VCP_TRY_ASSIGN(auto response, client::wait_for(io_, api_->call(std::move(request))));
  body_ = response.body.empty() ? "null" : std::move(response.body);
  return document_.parse(body_);
}

Result<json::Value> Target::call_patiently(client::Verb verb, const std::string& target,
                                           std::chrono::seconds wait, const OnSetback& on_setback) {
  const Moment deadline = Clock::now() + patience();
  while (true) {
    auto body = call({.verb = verb, .target = target}, wait);
    if (body || !client::is_transient(body.error().code)) return body;
    if (on_setback && !on_setback(body.error())) return body;
    const auto pause = std::max(api_->asked_pause(), std::chrono::milliseconds(100));
    if (Clock::now() + pause > deadline) return body;
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace vcp::load
