// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/ids.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "vcp/scheduler/demand.hpp"
#include "vcp/scheduler/model.hpp"
#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// Tracks nodes, tasks and leases, and decides which node runs which task.
///
/// The scheduler reads no clock, starts no threads and touches no files, so the same calls with the
/// same seed always produce the same decisions. It is not thread-safe.
class Scheduler {
 public:
  Scheduler(Settings settings, Random& random);
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // --- Recovery. Pass in the stored records before calling any other method.

  void restore(std::shared_ptr<Node> node);
  void restore(std::shared_ptr<Set> set);  ///< Must be called before restoring the set's tasks.
  void restore(std::shared_ptr<Task> task);

  /// Remembers a node that was caught and then removed. See Changes::removed_offenders.
  void restore_offender(const Node& node);

  /// Records that a predecessor of a restored task ended without completing.
  void restore_failure(const TaskId& id);
  void restore_epoch(Epoch last);

  /// Makes the ids of new tasks sort after `last` and after those of all restored tasks. This keeps
  /// ids in submission order even if the clock has been set back.
  void restore_last_id(const TaskId& last);

  /// Finishes recovery. Gives each live lease a full term, and each node one heartbeat interval.
  void start(Time now);

  // --- Commands. Each takes effect immediately; `take_changes` returns the resulting changes.

  /// Registers a new node. If `again` is true, re-registers an existing node instead and requeues
  /// the tasks that it had leased. A transient node has lost those, unless it `is_leaving`.
  [[nodiscard]] Result<NodePtr> register_node(Time now, Registration registration, bool again,
                                              bool is_leaving = false);
  [[nodiscard]] Result<> remove_node(Time now, const NodeId& id);
  [[nodiscard]] Result<NodePtr> set_draining(Time now, const NodeId& id, bool draining);

  /// Marks a node that is shutting down as offline, until it registers or sends a heartbeat.
  [[nodiscard]] Result<NodePtr> set_offline(Time now, const NodeId& id);

  /// Records a heartbeat and renews the listed leases, up to their tasks' time limits. A time limit
  /// starts to count when the node has finished preparing the lease.
  [[nodiscard]] Result<HeartbeatReply> heartbeat(Time now, const NodeId& id,
                                                 const Telemetry& telemetry,
                                                 std::span<const LeaseRef> leases);

  /// Lets a node renew its leases beyond their time limits, because one of its results is waiting
  /// for the coordinator's storage and the others may be queued behind it.
  void wait_for_storage(Time now, const NodeId& id, StorageDelay delay);

  /// Opens a poll for up to `max` leases. The response appears in `Changes::polls` by `until`.
  [[nodiscard]] Result<> poll(PollId poll, const NodeId& id, std::uint32_t max, Time until);

  /// Responds immediately to the poll, if it is still open.
  void end_poll(PollId poll);

  /// Responds immediately to all open polls of the node.
  void end_polls(const NodeId& id);

  /// Responds immediately to all open polls. Later polls get an empty response without waiting.
  void close_polls();

  /// Submits a task. Fails with `rate_limited` if the owner has too many pending tasks. If the task
  /// replaces an ended task of its set, `replaced` is the final status of that task.
  [[nodiscard]] Result<TaskPtr> submit(Time now, TaskSpec&& spec,
                                       std::optional<TaskStatus> replaced = std::nullopt);

  /// Submits a task and completes it immediately with the results of `equal`, a completed task.
  [[nodiscard]] Result<TaskPtr> submit_reused(Time now, TaskSpec&& spec, const Task& equal,
                                              Reused reused,
                                              std::optional<TaskStatus> replaced = std::nullopt);

  /// Applies a node's report. Fails with `conflict` if the lease is not live. Repeating a report
  /// succeeds and has no further effect.
  [[nodiscard]] Result<TaskPtr> report(Time now, const Report& report);

  /// Revokes a lease that never reached its node, without penalizing the node or using up a retry.
  /// Does nothing if the lease has already ended.
  void take_back(Time now, const Lease& lease);

  /// Handles a report whose lease is no longer live, even if its task has left the scheduler. If
  /// the lease was lost and other nodes have since agreed on a result, the report counts once for
  /// or against its node. The task is not changed.
  void note_late(Time now, const Report& report);

  /// Lists an active task among the next durable changes, so that the caller can add to its record.
  void touch(Time now, const TaskId& id);

  /// Makes a task that has just been submitted continue the run of `ended`. `progress` is what that
  /// task had in Stretches::resumable, and its states must fit the new task.
  TaskPtr resume(Time now, const TaskId& id, const Task& ended, Stretches progress);

  /// Cancels a task and stores `why` as its detail.
  [[nodiscard]] Result<TaskPtr> cancel(Time now, const TaskId& id,
                                       std::string why = "cancelled by the submitter");

  /// Submits and returns the next segment of each run whose latest segment asked to continue. Call
  /// this after all other methods that can end tasks, and before `take_changes`.
  [[nodiscard]] std::vector<TaskPtr> continue_runs(Time now);

  [[nodiscard]] SetPtr create_set(Time now, SetSpec spec);

  /// Cancels all tasks of a set, which takes several calls to `place` if the set is large. Fails
  /// with `conflict` if the set has ended.
  [[nodiscard]] Result<SetPtr> cancel_set(Time now, const SetId& id);

  /// Allows the tasks of a set to be resubmitted, even if the set was cancelled.
  [[nodiscard]] Result<SetPtr> reopen_set(Time now, const SetId& id);

  /// Removes a set that has ended.
  void forget_set(const SetId& id);

  /// Applies the verdict to a task in verification. Does nothing if the task has already ended.
  void verified(Time now, const TaskId& id, const Verdict& verdict);

  /// Charges the registered node that the offence names, for a task that has ended.
  void convict(Time now, Offence offence);

  /// Charges a node that has been removed. `last` is its last record, whose `last_seen` says when
  /// it left. A later node of its name is not affected, unless it has the same credential.
  void convict_departed(Time now, Node last, Offence offence);

  /// Queues a task whose predecessors have ended. If the task borrows files, `files` replaces its
  /// file list and `lineage` names their sources. Returns null if the task itself has ended.
  [[nodiscard]] TaskPtr begin(Time now, const TaskId& id, TaskFiles files, Lineage lineage = {});

  /// Completes a task that has not run yet with the results of `equal`. Returns null if the task is
  /// not pending.
  TaskPtr complete_reused(Time now, const TaskId& id, const Task& equal, Reused reused);

  // --- Time and placement. These run once for each batch of commands.

  /// Sets how far the wall clock is ahead of the monotonic clock. All times in this interface are
  /// wall-clock times. Call this before the next step whenever the offset changes, so that clock
  /// adjustments make nothing expire early or late.
  void set_clock_ahead(Duration ahead);

  /// Processes the timers that are due: lease expiry, heartbeat timeouts and back-offs.
  void advance(Time now);

  /// Assigns as many pending tasks as possible to polling nodes, and responds to the polls that
  /// have timed out.
  void place(Time now);

  /// Returns the next time at which `advance` or `place` has work to do.
  [[nodiscard]] std::optional<Time> next_event() const;

  /// Returns and clears the accumulated changes. Records with durable changes are stamped with
  /// `commit`. Other records may never be written, so they keep their previous commit number.
  [[nodiscard]] Changes take_changes(std::uint64_t commit);

  // --- Queries.

  [[nodiscard]] TaskPtr find_task(const TaskId& id) const;
  [[nodiscard]] NodePtr find_node(const NodeId& id) const;
  [[nodiscard]] SetPtr find_set(const SetId& id) const;

  /// Returns whether an active task is waiting for this task or set to end, or needs its files.
  [[nodiscard]] bool is_awaited(const WorkId& id) const;

  /// Returns whether `place` still has to cancel the tasks of a set or the successors of a failure.
  [[nodiscard]] bool is_cancelling() const;
  [[nodiscard]] Counts counts() const;

  /// Begins to measure the threads that runnable and running tasks could use, and which of them fit
  /// the pool. The survey looks at every queue, but not at every task.
  [[nodiscard]] DemandSurvey survey_demand(const PoolOffer& pool) const;

  /// Returns how many of the current nodes registered with the join token.
  [[nodiscard]] std::uint64_t nodes_joined_with(const TokenId& token) const;

  /// Returns whether a node with the join token was ever caught with a wrong result.
  [[nodiscard]] bool had_offender(const TokenId& token) const;

  /// Returns the offline nodes that have been silent for long enough to be removed.
  [[nodiscard]] std::vector<NodeId> expired_nodes(Time now) const;

  /// Returns why an active task is waiting. This looks at every node.
  [[nodiscard]] WaitStatus wait_status(Time now, const TaskId& id) const;

  /// Returns the reasons that `wait_status` gives for the first of the tasks, or `nothing` for
  /// those that are not pending. It handles at least one, and stops after a bounded amount of work.
  [[nodiscard]] std::vector<WaitReason> pending_reasons(Time now,
                                                        std::span<const TaskId> ids) const;

  /// Returns the most bytes of content that any one node other than `except` has returned for the
  /// owner's tasks, in results that have not been judged yet.
  [[nodiscard]] std::uint64_t unjudged_bytes(const std::string& owner, const NodeId& except) const;

  /// Returns whether any of the node's leases needs the content, such as a module or an input.
  [[nodiscard]] bool needs_content(const NodeId& node, const Digest& content) const;

  /// Returns whether any of the owner's active tasks needs the content.
  [[nodiscard]] bool uses_content(const std::string& owner, const Digest& content) const;

  /// Returns whether an active task of any owner needs the content.
  [[nodiscard]] bool uses_content(const Digest& content) const;

 private:
  struct Parts;

  Parts& at(Time now);
  void add_handle(std::uint32_t node);
  void vacate(std::uint32_t node, bool may_have_crashed);
  void settle();
  void cancel_abandoned();

  std::unique_ptr<Parts> parts_;
};

}  // namespace vcp::scheduler
