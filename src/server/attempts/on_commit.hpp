// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "engine/consumer.hpp"

namespace vcp::server {

/// The most bytes of logs that a task keeps of all its attempts without a result.
inline constexpr std::uint64_t kMaxAttemptLogBytes = 256 << 10;

/// Stores the logs that nodes have sent to followers, and keeps the logs in each task's history
/// within kMaxAttemptLogBytes and the owner's quota. Later attempts take precedence.
class AttemptLogs final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void close(CommitCycle& cycle) override;
};

/// Adds the log of a late report to a cancelled task, within the same limits. Does nothing unless
/// the lease was the sender's and was cancelled, or if its whole log has arrived before.
[[nodiscard]] Result<> keep_late_log(Transaction& transaction, const model::Task& ended,
                                     const scheduler::Report& report);

}  // namespace vcp::server
