// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <thread>

#include "vcp/client/guarded_http.hpp"
#include "webhooks/sender.hpp"

namespace vcp::daemon {

/// Posts deliveries with the headers of the Standard Webhooks specification. All calls share one
/// event loop on a thread of its own, so their handshakes delay no request to the server.
class SigningSender final : public server::WebhookSender {
 public:
  SigningSender(const client::GuardedHttp::Options& options, const Clock& clock);

  /// Abandons the calls in progress. The next coordinator repeats them.
  ~SigningSender() override;

  [[nodiscard]] Result<> check(std::string_view url) const override;
  void send(server::WebhookCall call, Done done) override;

 private:
  Async<void> post(server::WebhookCall call, Done done);

  const client::AllowedHosts hosts_;
  const Clock& clock_;
  asio::io_context io_;
  asio::executor_work_guard<Executor> work_{io_.get_executor()};

  // --- Accessed only by the thread.
  client::GuardedHttp http_;
  std::size_t calls_ = 0;
  bool is_closed_ = false;

  std::jthread thread_;
};

}  // namespace vcp::daemon
