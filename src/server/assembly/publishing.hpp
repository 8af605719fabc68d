// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/consumer.hpp"
#include "engine/gate.hpp"

namespace vcp::server {

/// Writes the changed nodes, sets and tasks to the batch.
class RecordWriter final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
};

/// Writes the index entries by which stored tasks are listed, and found for reuse or by proof.
class TaskIndexer final : public Consumer {
 public:
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;
};

/// Shows the changed records to readers, and wakes those that follow a changed task's log.
class ViewPublisher final : public Consumer {
 public:
  ViewPublisher(Services& services, const scheduler::Scheduler& scheduler, const DurableGate& gate)
      : views_(services.views),
        live_logs_(services.live_logs),
        scheduler_(scheduler),
        gate_(gate) {}

  Result<> load(RecoveredState& stored) override;
  void start(const scheduler::Changes& changes) override { publish(changes); }
  void on_commit(scheduler::Changes& changes, CommitCycle& /*cycle*/) override { publish(changes); }
  void roll_back(RecoveredState& stored) override;

 private:
  void publish(const scheduler::Changes& changes);
  void assign_catalogs(RecoveredState& stored);

  Views& views_;
  LiveLogs& live_logs_;
  const scheduler::Scheduler& scheduler_;
  const DurableGate& gate_;
};

}  // namespace vcp::server
