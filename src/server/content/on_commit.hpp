// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/consumer.hpp"
#include "engine/gate.hpp"

namespace vcp::server {

/// Counts the references that the scheduler has added and dropped, removes unreferenced files, and
/// stores each owner's usage.
class ContentAccounting final : public Consumer {
 public:
  ContentAccounting(Services& services, store::Backend& backend, const DurableGate& gate)
      : services_(services), backend_(backend), gate_(gate) {}

  Result<> load(RecoveredState& stored) override;
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
  void roll_back(RecoveredState& stored) override;

 private:
  void remove_unreferenced(CommitCycle& cycle);

  Services& services_;
  store::Backend& backend_;
  const DurableGate& gate_;
};

}  // namespace vcp::server
