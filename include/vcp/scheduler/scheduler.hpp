// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "vcp/base/ids.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/scheduler/model.hpp"

namespace vcp::scheduler {

/// The scheduling weight and the quotas of one owner.
struct OwnerPolicy {
  double weight = 1;  ///< The owner's share within a priority is proportional to this.
  std::uint64_t max_pending = UINT64_MAX;
  std::uint64_t max_running = UINT64_MAX;
  // The coordinator, not the scheduler, enforces the following limits.
  std::uint64_t max_stored_bytes = UINT64_MAX;  ///< Bytes in the content store.
  std::uint64_t max_objects = UINT64_MAX;       ///< Modules, blobs, circuits and FL client tokens.
  std::uint64_t max_fl_jobs = UINT64_MAX;

  friend bool operator==(const OwnerPolicy&, const OwnerPolicy&) = default;
};

struct Settings {
  Duration lease_ttl{30'000};
  Duration heartbeat_interval{10'000};
  std::uint32_t missed_heartbeats = 3;  ///< A node that misses this many is offline.
  Duration retry_backoff{100};          ///< Doubles with each failure, with jitter.
  Duration max_retry_backoff{30'000};
  /// How long a node may prepare a lease before the task's time limit starts to count.
  Duration max_preparation = std::chrono::hours(1);
  Duration prefer_other_node{2'000};   ///< How long a retry avoids nodes where the task failed.
  std::uint32_t max_placements = 100;  ///< Limit per task, regardless of how its leases ended.
  std::uint32_t poison_nodes = 3;      ///< A task fails once its lease was lost on this many nodes.
  std::optional<Duration> forget_nodes_after = {};  ///< If set, nodes silent this long are removed.
  Strategy strategy = Strategy::weighted;           ///< Default for tasks that do not specify one.
  Duration gang_patience{2'000};     ///< How long a gang waits before it reserves nodes.
  std::uint32_t trusted_after = 10;  ///< Consecutive confirmed results that adaptive quorums need.
  double recheck_cost = 1;  ///< For `automatic`: the cost of a recheck, relative to a node's run.
  double coalition = 0.01;  ///< For `automatic`: the fraction of nodes assumed to collude.
  OwnerPolicy any_owner;
  std::map<std::string, OwnerPolicy> owners;  ///< Per-owner overrides of `any_owner`.

  [[nodiscard]] const OwnerPolicy& policy(const std::string& owner) const;
};

/// Identifies a poll: a node's open request for leases.
enum class PollId : std::uint64_t {};

/// A lease and its task, as delivered to a node.
struct Offer {
  TaskPtr task;
  Lease lease;
  Time deadline;
};

/// The response to a poll. It contains no offers if the poll timed out.
struct PollResponse {
  PollId poll{};
  std::vector<Offer> offers;
};

/// A node's report on how a lease ended.
struct Report {
  TaskId task;
  NodeId node;
  Epoch epoch{};
  std::uint32_t rank = 0;
  RunStatus outcome = RunStatus::ok;
  std::string detail;
  TaskResult result;
  bool unfit = false;       ///< The node handed the task back and can never run it.
  bool over_quota = false;  ///< The owner's storage quota caused `output_too_large`.
};

struct LeaseRef {
  TaskId task;
  Epoch epoch{};
  std::optional<double> progress = {};  ///< From 0 to 1, as reported by the node.
  bool preparing = false;               ///< The node is still downloading or compiling.
};

struct HeartbeatReply {
  NodePtr node;
  std::vector<LeaseRef> cancelled;  ///< Leases that the node listed but does not hold.
};

/// Verification counters since startup.
struct TrustCounts {
  std::uint64_t confirmed = 0;            ///< Results that matched other nodes or a recheck.
  std::uint64_t disputed = 0;             ///< Results that were found to be wrong.
  std::uint64_t rechecked = 0;            ///< Tasks that the coordinator reran.
  std::uint64_t spot_checks = 0;          ///< Spot checks of trusted nodes.
  std::uint64_t accepted_adaptively = 0;  ///< Results of trusted nodes accepted unchecked.
};

/// Totals over all tasks and nodes, updated with each change.
struct Counts {
  std::uint64_t pending = 0;
  std::uint64_t running = 0;
  std::uint64_t verifying = 0;
  std::array<std::uint64_t, 4> nodes{};  ///< Indexed by NodeStatus.
  std::uint64_t cores = 0;               ///< CPU cores of all nodes that are not offline.
  std::uint64_t health_micros = 0;       ///< Sum of all nodes' health scores, in millionths.
  std::uint64_t error_nanos = 0;         ///< Sum of all nodes' error rates, in billionths.
  TrustCounts trust;

  /// One node's contribution to the totals.
  struct Contribution {
    NodeStatus status = NodeStatus::online;
    std::uint64_t cores = 0;
    std::uint64_t health_micros = 0;
    std::uint64_t error_nanos = 0;
  };
  [[nodiscard]] static Contribution of(const Node& node);
  void add(const Contribution& node);
  void subtract(const Contribution& node);

  [[nodiscard]] std::uint64_t all_nodes() const;
  [[nodiscard]] double average_health() const;  ///< Returns 0 if there are no nodes.
};

/// A status change of a task or a node.
struct Transition {
  struct OfTask {
    TaskId task;
    std::shared_ptr<const TaskSpec> spec;
    TaskStatus status;
  };
  struct OfNode {
    NodeId node;
    NodeStatus status;
  };

  Time at;
  std::variant<OfTask, OfNode> subject;
};

/// The reason why a task is waiting.
enum class WaitReason : std::uint8_t {
  nothing,
  result,
  verification,
  back_off,
  eligible_nodes,
  free_slots,
  quota,
  reservation,  ///< Suitable nodes are reserved for a gang, or this gang is still reserving nodes.
  turn,
  other_tasks,  ///< Some of its predecessors have not ended.
};
[[nodiscard]] std::span<const std::string_view> names_of(WaitReason);
[[nodiscard]] std::string_view to_string(WaitReason reason);

/// Describes why a task is waiting, and its position in the queue.
struct WaitStatus {
  WaitReason waiting_for = WaitReason::nothing;
  std::optional<std::uint64_t> position = {};  ///< Tasks ahead, by priority and submission order.
  std::optional<Time> until = {};              ///< The end of the back-off.
  std::uint64_t nodes_reserved = 0;            ///< Nodes reserved for this gang so far.
  std::vector<Epoch> preparing = {};  ///< Leases whose nodes are still downloading or compiling.
  std::vector<TaskId> tasks_before = {};  ///< Tasks that must end first.
  std::vector<SetId> sets_before = {};    ///< Sets that must end first.
};

/// The outcome of the coordinator's verification of a task.
struct Verdict {
  struct Refusal {
    Epoch epoch{};
    RunStatus reason = RunStatus::refuted;
    std::string detail;
  };
  std::vector<Refusal> refused;                 ///< Results that failed verification.
  std::string undecided = {};                   ///< Why no decision was possible, or empty.
  std::shared_ptr<const TaskResult> assembled;  ///< The combined result of a gang.
  std::vector<CoordinatorRun> runs = {};        ///< One run for each rank in `ranks_to_run`.
  std::vector<Epoch> same_engine = {};          ///< Results that declare the coordinator's engine.
  Duration wasted_time{0};  ///< If undecided: time spent on runs that timed out.
};

/// Returns the ranks that the coordinator must run itself to verify the task.
[[nodiscard]] std::vector<std::uint32_t> ranks_to_run(const Task& task);

/// A changed record, and whether it must be written to the store. Changes such as renewals and
/// telemetry are kept in memory only.
template <class Ptr>
struct Change {
  Ptr record;
  bool durable = true;
};

/// The task is mutable so that the caller can add its receipt before publishing it to readers.
using TaskChange = Change<std::shared_ptr<Task>>;

/// Everything that happened since the last `take_changes`: the records to store and publish, and
/// the poll responses to send once those records are durable.
struct Changes {
  std::vector<TaskChange> tasks;
  std::vector<Change<SetPtr>> sets;
  std::vector<SetId> removed_sets;
  std::vector<Change<NodePtr>> nodes;
  std::vector<NodeId> removed_nodes;
  std::vector<PollResponse> polls;
  /// The owner and digest of each piece of content that a record has stopped referring to.
  std::vector<std::pair<std::string, Digest>> dropped_contents;
  std::vector<TaskPtr> to_verify;       ///< Call `Scheduler::verified` for each.
  std::vector<TaskPtr> to_begin;        ///< Predecessors ended; call `Scheduler::begin` for each.
  std::vector<Transition> transitions;  ///< In chronological order.
  std::optional<Epoch> last_epoch;      ///< Set if new epochs were issued.
};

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
  /// the tasks that it had leased.
  [[nodiscard]] Result<NodePtr> register_node(Time now, Registration registration, bool again);
  [[nodiscard]] Result<> remove_node(Time now, const NodeId& id);
  [[nodiscard]] Result<NodePtr> set_draining(Time now, const NodeId& id, bool draining);

  /// Marks a node that is shutting down as offline, until it registers or sends a heartbeat.
  [[nodiscard]] Result<NodePtr> set_offline(Time now, const NodeId& id);

  /// Records a heartbeat and renews the listed leases, up to their tasks' time limits. A time limit
  /// starts to count when the node has finished preparing the lease.
  [[nodiscard]] Result<HeartbeatReply> heartbeat(Time now, const NodeId& id,
                                                 const Telemetry& telemetry,
                                                 std::span<const LeaseRef> leases);

  /// Opens a poll for up to `max` leases. The response appears in `Changes::polls` by `until`.
  [[nodiscard]] Result<> poll(PollId poll, const NodeId& id, std::uint32_t max, Time until);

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
  [[nodiscard]] const Counts& counts() const;

  /// Returns how many of the current nodes registered with the join token.
  [[nodiscard]] std::uint64_t nodes_joined_with(const TokenId& token) const;

  /// Returns the offline nodes that have been silent for long enough to be removed.
  [[nodiscard]] std::vector<NodeId> expired_nodes(Time now) const;

  /// Returns why an active task is waiting. `eligible` is the number of nodes that could run it,
  /// and `with_room` is how many of them have room for it now.
  [[nodiscard]] WaitStatus wait_status(Time now, const TaskId& id, std::uint64_t eligible,
                                       std::uint64_t with_room) const;

  /// Returns whether any of the node's leases needs the content, such as a module or an input.
  [[nodiscard]] bool needs_content(const NodeId& node, const Digest& content) const;

  /// Returns whether any of the owner's active tasks needs the content.
  [[nodiscard]] bool uses_content(const std::string& owner, const Digest& content) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// Handles a report whose lease is no longer live. Returns the task if the report duplicates one
/// that was already applied, and fails with `conflict` otherwise.
[[nodiscard]] Result<TaskPtr> handle_late_report(const TaskPtr& task, const Report& report);

/// Tests a node against one constraint, ignoring its status and its free slots and memory.
/// `constraints` lists all checks, with the names and in the order that `explain` shows.
struct ConstraintCheck {
  std::string_view name;
  bool (*passes)(const Node& node, const Constraints& wanted);
};
[[nodiscard]] std::span<const ConstraintCheck> constraints();
[[nodiscard]] bool meets(const Node& node, const BoxedDefault<Constraints>& wanted);

/// Returns whether the node's current state allows it to receive new work.
[[nodiscard]] bool accepts_work(const Node& node);

/// Returns whether the node has enough memory for the task when it is idle.
[[nodiscard]] bool has_memory(const Node& node, const TaskSpec& spec);

/// Returns whether the node currently has a free slot and enough memory for the task.
[[nodiscard]] bool has_room(const Node& node, const TaskSpec& spec);

}  // namespace vcp::scheduler
