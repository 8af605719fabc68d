// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/consumer.hpp"
#include "state/events/event_log.hpp"
#include "state/events/history.hpp"

namespace vcp::server {

/// Stores an event for each status change, and shows it to subscribers once it is durable.
class EventRecorder final : public Consumer {
 public:
  EventRecorder(EventLog& log, const store::Backend& backend) : log_(log), backend_(backend) {}

  Result<> load(RecoveredState& /*stored*/) override { return log_.load(backend_); }
  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;

 private:
  EventLog& log_;
  const store::Backend& backend_;
};

/// Counts the status changes of tasks in the history of the last day.
class HistoryRecorder final : public Consumer {
 public:
  explicit HistoryRecorder(History& history) : history_(history) {}

  void on_commit(scheduler::Changes& changes, CommitCycle& cycle) override;

 private:
  void count_active(Time at, model::TaskStatus status, const model::Task& task);

  History& history_;
};

}  // namespace vcp::server
