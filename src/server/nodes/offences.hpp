// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <unordered_set>

#include "engine/consumer.hpp"
#include "state/nodes/offenders.hpp"

namespace vcp::server {

/// Makes it known that a node was caught: in the log, as an event, and in the view of offenders.
class OffenceReporter final : public Consumer {
 public:
  OffenceReporter(Offenders& offenders, const Clock& clock)
      : offenders_(offenders), clock_(clock) {}

  Result<> load(RecoveredState& stored) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void sweep(Transaction& /*transaction*/) override { log_omitted(); }

 private:
  [[nodiscard]] bool may_log(const NodeId& node);
  void log_omitted();

  Offenders& offenders_;
  const Clock& clock_;
  Time interval_end_;                  // on the steady clock
  std::unordered_set<NodeId> logged_;  // in the current interval
  std::uint64_t omitted_ = 0;
};

}  // namespace vcp::server
