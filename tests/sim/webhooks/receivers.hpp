// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/machine.hpp"
#include "webhook_promises.hpp"

namespace vcp::sim {

/// The receivers of webhooks, and the network that leads to them. Until it is calm, they refuse and
/// delay calls, and lose calls and responses. A call that is on its way outlives its server.
class Receivers {
 public:
  Receivers(const Stage& stage, WebhookPromises& promises);

  /// Gives a server that has just booted its sender. This object must outlive the server's calls.
  void attach(Server& server);

  /// Creates a webhook for some types of event, and tries again until that is acknowledged.
  void subscribe(const std::string& owner);

  void calm_down() { trouble_ = 0; }

 private:
  /// The sender of one server, from its boot to its crash.
  struct Sender final : server::WebhookSender {
    Sender(Receivers& to, Server& from)
        : receivers(to), server(from), caller(to.promises_.new_caller()) {}

    [[nodiscard]] Result<> check(std::string_view /*url*/) const override { return {}; }
    void send(server::WebhookCall call, Done done) override {
      receivers.carry(*this, call, std::move(done));
    }

    Receivers& receivers;
    Server& server;
    const std::uint64_t caller;
  };

  void create(const server::Webhook& webhook);
  void carry(const Sender& sender, const server::WebhookCall& call,
             server::WebhookSender::Done done);
  [[nodiscard]] Duration delay() const;

  const Stage& stage_;
  WebhookPromises& promises_;
  double trouble_;  ///< the chance of each kind of fault, per call
  std::vector<std::unique_ptr<Sender>> senders_;
};

}  // namespace vcp::sim
