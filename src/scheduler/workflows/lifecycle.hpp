// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "clock.hpp"
#include "draws/credits.hpp"
#include "draws/draws.hpp"
#include "placement/backlog.hpp"
#include "placement/dependencies.hpp"
#include "placement/prefetch.hpp"
#include "placement/refusals.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"
#include "setbacks.hpp"
#include "vcp/base/random.hpp"
#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Retries and ends tasks.
class Lifecycle {
 public:
  struct Parts {
    const Settings& settings;
    const StepClock& clock;
    Random& random;
    Nodes& nodes;
    Tasks& tasks;
    Leases& leases;
    Draws& draws;
    Credits& credits;
    Prefetch& prefetch;
    Backlog& backlog;
    Refusals& refusals;
    Dependencies& dependencies;
  };
  explicit Lifecycle(const Parts& parts) : parts_(parts) {}

  // --- Ending tasks

  void complete(TaskEntry& entry);

  /// Completes a task that has not run with the results of `equal`, a completed task.
  void complete_reused(TaskEntry& entry, const Task& equal, Reused reused);
  void fail(TaskEntry& entry, RunStatus reason, std::string detail);
  void cancel(TaskEntry& entry, std::string why);

  /// Stops running a task. It fails, unless it has its quorum already.
  void give_up(TaskEntry& entry, RunStatus reason, std::string detail);

  /// Returns the tasks that get no more runs, and must be settled with the results they have.
  [[nodiscard]] std::vector<TaskId> take_to_settle() { return std::exchange(to_settle_, {}); }
  [[nodiscard]] bool has_to_settle() const { return !to_settle_.empty(); }

  // --- Retrying tasks

  /// Records that an ended lease produced no result, then either retries or fails its task.
  /// setbacks.hpp decides whether that uses up a retry.
  void fail_attempt(TaskEntry& entry, const Lease& lease, RunStatus outcome, std::string detail);

  /// Requeues a task if it needs another run, without a delay and without using up a retry.
  void run_again(TaskEntry& entry) { requeue(entry, Duration::zero()); }

  /// Requeues a task after a back-off that depends on its number of failures, which must not be 0.
  void retry(TaskEntry& entry);
  [[nodiscard]] bool retries_exhausted(const TaskEntry& entry) const;

  /// Requeues a task that a node handed back, without using up a retry.
  void hand_back(TaskEntry& entry, const Lease& lease, const Report& report);

  /// Requeues a task with checkpoints whose owner had no room for what a node reported. The delay
  /// gives the owner days to make room before the task runs out of placements.
  void wait_for_quota(TaskEntry& entry, const Lease& lease, const Report& report);

  /// Ends a lease and requeues its task, without penalizing the node or using up a retry. Does
  /// nothing if the lease has already ended.
  void revoke(Epoch epoch, std::string why);

  /// Ends a lease for which Leases::can_take_back holds, and queues its task at once. That costs
  /// the task nothing, and the node only some of its window.
  void take_back_prefetched(Epoch epoch, std::string why);

  /// Revokes a lease that its node has given up by registering again. A transient node has lost
  /// the task if `may_have_crashed`.
  void abandon(Epoch epoch, bool may_have_crashed);

  /// Ends each lease whose deadline has passed as a failed attempt.
  void expire_leases();

 private:
  void end(TaskEntry& entry, TaskStatus status);
  setbacks::Charge charge(TaskEntry& entry, const Lease& lease, RunStatus outcome,
                          std::string detail, setbacks::Circumstances circumstances);
  void spare(TaskEntry& entry);
  void requeue(TaskEntry& entry, Duration delay);
  void restart_gang(TaskEntry& entry);
  bool note_if_cut_short(TaskEntry& entry, const Lease& lease);
  [[nodiscard]] bool is_on_transient_node(const Lease& lease) const;
  [[nodiscard]] Duration back_off(std::size_t doublings) const;

  const Parts parts_;
  std::vector<TaskId> to_settle_;
};

}  // namespace vcp::scheduler
