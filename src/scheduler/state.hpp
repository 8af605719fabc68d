// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "queues/borrowers.hpp"
#include "queues/queues.hpp"
#include "queues/ready.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::scheduler {

/// A queue of timers, ordered by expiry time.
template <class Key>
class TimerQueue {
 public:
  void set(Time at, Key key) { entries_.emplace(at, std::move(key)); }
  void drop(Time at, const Key& key) { entries_.erase({at, key}); }

  /// Removes the earliest timer that is due and returns its key, or nullopt if none is due.
  [[nodiscard]] std::optional<Key> take_due(Time now) {
    if (entries_.empty() || entries_.begin()->first > now) return std::nullopt;
    return std::move(entries_.extract(entries_.begin()).value().second);
  }

  [[nodiscard]] std::optional<Time> next() const {
    if (entries_.empty()) return std::nullopt;
    return entries_.begin()->first;
  }

 private:
  std::set<std::pair<Time, Key>> entries_;
};

/// A TimerQueue with at most one timer per key, which can be cancelled by key alone. Optimized for
/// being empty most of the time.
template <class Key>
class KeyedTimers {
 public:
  void set(Time at, const Key& key) {
    drop(key);
    times_.emplace(key, at);
    timers_.set(at, key);
  }

  void drop(const Key& key) {
    if (times_.empty()) return;
    if (const auto time = times_.extract(key)) timers_.drop(time.mapped(), key);
  }

  [[nodiscard]] std::optional<Key> take_due(Time now) {
    std::optional<Key> due = timers_.take_due(now);
    if (due) times_.erase(*due);
    return due;
  }

  [[nodiscard]] std::optional<Time> next() const { return timers_.next(); }

  /// Returns when the key's timer is due, or nullopt if it has none.
  [[nodiscard]] std::optional<Time> of(const Key& key) const {
    const auto found = times_.find(key);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  TimerQueue<Key> timers_;
  std::unordered_map<Key, Time> times_;
};

/// A copy-on-write record. It is modified in place until it is published, and copied after that.
template <class Record>
struct Entry {
  std::shared_ptr<Record> record;
  bool touched = false;  ///< Changed since the last `take_changes`.
  bool durable = false;  ///< The change must be written to the store.
};

struct TaskEntry : Entry<Task> {
  TaskClass* task_class = nullptr;
  Owner* owner = nullptr;
  Queue* queue = nullptr;         ///< The queue that the task is waiting in, or null.
  Time not_before;                ///< Task::not_before on the monotonic clock.
  std::uint32_t handed_back = 0;  ///< How many times nodes have handed the task back.
  std::uint32_t awaited = 0;  ///< Index of the predecessor that was last found to be unfinished.
};

struct SetEntry : Entry<Set> {
  IdSequence<TaskId> active;  ///< The set's tasks that have not ended.
};

/// The successors of a task or set that has just ended. Some of them may now be ready to run.
struct Released {
  WorkId predecessor;
  IdSequence<TaskId> tasks;
  std::string failure;  ///< How the predecessor ended. Empty if it completed.
};

/// The hand-back credits of a new node. Handing back a lease costs two credits.
inline constexpr std::uint32_t kInitialHandBackCredits = 16;

struct NodeEntry : Entry<Node> {
  std::uint64_t version = 0;  ///< Changes whenever anything except the node's leases changes.
  Handle handle = 0;
  RegionId region = 0;
  std::set<Epoch> leases;
  Time stored_last_seen;              ///< The value of `last_seen` in the store.
  Time offline_at;                    ///< When the node goes offline without a heartbeat.
  bool unseen = false;                ///< No contact since the scheduler started.
  std::optional<Epoch> trial;         ///< The lease whose result can end safe mode.
  std::vector<PollId> polls;          ///< Open polls, in order of arrival.
  std::optional<Time> polling_until;  ///< After an empty poll: when the next poll is due.
  std::vector<Offer> undelivered;     ///< Gang leases to deliver with the next poll.
  std::uint32_t wanted = 0;           ///< Leases that the open polls still request.
  std::uint32_t hand_back_credits = kInitialHandBackCredits;
  Time cooldown_until;           ///< Only valid during a cooldown.
  std::uint32_t gang_slots = 0;  ///< Slots reserved for gangs.
  std::uint64_t gang_mb = 0;     ///< Memory reserved for gangs.
  std::uint32_t awaited_by = 0;  ///< Complete reservations that include this node.
  bool ready = false;            ///< Listed in the task classes' indexes.
  bool stale = false;            ///< Its index entries need refreshing.
  std::optional<Counts::Contribution> counted;
};

struct LiveLease {
  TaskId task;
  NodeId node;
  std::uint32_t rank = 0;
  Time deadline;
  Time limit;           ///< Renewals cannot extend the deadline beyond this.
  Time prepared_until;  ///< Preparation can postpone `limit` until this time.
  std::uint64_t memory_mb = 0;
  bool preparing = false;  ///< As last reported by the node.
};

using LateRunKey = std::pair<TaskId, NodeId>;

/// A run whose lease was lost, in a quorum that reached agreement without it.
struct LateRun {
  Epoch epoch{};
  std::shared_ptr<const NodeResult> winner;  ///< The result that the quorum agreed on.
  std::uint64_t gas_limit = 0;
  Time until;  ///< When to stop waiting for the run's result.
};

struct OpenPoll {
  NodeId node;
  std::uint32_t wanted = 0;
  Time until;
  std::vector<Offer> offers;
  std::uint64_t bytes = 0;  ///< The size of the offers, as estimated by lease_bytes().
};

/// The nodes reserved for a gang that has waited too long. Each sets aside one slot and memory.
struct Reservation {
  TaskId task;
  std::uint32_t width = 0;
  std::vector<NodeEntry*> nodes;
  Time review_at;
  std::optional<Time> complete_since;
};

/// The scheduler's state, and the internal steps that implement its commands.
struct Scheduler::State {
  State(Settings scheduler_settings, Random& source)
      : settings(std::move(scheduler_settings)), random(source), ids(random), pending(settings) {}

  const Settings settings;
  BufferedRandom random;
  UuidSource ids;
  Time now;           ///< The time of the last step, on the monotonic clock that all timers use.
  Duration ahead{0};  ///< The wall clock minus the monotonic clock.

  void set_time(Time wall_clock) { now = wall_clock - ahead; }
  [[nodiscard]] Time wall_clock() const { return now + ahead; }  ///< For records and responses.

  std::unordered_map<NodeId, NodeEntry> nodes;
  std::vector<NodeEntry*> by_handle;  ///< Null for free handles.
  std::vector<Handle> free_handles;
  Regions regions;
  std::set<Handle> recent_pollers;  ///< Nodes whose recent poll returned nothing.
  std::unordered_map<TaskId, TaskEntry> tasks;
  std::unordered_map<Epoch, LiveLease> leases;
  std::map<PollId, OpenPoll> polls;
  std::unordered_map<SetId, SetEntry> sets;
  std::set<SetId> given_up_sets;  ///< Cancelled sets that still have active tasks.
  std::unordered_map<WorkId, IdSequence<TaskId>> successors;
  std::deque<Released> released;
  std::multiset<WorkId> released_failures;  ///< Predecessors in `released` that did not complete.
  std::map<LateRunKey, LateRun> late_runs;
  std::unordered_map<WorkId, std::uint64_t> lenders;  ///< Borrower counts by task or set.
  Borrowers borrowers;

  Pending pending;                        ///< Tasks that can be placed now.
  std::vector<Reservation> reservations;  ///< In the order in which they are served.
  KeyedTimers<TaskId> backing_off;        ///< When a task's back-off ends.
  KeyedTimers<TaskId> avoidances;         ///< When a task stops avoiding the nodes it tried.
  KeyedTimers<TaskId> gang_ages;          ///< When a gang starts to reserve nodes.
  KeyedTimers<TaskId> unschedulable;      ///< When a task fails if no node can run it.
  std::set<TaskId> refused;               ///< Tasks that have refusals or are stalled.
  TimerQueue<Epoch> lease_ends;
  TimerQueue<Handle> heartbeat_timeouts;  ///< When a silent node goes offline.
  TimerQueue<Handle> cooldown_ends;       ///< When a node can receive work again.
  TimerQueue<PollId> poll_ends;
  TimerQueue<LateRunKey> late_run_ends;

  std::vector<TaskEntry*> restored;    ///< Used only until `start`.
  std::set<TaskId> restored_failures;  ///< Used only until `start`.
  std::vector<TaskId> touched_tasks;
  std::vector<NodeEntry*> touched_nodes;
  std::vector<NodeId> removed_nodes;
  std::vector<SetId> touched_sets;
  std::vector<SetId> removed_sets;
  std::vector<NodeEntry*> stale_nodes;
  std::vector<PollId> served_polls;
  std::vector<PollResponse> poll_responses;
  std::vector<std::pair<std::string, Digest>> dropped_contents;
  std::vector<TaskId> to_verify;
  std::vector<TaskId> to_begin;
  std::vector<TaskId> unfinished;  ///< Segments that asked to be continued.
  std::vector<Transition> transitions;

  Epoch last_epoch{};
  bool issued_epoch = false;
  std::uint64_t grants = 0;
  std::uint64_t versions = 0;  ///< The last node version issued.
  bool polls_closed = false;
  Counts counts;

  // Records.
  Task& edit(TaskEntry& entry, bool durable = true);
  Node& edit(NodeEntry& entry, bool durable);
  Node& edit_leases(NodeEntry& entry);
  NodeEntry* find(const NodeId& id);
  TaskEntry* find(const TaskId& id);
  void count(NodeEntry& entry);
  void uncount(NodeEntry& entry);
  void touch(NodeEntry& entry);

  // Tasks.
  TaskEntry& adopt(std::shared_ptr<Task> task);
  TaskEntry& make_task(TaskSpec&& spec);
  void use_content(Owner& owner, const TaskSpec& spec);
  void unuse_content(Owner& owner, const TaskSpec& spec);
  void count_status(TaskEntry& entry, TaskStatus status, bool more);
  void set_status(TaskEntry& entry, TaskStatus status);
  [[nodiscard]] std::vector<std::string> barred_owners(const Task& task);
  void enqueue(TaskEntry& entry);
  void dequeue(TaskEntry& entry);
  void end_task(TaskEntry& entry, TaskStatus status);
  void fail_task(TaskEntry& entry, RunStatus reason, std::string detail);
  void cancel(TaskEntry& entry, std::string why);
  void requeue(TaskEntry& entry, Time not_before);
  void fail_attempt(TaskEntry& entry, const Lease& lease, RunStatus outcome, std::string detail);
  static void keep_log(Task& task, const TaskResult& run);
  [[nodiscard]] bool has_other_nodes(const Task& task);
  [[nodiscard]] bool retries_exhausted(const Task& task);
  [[nodiscard]] Time back_off(const Task& task);

  // Results and their verification.
  void add_result(TaskEntry& entry, const Lease& lease, const Report& report);
  void settle(TaskEntry& entry, std::uint32_t rank);
  void judge(TaskEntry& entry, const NodeResult& winner);
  void accept(NodeResult& node_result, bool confirmed);
  void reject(NodeResult& node_result, bool is_wrong);
  [[nodiscard]] bool has_suspect_node(const Task& task);
  void accept_open_results(TaskEntry& entry);
  void charge_for_run(const Task& task, const NodeResult& node_result, const Verdict& verdict);
  [[nodiscard]] bool needs_coordinator_run(const Task& task);
  void conclude(TaskEntry& entry);
  [[nodiscard]] std::optional<Attempt> compare(Task& task, NodeResult& node_result,
                                               const CoordinatorRun& own, bool same_engine);
  [[nodiscard]] std::vector<Attempt> compare_with_coordinator_runs(Task& task,
                                                                   const Verdict& verdict);
  [[nodiscard]] std::vector<Attempt> apply_proof_check(Task& task, const Verdict& verdict);
  void retry_elsewhere(TaskEntry& entry, const std::vector<Attempt>& rejected);
  void finish(TaskEntry& entry);

  // Sets.
  Set& edit(SetEntry& entry, bool durable);
  SetEntry* find(const SetId& id);
  SetPtr make_set(SetSpec spec);
  [[nodiscard]] Result<> claim_set_position(TaskSpec& spec, std::optional<TaskStatus> replaced);
  void count_in_set(const Task& task, TaskStatus status, bool more);
  void release_if_ended(const SetEntry& entry);
  void give_up(SetEntry& entry, std::string why);
  void cancel_given_up();

  // Segmented runs.
  void begin_run(TaskSpec& spec);
  void drop_state(Task& ended);

  // Tasks with predecessors.
  [[nodiscard]] bool is_open(const WorkId& id);
  [[nodiscard]] bool has_failed(const WorkId& id);
  [[nodiscard]] Result<> check_order(const TaskSpec& spec);
  void wait_for_predecessors(TaskEntry& entry);
  void begin(TaskEntry& entry);
  void copy_results(TaskEntry& entry, const Task& equal, Reused reused);
  void release_successors(const WorkId& id, std::string failure);
  [[nodiscard]] bool still_waits(TaskEntry& entry);
  void process_released();
  void admit_borrowers();

  // Results that arrive after a quorum has agreed.
  void expect_late(const Task& task, const NodeResult& winner);

  // Leases that nodes hand back.
  void take_back(TaskEntry& entry, const Report& report);
  void wait_for_others(const TaskId& refused_task);
  void fail_unschedulable();
  void forget_refusals(const NodeId& node);

  // Leases.
  void hold(const Task& task, const Lease& lease);
  void end_lease(Epoch epoch, Task& task);
  void end_leases(TaskEntry& entry, std::optional<std::uint32_t> rank = std::nullopt);
  void requeue(Epoch epoch);
  void lose_lease(Epoch epoch, RunStatus outcome, std::string_view detail);
  void renew(Epoch epoch, LiveLease& lease, bool preparing);

  // Nodes.
  NodeEntry& admit(std::shared_ptr<Node> node);
  void mark_seen(NodeEntry& node);
  void set_heartbeat_timeout(NodeEntry& node, std::uint32_t intervals);
  void update_breaker(NodeEntry& node);
  void note_result(NodeEntry& node, bool trial);
  void note_counted(const NodeId& id, bool confirmed);
  void note_dispute(const NodeId& id);
  void note_failure(const NodeId& id);
  void note_error(const NodeId& id);
  void note_hand_back(NodeEntry& node);
  void set_cooldown(NodeEntry& node, std::optional<Time> until);
  void extend_cooldown(const NodeId& id, Duration time);
  void requeue_all(NodeEntry& node);
  static void add_offer(NodeEntry& node, OpenPoll& poll, Offer offer);
  void respond(std::map<PollId, OpenPoll>::iterator poll);
  void respond_to_polls(NodeEntry& node);

  // Placement.
  void mark_stale(NodeEntry& node);
  [[nodiscard]] static bool has_memory_for(const NodeEntry& node, const TaskClass& task_class);
  void refresh(NodeEntry& node);
  void refresh_stale();
  void index_new_classes();
  [[nodiscard]] bool can_be_granted(const NodeEntry& node) const;
  void place();
  [[nodiscard]] bool place_first(Queue& queue);
  void set_aside(const Queue& queue);
  [[nodiscard]] std::vector<NodeEntry*> recent_pollers_for(const Queue& queue);
  [[nodiscard]] bool is_polling(const NodeEntry& node) const;
  void forget_poller(NodeEntry& node);
  [[nodiscard]] NodeEntry& choose(const Task& task, TaskClass& task_class);
  [[nodiscard]] NodeEntry& choose_unrelated(const Task& task, TaskClass& task_class);
  void start(TaskEntry& entry, const std::vector<NodeEntry*>& chosen);
  void grant(TaskEntry& entry, NodeEntry& node, std::uint32_t rank);
  [[nodiscard]] bool trusts(const Task& task, const Node& node);
  void plan(Task& task, const Node& node);

  // Gangs.
  [[nodiscard]] bool may_reserve(const TaskEntry& gang) const;
  void reserve_for_aged();
  void serve_reservations();
  void review(Reservation& reservation);
  void fill(Reservation& reservation);
  void release(Reservation& reservation, NodeEntry& node);
  void release_all(Reservation& reservation);
  void release_holds_on(NodeEntry& node);
  void drop_reservation(const TaskId& task);
  [[nodiscard]] std::uint64_t eligible_nodes(const TaskClass& task_class) const;
};

}  // namespace vcp::scheduler
