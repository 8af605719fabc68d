// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "channel.hpp"
#include "prepared.hpp"
#include "vcp/base/json.hpp"
#include "vcp/client/session.hpp"

namespace vcp::load {

/// The server under load, and a bearer's way to it. One thread.
class Target {
 public:
  /// Hears of a failure that may pass, and returns whether to try again.
  using OnSetback = std::function<bool(const Error& error)>;

  /// Finds the server's address or, among several servers, the leader's; blocks.
  [[nodiscard]] static Result<std::unique_ptr<Target>> open(
      const client::SessionOptions& options, std::optional<std::chrono::seconds> timeout);

  [[nodiscard]] asio::io_context& io() { return io_; }
  [[nodiscard]] const Peer& peer() const { return peer_; }

  /// Returns how long a request of the load may take.
  [[nodiscard]] std::chrono::seconds response_timeout() const {
    return timeout_.value_or(std::chrono::seconds(90));
  }

  /// Returns the limit of all other waits: for a connection, a call, or the next task to end.
  [[nodiscard]] std::chrono::seconds patience() const {
    return timeout_.value_or(std::chrono::seconds(30));
  }

  /// Returns a request of the load. It lives as long as the target and its arguments.
  [[nodiscard]] Request request(std::string_view method, std::string_view target,
                                std::string_view content_type = {},
                                std::string_view body = {}) const;

  /// Runs the load that has been started, until it has ended.
  void run();

  /// Calls the API outside the measurement, and returns the response's body, which lives until the
  /// next call. `wait` is the time for which the request asks the server to wait.
  [[nodiscard]] Result<json::Value> call(client::Request request, std::chrono::seconds wait = {});

  /// Does the same, but outlasts a restart, or a rate limit that the load has used up.
  [[nodiscard]] Result<json::Value> call_patiently(client::Verb verb, const std::string& target,
                                                   std::chrono::seconds wait = {},
                                                   const OnSetback& on_setback = {});

 private:
  Target() = default;

  asio::io_context io_{1};
  SystemRandom random_;
  std::unique_ptr<client::Http> http_;
  std::unique_ptr<client::Api> api_;
  Peer peer_;
  std::string host_;
  std::string token_;
  std::optional<std::chrono::seconds> timeout_;
  std::string body_;
  json::Document document_;
};

}  // namespace vcp::load
