// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "engine/command_queue.hpp"
#include "engine/consumer.hpp"
#include "outbox.hpp"

namespace vcp::server {

/// Queues a delivery for whatever has ended, and starts the calls that are due. A call waits until
/// its cycle is durable, so that no receiver hears of anything that a crash could undo.
class WebhookDispatcher final : public Consumer {
 public:
  WebhookDispatcher(Services& services, CommandQueue& queue, const WebhookOptions& options)
      : clock_(services.clock), queue_(queue), outbox_(services, options) {}

  [[nodiscard]] WebhookOutbox& outbox() { return outbox_; }

  Result<> load(RecoveredState& /*stored*/) override { return outbox_.load(); }

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override {
    if (!outbox_.registry().empty()) dispatch(changes, cycle);
  }

  [[nodiscard]] std::optional<Time> next_wake() const override {
    return is_closed_ ? std::nullopt : outbox_.next_due();
  }

  void close(CommitCycle& /*cycle*/) override { is_closed_ = true; }
  void roll_back(RecoveredState& stored) override;

 private:
  void dispatch(const scheduler::Changes& changes, CommitCycle& cycle);
  void start_call(const WebhookCall& call);

  const Clock& clock_;
  CommandQueue& queue_;
  WebhookOutbox outbox_;
  bool is_closed_ = false;
};

[[nodiscard]] inline WebhookOutbox& outbox_of(Transaction& transaction) {
  return transaction.consumer<WebhookDispatcher>().outbox();
}

}  // namespace vcp::server
