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

#include "borrowers.hpp"
#include "pending.hpp"
#include "ready.hpp"
#include "vcp/base/id_sequence.hpp"
#include "vcp/mesh/core.hpp"

namespace vcp::mesh {

/// A queue of timers, ordered by expiry time.
template <class Key>
class Agenda {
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
class Reminders {
 public:
  void set(Time at, const Key& key) {
    drop(key);
    times_.emplace(key, at);
    agenda_.set(at, key);
  }

  void drop(const Key& key) {
    if (times_.empty()) return;
    if (const auto time = times_.extract(key)) agenda_.drop(time.mapped(), key);
  }

  [[nodiscard]] std::optional<Key> take_due(Time now) {
    std::optional<Key> due = agenda_.take_due(now);
    if (due) times_.erase(*due);
    return due;
  }

  [[nodiscard]] std::optional<Time> next() const { return agenda_.next(); }

  /// Returns when the key's timer is due, or nullopt if it has none.
  [[nodiscard]] std::optional<Time> of(const Key& key) const {
    const auto found = times_.find(key);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  Agenda<Key> agenda_;
  std::unordered_map<Key, Time> times_;
};

/// A copy-on-write record. It is modified in place until it is published, and copied after that.
template <class Record>
struct Held {
  std::shared_ptr<Record> record;
  bool touched = false;  ///< Changed since the last `take_changes`.
  bool durable = false;  ///< The change must be written to the store.
};

struct HeldTask : Held<Task> {
  TaskClass* of = nullptr;
  Owner* owner = nullptr;
  Line* line = nullptr;           ///< The queue that the task is waiting in, or null.
  Time not_before;                ///< Task::not_before on the monotonic clock.
  std::uint32_t handed_back = 0;  ///< How many times nodes have handed the task back.
  std::uint32_t awaited = 0;  ///< Index of the predecessor that was last found to be unfinished.
};

struct HeldSet : Held<Set> {
  IdSequence<TaskId> active;  ///< The set's tasks that have not ended.
};

/// The successors of a task or set that has just ended. Some of them may now be ready to run.
struct Released {
  WorkId predecessor;
  IdSequence<TaskId> tasks;
  std::string failure;  ///< How the predecessor ended. Empty if it completed.
};

/// The hand-back credits of a new node. Handing back a lease costs two credits.
inline constexpr std::uint32_t kFreshHandBacks = 16;

struct HeldNode : Held<Node> {
  std::uint64_t version = 0;  ///< Changes whenever anything except the node's leases changes.
  Handle handle = 0;
  RegionId region = 0;
  std::set<Epoch> leases;
  Time heard_on_disk;              ///< The value of `last_seen` in the store.
  Time silent_at;                  ///< When the node goes offline without a heartbeat.
  bool unheard = false;            ///< No contact since the scheduler started.
  std::optional<Epoch> trial;      ///< The lease whose result can end safe mode.
  std::vector<PollId> polls;       ///< Open polls, in order of arrival.
  std::optional<Time> asks_until;  ///< After an empty poll: when the next poll is due.
  std::vector<Offer> undelivered;  ///< Gang leases to deliver with the next poll.
  std::uint32_t wanted = 0;        ///< Leases that the open polls still request.
  std::uint32_t hand_backs = kFreshHandBacks;
  Time rests_until;              ///< Only valid during a cooldown.
  std::uint32_t held_slots = 0;  ///< Slots reserved for gangs.
  std::uint64_t held_mb = 0;     ///< Memory reserved for gangs.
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
  std::shared_ptr<const Answer> winner;  ///< The result that the quorum agreed on.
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
  std::vector<HeldNode*> nodes;
  Time review_at;
  std::optional<Time> complete_since;
};

/// The scheduler's state, and the internal steps that implement its commands.
struct Core::State {
  State(Settings core_settings, Random& source)
      : settings(std::move(core_settings)), random(source), ids(random), pending(settings) {}

  const Settings settings;
  BufferedRandom random;
  UuidSource ids;
  Time now;           ///< The time of the last step, on the monotonic clock that all timers use.
  Duration ahead{0};  ///< The wall clock minus the monotonic clock.

  void go_to(Time wall_clock) { now = wall_clock - ahead; }
  [[nodiscard]] Time wall_clock() const { return now + ahead; }  ///< For records and responses.

  std::unordered_map<NodeId, HeldNode> nodes;
  std::vector<HeldNode*> by_handle;  ///< Null for free handles.
  std::vector<Handle> free_handles;
  Regions regions;
  std::set<Handle> askers;  ///< Nodes whose recent poll returned nothing.
  std::unordered_map<TaskId, HeldTask> tasks;
  std::unordered_map<Epoch, LiveLease> leases;
  std::map<PollId, OpenPoll> polls;
  std::unordered_map<SetId, HeldSet> sets;
  std::set<SetId> given_up_sets;  ///< Cancelled sets that still have active tasks.
  std::unordered_map<WorkId, IdSequence<TaskId>> successors;
  std::deque<Released> released;
  std::multiset<WorkId> released_failures;  ///< Predecessors in `released` that did not complete.
  std::map<LateRunKey, LateRun> late_runs;
  std::unordered_map<WorkId, std::uint64_t> lenders;  ///< Borrower counts by task or set.
  Borrowers borrowers;

  Pending pending;                        ///< Tasks that can be placed now.
  std::vector<Reservation> reservations;  ///< In the order in which they are served.
  Reminders<TaskId> backing_off;          ///< When a task's back-off ends.
  Reminders<TaskId> avoidances;           ///< When a task stops avoiding the nodes it tried.
  Reminders<TaskId> gang_ages;            ///< When a gang starts to reserve nodes.
  Reminders<TaskId> hopeless;             ///< When a task fails if no node can run it.
  std::set<TaskId> refused;               ///< Tasks that have refusals or are stalled.
  Agenda<Epoch> lease_ends;
  Agenda<Handle> silences;  ///< When a silent node goes offline.
  Agenda<Handle> rests;     ///< When a node can receive work again.
  Agenda<PollId> poll_ends;
  Agenda<LateRunKey> late_run_ends;

  std::vector<HeldTask*> restored;     ///< Used only until `start`.
  std::set<TaskId> restored_failures;  ///< Used only until `start`.
  std::vector<TaskId> touched_tasks;
  std::vector<HeldNode*> touched_nodes;
  std::vector<NodeId> removed_nodes;
  std::vector<SetId> touched_sets;
  std::vector<SetId> removed_sets;
  std::vector<HeldNode*> stale_nodes;
  std::vector<PollId> served_polls;
  std::vector<PollAnswer> answers;
  std::vector<std::pair<std::string, Digest>> dropped_contents;
  std::vector<TaskId> to_verify;
  std::vector<TaskId> to_begin;
  std::vector<TaskId> unfinished;  ///< Segments that asked to be continued.
  std::vector<Transition> transitions;

  Epoch last_epoch{};
  bool gave_epoch = false;
  std::uint64_t grants = 0;
  std::uint64_t versions = 0;  ///< The last node version issued.
  bool polls_closed = false;
  Counts counts;

  // Records.
  Task& edit(HeldTask& held, bool durable = true);
  Node& edit(HeldNode& held, bool durable);
  Node& edit_leases(HeldNode& held);
  HeldNode* find(const NodeId& id);
  HeldTask* find(const TaskId& id);
  void count(HeldNode& held);
  void uncount(HeldNode& held);
  void touch(HeldNode& held);

  // Tasks.
  HeldTask& adopt(std::shared_ptr<Task> task);
  HeldTask& make_task(TaskSpec&& spec);
  void use_content(Owner& owner, const TaskSpec& spec);
  void unuse_content(Owner& owner, const TaskSpec& spec);
  void count_status(HeldTask& held, TaskStatus status, bool more);
  void set_status(HeldTask& held, TaskStatus status);
  [[nodiscard]] std::vector<std::string> barred_owners(const Task& task);
  void wait_in_line(HeldTask& held);
  void leave_line(HeldTask& held);
  void end_task(HeldTask& held, TaskStatus status);
  void fail_task(HeldTask& held, Outcome reason, std::string detail);
  void cancel(HeldTask& held, std::string why);
  void place_again(HeldTask& held, Time not_before);
  void fail_attempt(HeldTask& held, const Lease& lease, Outcome outcome, std::string detail);
  static void keep_log(Task& task, const TaskResult& run);
  [[nodiscard]] bool has_other_nodes(const Task& task);
  [[nodiscard]] bool retries_spent(const Task& task);
  [[nodiscard]] Time back_off(const Task& task);

  // Results and their verification.
  void take_answer(HeldTask& held, const Lease& lease, const Report& report);
  void settle(HeldTask& held, std::uint32_t rank);
  void judge(HeldTask& held, const Answer& winner);
  void accept(Answer& answer, bool confirmed);
  void reject(Answer& answer, bool is_wrong);
  [[nodiscard]] bool has_fresh_liar(const Task& task);
  void accept_open_answers(HeldTask& held);
  void charge_for_run(const Task& task, const Answer& answer, const Verdict& verdict);
  [[nodiscard]] bool needs_own_run(const Task& task);
  void conclude(HeldTask& held);
  [[nodiscard]] std::optional<Attempt> compare(Task& task, Answer& answer, const OwnRun& own,
                                               bool same_engine);
  [[nodiscard]] std::vector<Attempt> compare_with_own_runs(Task& task, const Verdict& verdict);
  [[nodiscard]] std::vector<Attempt> apply_proof_check(Task& task, const Verdict& verdict);
  void try_elsewhere(HeldTask& held, const std::vector<Attempt>& fallen);
  void finish(HeldTask& held);

  // Sets.
  Set& edit(HeldSet& held, bool durable);
  HeldSet* find(const SetId& id);
  SetPtr make_set(SetSpec spec);
  [[nodiscard]] Result<> take_place(TaskSpec& spec, std::optional<TaskStatus> again);
  void count_in_set(const Task& task, TaskStatus status, bool more);
  void release_if_ended(const HeldSet& held);
  void give_up(HeldSet& held, std::string why);
  void cancel_given_up();

  // Segmented runs.
  void begin_run(TaskSpec& spec);
  void drop_state(Task& ended);

  // Tasks with predecessors.
  [[nodiscard]] bool is_open(const WorkId& id);
  [[nodiscard]] bool has_failed(const WorkId& id);
  [[nodiscard]] Result<> check_order(const TaskSpec& spec);
  void wait_for_predecessors(HeldTask& held);
  void begin(HeldTask& held);
  void take_answers_of(HeldTask& held, const Task& equal, Reused reused);
  void release_successors(const WorkId& id, std::string failure);
  [[nodiscard]] bool still_waits(HeldTask& held);
  void go_on_with_released();
  void admit_borrowers();

  // Results that arrive after a quorum has agreed.
  void expect_late(const Task& task, const Answer& winner);

  // Leases that nodes hand back.
  void take_back(HeldTask& held, const Report& report);
  void wait_for_others(const TaskId& refused_task);
  void end_hopeless();
  void forget_refusals(const NodeId& node);

  // Leases.
  void hold(const Task& task, const Lease& lease);
  void end_lease(Epoch epoch, Task& task);
  void end_leases(HeldTask& held, std::optional<std::uint32_t> rank = std::nullopt);
  void place_again(Epoch epoch);
  void lose_lease(Epoch epoch, Outcome outcome, std::string_view detail);
  void renew(Epoch epoch, LiveLease& lease, bool preparing);

  // Nodes.
  HeldNode& admit(std::shared_ptr<Node> node);
  void hear(HeldNode& node);
  void expect(HeldNode& node, std::uint32_t intervals);
  void judge_safety(HeldNode& node);
  void note_answer(HeldNode& node, bool trial);
  void note_counted(const NodeId& id, bool confirmed);
  void note_dispute(const NodeId& id);
  void note_failure(const NodeId& id);
  void note_error(const NodeId& id);
  void note_hand_back(HeldNode& node);
  void rest(HeldNode& node, std::optional<Time> until);
  void rest_longer(const NodeId& id, Duration time);
  void place_all_again(HeldNode& node);
  static void add_offer(HeldNode& node, OpenPoll& poll, Offer offer);
  void answer(std::map<PollId, OpenPoll>::iterator poll);
  void answer_polls_of(HeldNode& node);

  // Placement.
  void mark_stale(HeldNode& node);
  [[nodiscard]] static bool has_memory_for(const HeldNode& node, const TaskClass& task_class);
  void refresh(HeldNode& node);
  void refresh_stale();
  void index_new_classes();
  [[nodiscard]] bool can_be_granted(const HeldNode& node) const;
  void place();
  [[nodiscard]] bool place_first(Line& line);
  void set_aside(const Line& line);
  [[nodiscard]] std::vector<HeldNode*> lately_asking(const Line& line);
  [[nodiscard]] bool asks(const HeldNode& node) const;
  void stop_asking(HeldNode& node);
  [[nodiscard]] HeldNode& choose(const Task& task, TaskClass& task_class);
  [[nodiscard]] HeldNode& choose_unrelated(const Task& task, TaskClass& task_class);
  void start(HeldTask& held, const std::vector<HeldNode*>& chosen);
  void grant(HeldTask& held, HeldNode& node, std::uint32_t rank);
  [[nodiscard]] bool trusts(const Task& task, const Node& node);
  void plan(Task& task, const Node& node);

  // Gangs.
  [[nodiscard]] bool may_reserve(const HeldTask& gang) const;
  void reserve_for_aged();
  void serve_reservations();
  void review(Reservation& reservation);
  void fill(Reservation& reservation);
  void release(Reservation& reservation, HeldNode& node);
  void release_all(Reservation& reservation);
  void release_holds_on(HeldNode& node);
  void drop_reservation(const TaskId& task);
  [[nodiscard]] std::uint64_t eligible_nodes(const TaskClass& task_class) const;
};

}  // namespace vcp::mesh
