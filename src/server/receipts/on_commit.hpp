// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/consumer.hpp"
#include "state/receipts/receipt_log.hpp"

namespace vcp::server {

/// Issues a receipt for each task that completes, and signs checkpoints of the log.
class ReceiptIssuer final : public Consumer {
 public:
  ReceiptIssuer(ReceiptLog& log, const Clock& clock) : log_(log), clock_(clock) {}

  Result<> load(RecoveredState& /*stored*/) override { return log_.load(); }
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  [[nodiscard]] std::optional<Time> next_wake() const override { return log_.due(); }

 private:
  void sign_if_due(CommitCycle& cycle);

  ReceiptLog& log_;
  const Clock& clock_;
};

}  // namespace vcp::server
