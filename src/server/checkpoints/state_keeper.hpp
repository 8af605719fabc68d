// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "engine/consumer.hpp"

namespace vcp::server {

/// Nothing is kept if either limit is zero.
struct StateLimits {
  Duration time{0};
  std::uint64_t bytes = 0;  ///< for all owners together
};

/// Keeps the last verified states of unsuccessful tasks. They must never cause a refusal, so they
/// count against no owner's quota, and are dropped when the disk has no room for other data.
class StateKeeper final : public Consumer {
 public:
  StateKeeper(Services& services, const StateLimits& limits)
      : services_(services), limits_(limits) {}

  [[nodiscard]] Result<> load(RecoveredState& stored) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  [[nodiscard]] std::optional<Time> next_wake() const override { return next_check_; }

 private:
  [[nodiscard]] ResumableState summary_of(const ResumableRecord& record,
                                          std::size_t record_bytes) const;
  void keep(Transaction& transaction, model::Task& task);
  void drop_surplus(Transaction& transaction);

  Services& services_;
  const StateLimits limits_;
  std::optional<Time> next_check_;  ///< on the steady clock; unset while nothing is kept
};

/// Deletes the state that is kept for a task, if there is one.
void drop_resumable_state(Transaction& transaction, const TaskId& task);

}  // namespace vcp::server
