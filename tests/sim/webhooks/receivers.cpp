// SPDX-License-Identifier: Apache-2.0
#include "receivers.hpp"

#include <utility>

#include "webhooks/commands.hpp"

namespace vcp::sim {

using server::WebhookResponse;

namespace {

/// Longer than a slow call and its slow response together.
constexpr Duration kCallTimeout{10'000};

}  // namespace

Receivers::Receivers(const Stage& stage, WebhookPromises& promises)
    : stage_(stage), promises_(promises), trouble_(0.2 * stage.random.uniform()) {}

void Receivers::attach(Server& server) {
  senders_.push_back(std::make_unique<Sender>(*this, server));
  server.parts().consumers.webhooks.outbox().attach(*senders_.back());
}

void Receivers::subscribe(const std::string& owner) {
  server::Webhook webhook{.owner = owner, .spec = {.set_tasks = stage_.chance(0.5)}};
  for (const std::string_view type : server::kWebhookEvents) {
    if (stage_.chance(0.8)) webhook.spec.events.emplace_back(type);
  }
  stage_.schedule.after(stage_.up_to(15'000), [this, webhook] { create(webhook); });
}

void Receivers::create(const server::Webhook& webhook) {
  stage_.network.call<server::WebhookPtr>(
      {.operation = sending(server::CreateWebhook{webhook})}, Duration(5'000),
      [this, webhook](const Result<server::WebhookPtr>& created) {
        if (created || created.error().code == Code::conflict) return;
        stage_.schedule.after(Duration(1'000), [this, webhook] { create(webhook); });
      });
}

void Receivers::carry(const Sender& sender, const server::WebhookCall& call,
                      server::WebhookSender::Done done) {
  promises_.called(sender.caller, call);
  const bool is_refused = stage_.chance(trouble_);
  const bool is_lost = stage_.chance(trouble_);
  const Duration there = delay();
  // If something is lost, it is the call or its response.
  if (!is_refused && (!is_lost || stage_.chance(0.5))) {
    stage_.schedule.after(there, [this, call] { promises_.received(call); });
  }
  Result<WebhookResponse> response = WebhookResponse{.status = 200};
  if (is_lost) {
    response = fail(Code::timed_out, "no response");
    stage_.promises.reach(Path::call_lost);
  } else if (is_refused) {
    response = WebhookResponse{.status = 503, .retry_after = stage_.up_to(3'000)};
    stage_.promises.reach(Path::call_refused);
  }
  const auto respond = [this, caller = sender.caller, id = call.delivery->id, response,
                        has_failed = is_lost || is_refused, done = std::move(done)] {
    if (has_failed) promises_.failed(caller, id);
    done(response);
  };
  stage_.schedule.after(is_lost ? kCallTimeout : there + delay(),
                        sender.server.in_this_life(respond));
}

Duration Receivers::delay() const { return stage_.up_to(stage_.chance(trouble_) ? 4'000 : 30); }

}  // namespace vcp::sim
