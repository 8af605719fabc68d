// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "clock.hpp"
#include "families.hpp"
#include "queues/openings.hpp"
#include "timers.hpp"
#include "tracked.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "vcp/scheduler/settings.hpp"
#include "vcp/scheduler/status.hpp"

namespace vcp::scheduler {

/// The registry of nodes, with their liveness, circuit breakers, cooldowns and track records.
/// Other classes refer to a node by its handle, and index their own per-node data with it.
class Nodes {
 public:
  Nodes(const Settings& settings, const StepClock& clock) : settings_(settings), clock_(clock) {}

  // --- Registry

  /// Returns a node's record. The reference is invalidated by any change to the node.
  [[nodiscard]] const Node& operator[](Handle node) const { return *by_handle_[node]->record; }
  [[nodiscard]] NodePtr share(Handle node) const { return by_handle_[node]->record.share(); }
  [[nodiscard]] std::optional<Handle> find(const NodeId& id) const;

  /// Returns the node's record, or null if the node has been removed.
  [[nodiscard]] const Node* find_record(const NodeId& id) const;

  /// Returns the record of the node that held a lease. For an ephemeral node that is gone, returns
  /// a stand-in with the standing of its family, and for any other removed node null.
  [[nodiscard]] NodePtr holder_of(const Lease& lease) const;

  /// Returns the seat of the node that held a lease. No later node with its name can take it.
  [[nodiscard]] Seat seat_of(const Lease& lease) const {
    const NodePtr node = holder_of(lease);
    return {.node = lease.node, .held_at = node ? node->registered_at : Time()};
  }

  /// Returns a number that is greater than every handle.
  [[nodiscard]] Handle handle_limit() const { return static_cast<Handle>(by_handle_.size()); }
  [[nodiscard]] bool is_in_use(Handle node) const { return by_handle_[node] != nullptr; }

  [[nodiscard]] Handle restore(std::shared_ptr<Node> node);

  /// Remembers a removed node, so that new nodes with its credential take over its probation.
  void remember_offender(const Node& node) { families_.remember_offender(node); }

  /// Finishes recovery, and gives each node one heartbeat interval.
  void start();

  [[nodiscard]] Handle add(Registration registration);

  /// Replaces the registration of a node, which must hold no leases.
  void register_again(Handle node, Registration registration);

  /// Removes a node, which must hold no leases. Its handle will be reused.
  void remove(Handle node);

  /// Returns whether `count` nodes, at least 1, pass `test` and could run the task when idle.
  [[nodiscard]] bool has_eligible(const TaskSpec& spec, std::uint32_t count, auto test) const {
    return std::ranges::any_of(by_handle_, [&](const Entry* entry) {
      return entry != nullptr && test(*entry->record) && has_memory(*entry->record, spec) &&
             meets(*entry->record, spec.requirements.constraints) && --count == 0;
    });
  }
  [[nodiscard]] const Families& families() const { return families_; }
  [[nodiscard]] std::vector<NodeId> expired(Time now) const;

  /// Returns the owners of the nodes that hold a lease of the task or have returned a result,
  /// sorted.
  [[nodiscard]] std::vector<std::string> owners_involved(const Task& task) const;

  /// Returns the hosts of the same nodes, sorted. See Node::host_of_party.
  [[nodiscard]] std::vector<std::string> hosts_involved(const Task& task) const;

  /// Returns the totals over all nodes as of the last `publish`. The other members are zero.
  [[nodiscard]] const Counts& counts() const { return counts_; }

  // --- Health

  void heartbeat(Handle node, const Telemetry& telemetry);

  /// Counts a poll as a heartbeat if it is the node's first contact since the scheduler started,
  /// and updates the time that the node has left.
  void note_poll(Handle node);

  /// Returns how long ago the node last sent a heartbeat or opened a poll.
  [[nodiscard]] Duration silence_of(Handle node) const {
    return clock_.now() - by_handle_[node]->heard_at;
  }
  void set_offline(Handle node);
  void set_draining(Handle node, bool draining);

  /// Extends the node's cooldown by `time`, or starts a cooldown of that length.
  void extend_cooldown(const NodeId& id, Duration time);

  /// Returns when the node's cooldown ends on the monotonic clock, or nullopt if it has none.
  [[nodiscard]] std::optional<Time> cooldown_end(Handle node) const {
    const Entry& entry = *by_handle_[node];
    return entry.record->in_cooldown ? std::optional(entry.cooldown_until) : std::nullopt;
  }

  /// Takes silent nodes offline, and ends the cooldowns that are due.
  void advance();
  [[nodiscard]] std::optional<Time> next_event() const;

  // --- Load

  /// Returns whether the node has declared protocol::kRecallFeature.
  [[nodiscard]] bool takes_recalls(Handle node) const { return by_handle_[node]->takes_recalls; }

  void add_lease(Handle node, std::uint64_t memory_mb);
  void remove_lease(Handle node, Epoch epoch, std::uint64_t memory_mb);

  /// Records a new lease. If the node is in safe mode, this lease is its trial.
  void note_grant(Handle node, Epoch epoch);
  [[nodiscard]] bool is_trial(Handle node, Epoch epoch) const {
    return by_handle_[node]->trial == epoch;
  }
  [[nodiscard]] const Regions& regions() const { return regions_; }

  // --- Track records. Unless they say otherwise, these ignore a node that has been removed.

  /// Records that the node finished a run. If that run was its `trial`, the node leaves safe mode.
  void note_result(Handle node, bool trial);
  void note_hand_back(Handle node);

  /// Records an accepted result. `confirmed` means that other nodes or the coordinator verified it.
  void note_accepted(const Lease& lease, bool confirmed);

  /// Counts a stretch that the coordinator has confirmed towards the end of the node's probation.
  void note_confirmed_stretch(const Lease& lease);

  /// Records a contradicted result. This puts the node on probation, and with it the nodes that
  /// have the same credential and no confirmed result. The latter also applies if it is an
  /// ephemeral node that is gone.
  void note_offence(const Lease& lease, Offence offence);

  /// See Scheduler::convict_departed.
  void note_offence_of_departed(Node last, Offence offence);

  void add_credit(Handle node, std::int32_t amount);
  void halve_credit(bool only_debts);

  /// Records a failure that was the node's fault.
  void note_failure(const NodeId& id);

  /// Records a lease that ended without a result. Too many in a row put the node into safe mode.
  void note_error(const NodeId& id);

  // --- Changes

  /// Records that the node's entries in the placement indexes may be out of date.
  void mark_stale(Handle node);

  /// Returns the stale node that was marked last, and clears its mark.
  [[nodiscard]] std::optional<Handle> take_stale();

  /// Returns a number that changes whenever anything except the node's leases changes.
  [[nodiscard]] std::uint64_t version(Handle node) const { return by_handle_[node]->version; }

  /// Adds the node to the openings of a class, or updates its entry.
  void put_into(Openings& openings, Openings::Slot slot, Handle node, Room room) const;

  void publish(Changes& changes, std::uint64_t commit);

 private:
  /// The hand-back credits of a new node. Handing back a lease costs two credits.
  static constexpr std::uint32_t kInitialHandBackCredits = 16;

  struct Entry {
    explicit Entry(std::shared_ptr<Node> node) : record(std::move(node)) {}

    Tracked<Node> record;
    std::uint64_t version = 0;
    Handle handle = 0;
    RegionId region = 0;
    Time heard_at;                ///< Its last heartbeat or poll, on the monotonic clock.
    Time stored_last_seen;        ///< The value of `last_seen` in the store.
    Time offline_at;              ///< When the node goes offline without a heartbeat.
    Time cooldown_until;          ///< Only valid during a cooldown.
    std::optional<Time> ends_at;  ///< Node::ends_at on the monotonic clock.
    std::optional<Epoch> trial;   ///< The lease whose result can end safe mode.
    std::uint32_t hand_back_credits = kInitialHandBackCredits;
    bool unseen = false;  ///< No contact since the scheduler started.
    bool stale = false;
    bool takes_recalls = false;
    std::optional<Counts::Contribution> counted;
  };

  [[nodiscard]] Entry* find_entry(const NodeId& id);
  Entry& insert(std::shared_ptr<Node> node);
  [[nodiscard]] std::optional<Handle> find_holder(const Lease& lease) const;
  [[nodiscard]] Node stand_in_for(const Lease& lease) const;
  [[nodiscard]] std::vector<std::string> involved(const Task& task, auto name_of) const;
  void begin_life(Entry& entry);
  void update_time_left(Entry& entry);
  void charge(Node& record, Offence offence);
  void keep_offender(Node gone);
  std::uint64_t share_offences(const Node& offender);
  Node& edit(Entry& entry, bool durable);
  Node& edit_load(Entry& entry);
  void mark_seen(Entry& entry);
  void set_heartbeat_timeout(Entry& entry, std::uint32_t intervals);
  void update_breaker(Entry& entry);
  void set_cooldown(Entry& entry, std::optional<Time> until);
  bool recount(Entry& entry);

  const Settings& settings_;
  const StepClock& clock_;
  std::unordered_map<NodeId, Entry> entries_;
  std::vector<Entry*> by_handle_;  // Null for free handles.
  std::vector<Handle> free_handles_;
  Families families_;
  Regions regions_;
  Counts counts_;
  TimerQueue<Handle> heartbeat_timeouts_;
  TimerQueue<Handle> cooldown_ends_;
  std::vector<Handle> changed_;
  std::vector<Handle> stale_;
  std::vector<NodeId> removed_;
  std::vector<NodePtr> removed_offenders_;
  std::vector<Offence> offences_;
  std::vector<NodeId> departed_;  // Ephemeral nodes that were removed while they were not offline.
  std::uint64_t last_version_ = 0;
  std::uint64_t grants_ = 0;
};

}  // namespace vcp::scheduler
