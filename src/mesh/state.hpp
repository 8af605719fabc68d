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

/// Things that happen at a time, in the order of that time.
template <class Key>
class Agenda {
 public:
  void set(Time at, Key key) { entries_.emplace(at, std::move(key)); }
  void drop(Time at, const Key& key) { entries_.erase({at, key}); }

  /// The key of the first entry that is due, taken out.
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

/// An agenda that knows when each of its keys is due: for what is seldom in it.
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

  /// When the key is due, if it is in it.
  [[nodiscard]] std::optional<Time> of(const Key& key) const {
    const auto found = times_.find(key);
    return found == times_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  Agenda<Key> agenda_;
  std::unordered_map<Key, Time> times_;
};

/// A record under the core's hand: written in place until it is published, copied after that.
template <class Record>
struct Held {
  std::shared_ptr<Record> record;
  bool touched = false;  ///< changed since the last `take_changes`
  bool durable = false;  ///< and the store must hear of it
};

struct HeldTask : Held<Task> {
  TaskClass* of = nullptr;
  Owner* owner = nullptr;
  Line* line = nullptr;           ///< where it waits to be placed, if it does
  Time not_before;                ///< the record's, by the clock that nobody sets
  std::uint32_t handed_back = 0;  ///< so many times
  std::uint32_t awaited = 0;  ///< the position in `after` of what was last found not to have ended
};

struct HeldSet : Held<Set> {
  IdSequence<TaskId> active;  ///< its tasks that have not ended
};

/// Tasks that may have waited for the last time: what they come after has ended.
struct Released {
  WorkId predecessor;
  IdSequence<TaskId> tasks;
  std::string failure;  ///< what it was, unless it completed
};

/// Halves of the leases that a new node may hand back for nothing.
inline constexpr std::uint32_t kFreshHandBacks = 16;

struct HeldNode : Held<Node> {
  std::uint64_t version = 0;  ///< another one after every change but that of its leases
  Handle handle = 0;
  RegionId region = 0;
  std::set<Epoch> leases;
  Time heard_on_disk;              ///< `last_seen` as the store has it
  Time silent_at;                  ///< when it will have been silent for too long
  bool unheard = false;            ///< nothing came of it since the core was started
  std::optional<Epoch> trial;      ///< the lease that tries whether safe mode may end
  std::vector<PollId> polls;       ///< open ones, in the order in which they came
  std::optional<Time> asks_until;  ///< its last poll was in vain, and it will ask again by then
  std::vector<Offer> undelivered;  ///< of gangs, for its next poll
  std::uint32_t wanted = 0;        ///< leases that those still ask for
  std::uint32_t hand_backs = kFreshHandBacks;  ///< halves of those that it has free
  Time rests_until;                            ///< if it rests
  std::uint32_t held_slots = 0;                ///< kept for gangs
  std::uint64_t held_mb = 0;                   ///< kept for gangs
  std::uint32_t awaited_by = 0;                ///< gangs that need nothing more but its next poll
  bool ready = false;                          ///< stands in the indexes of classes
  bool stale = false;                          ///< what they say of it is to be looked at again
  std::optional<Counts::Contribution> counted;
};

struct LiveLease {
  TaskId task;
  NodeId node;
  std::uint32_t rank = 0;
  Time deadline;
  Time limit;           ///< no renewal goes past it
  Time prepared_until;  ///< until then its node may prepare it, and the limit moves on
  std::uint64_t memory_mb = 0;
  bool preparing = false;  ///< as its node said last
};

using LateRunKey = std::pair<TaskId, NodeId>;

/// A run that was given up for lost when others agreed without it.
struct LateRun {
  Epoch epoch{};
  std::shared_ptr<const Answer> winner;  ///< what they agreed on
  std::uint64_t gas_limit = 0;
  Time until;  ///< then nothing is expected of it any more
};

struct OpenPoll {
  NodeId node;
  std::uint32_t wanted = 0;
  Time until;
  std::vector<Offer> offers;
  std::uint64_t bytes = 0;  ///< of the offers, as lease_bytes() estimates them
};

/// Nodes that are kept for a gang that has waited for long: a slot and the memory of each.
struct Reservation {
  TaskId task;
  std::uint32_t width = 0;
  std::vector<HeldNode*> nodes;
  Time review_at;
  std::optional<Time> complete_since;
};

/// All that the core knows, and the steps that its commands are made of.
struct Core::State {
  State(Settings core_settings, Random& source)
      : settings(std::move(core_settings)), random(source), ids(random), pending(settings) {}

  const Settings settings;
  BufferedRandom random;
  UuidSource ids;
  Time now;           ///< of the last step, by a clock that nobody sets: for whatever lasts
  Duration ahead{0};  ///< so much later it is by the wall clock

  void go_to(Time wall_clock) { now = wall_clock - ahead; }
  [[nodiscard]] Time wall_clock() const { return now + ahead; }  ///< for what is told and stored

  std::unordered_map<NodeId, HeldNode> nodes;
  std::vector<HeldNode*> by_handle;  ///< null where the handle is free
  std::vector<Handle> free_handles;
  Regions regions;
  std::set<Handle> askers;  ///< nodes that polled in vain lately
  std::unordered_map<TaskId, HeldTask> tasks;
  std::unordered_map<Epoch, LiveLease> leases;
  std::map<PollId, OpenPoll> polls;
  std::unordered_map<SetId, HeldSet> sets;
  std::set<SetId> given_up_sets;  ///< those with tasks to cancel
  std::unordered_map<WorkId, IdSequence<TaskId>> successors;
  std::deque<Released> released;
  std::multiset<WorkId> released_failures;  ///< the predecessors there that did not complete
  std::map<LateRunKey, LateRun> late_runs;
  std::unordered_map<WorkId, std::uint64_t> lenders;  ///< whose files others wait for
  Borrowers borrowers;

  Pending pending;                        ///< may be placed now
  std::vector<Reservation> reservations;  ///< in the order in which they are served
  Reminders<TaskId> backing_off;          ///< will be pending then
  Reminders<TaskId> avoidances;           ///< will go to nodes then that failed them
  Reminders<TaskId> gang_ages;            ///< will have nodes reserved then
  Reminders<TaskId> hopeless;             ///< will end then unless there is a node that can run it
  std::set<TaskId> refused;               ///< have refusals, or are stalled
  Agenda<Epoch> lease_ends;
  Agenda<Handle> silences;  ///< when a node will have been silent for too long
  Agenda<Handle> rests;     ///< when a node that rests is given work again
  Agenda<PollId> poll_ends;
  Agenda<LateRunKey> late_run_ends;

  std::vector<HeldTask*> restored;     ///< until the start
  std::set<TaskId> restored_failures;  ///< likewise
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
  std::vector<TaskId> unfinished;  ///< segments that want another one
  std::vector<Transition> transitions;

  Epoch last_epoch{};
  bool gave_epoch = false;
  std::uint64_t grants = 0;
  std::uint64_t versions = 0;  ///< of nodes
  bool polls_closed = false;
  Counts counts;

  // Records (core.cpp).
  Task& edit(HeldTask& held, bool durable = true);
  Node& edit(HeldNode& held, bool durable);
  Node& edit_leases(HeldNode& held);
  HeldNode* find(const NodeId& id);
  HeldTask* find(const TaskId& id);
  void count(HeldNode& held);
  void uncount(HeldNode& held);
  void touch(HeldNode& held);

  // Tasks (tasks.cpp).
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

  // Answers (answers.cpp).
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

  // Sets (sets.cpp).
  Set& edit(HeldSet& held, bool durable);
  HeldSet* find(const SetId& id);
  SetPtr make_set(SetSpec spec);
  [[nodiscard]] Result<> take_place(TaskSpec& spec, std::optional<TaskStatus> again);
  void count_in_set(const Task& task, TaskStatus status, bool more);
  void release_if_ended(const HeldSet& held);
  void give_up(HeldSet& held, std::string why);
  void cancel_given_up();

  // Runs of several segments (segments.cpp).
  void begin_run(TaskSpec& spec);
  void drop_state(Task& ended);

  // Tasks that come after others (after.cpp).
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

  // Runs that quorums did without (late.cpp).
  void expect_late(const Task& task, const Answer& winner);

  // What nodes hand back (refusals.cpp).
  void take_back(HeldTask& held, const Report& report);
  void wait_for_others(const TaskId& refused_task);
  void end_hopeless();
  void forget_refusals(const NodeId& node);

  // Leases (leases.cpp).
  void hold(const Task& task, const Lease& lease);
  void end_lease(Epoch epoch, Task& task);
  void end_leases(HeldTask& held, std::optional<std::uint32_t> rank = std::nullopt);
  void place_again(Epoch epoch);
  void lose_lease(Epoch epoch, Outcome outcome, std::string_view detail);
  void renew(Epoch epoch, LiveLease& lease, bool preparing);

  // Nodes (nodes.cpp).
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

  // Placement (placement.cpp).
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

  // Gangs (gangs.cpp).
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
