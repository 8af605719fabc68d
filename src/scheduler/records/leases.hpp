// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "clock.hpp"
#include "nodes.hpp"
#include "polls.hpp"
#include "tasks.hpp"
#include "timers.hpp"
#include "vcp/scheduler/changes.hpp"
#include "vcp/scheduler/reports.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// The stage of a lease on its node, to judge by the last heartbeat.
enum class LeaseStage : std::uint8_t {
  unreported,
  preparing,  ///< It is downloading or compiling.
  queued,     ///< All of its threads run other tasks.
  running,
  finished,  ///< It is sending the result.
};

/// The part of a live lease that is not stored in its task's record.
struct LiveLease {
  TaskEntry& task;
  Handle node = 0;
  Time deadline;
  Time limit;           ///< Renewals cannot extend the deadline beyond this.
  Time prepared_until;  ///< Preparation can postpone `limit` until this time.
  Time since;           ///< When it got its thread, or was granted if it has none.
  std::uint64_t memory_mb = 0;
  LeaseStage stage = LeaseStage::unreported;
  /// The task has paid for another lease that expired, and this one has not been renewed since.
  bool shares_outage = false;
  bool awaits_storage = false;  ///< The storage has failed to take a result of its node.
  bool was_prefetched = false;  ///< It could not get a thread at once.
  bool has_thread = false;      ///< To judge by the order in which its node starts its leases.
  bool is_held = false;         ///< It counts among what its owner holds.

  /// Returns whether the node must be assumed to have begun the task. A heartbeat knows best.
  [[nodiscard]] bool has_started() const {
    if (stage == LeaseStage::running || stage == LeaseStage::finished) return true;
    return has_thread && stage != LeaseStage::queued;
  }
};

/// See the members of Lease with these names.
enum class LeaseKind : std::uint8_t { plain, trusted, copy };

/// Issues epochs, and keeps the live leases in step with the records of their tasks and nodes. The
/// caller decides what happens to a task whose lease has ended.
class Leases {
 public:
  Leases(const Settings& settings, const StepClock& clock, Shares& shares, Nodes& nodes,
         Polls& polls, Tasks& tasks)
      : settings_(settings),
        clock_(clock),
        shares_(shares),
        nodes_(nodes),
        polls_(polls),
        tasks_(tasks) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);

  /// Ensures that all new epochs are greater than `last`.
  void continue_after(Epoch last);

  /// Gives each lease of a restored task a full term. Call `give_threads` after the last.
  void restore(TaskEntry& entry);

  /// Leases a rank of the task to a node that has a free slot, and offers the lease to that node.
  void grant(TaskEntry& entry, Handle node, std::uint32_t rank, LeaseKind kind);

  /// Renews the leases of a heartbeat. Returns those that the node does not hold.
  [[nodiscard]] std::vector<LeaseRef> renew_all(Handle node, std::span<const LeaseRef> leases);

  /// Returns whether a live lease is waiting on its node for a thread.
  [[nodiscard]] bool awaits_thread(Epoch epoch) const;

  /// Passes the threads that have become free on to the leases that the node starts next. Call it
  /// only on hearing from the node, because a lost one starts nothing.
  void give_threads(Handle node);

  /// Returns whether a live lease was prefetched, and its task can go on as if it had not been.
  [[nodiscard]] bool can_take_back(Epoch epoch) const;

  /// See Scheduler::wait_for_storage.
  void wait_for_storage(Handle node, StorageDelay delay);

  /// Sets `shares_outage` for all live leases of the task.
  void note_outage(const Task& task);

  /// Ends a live lease.
  void end(Epoch epoch);

  /// Records in the task's history that a lease has ended without a result.
  void note_end(TaskEntry& entry, const Lease& lease, RunStatus outcome, std::string detail);

  /// Ends all leases of the task, or only those of `rank`, and records them as cancelled.
  void end_all(TaskEntry& entry, std::string_view why,
               std::optional<std::uint32_t> rank = std::nullopt);

  /// Returns the lease, or null if it has ended.
  [[nodiscard]] const LiveLease* find(Epoch epoch) const;

  [[nodiscard]] const std::unordered_map<Epoch, LiveLease>& all() const { return live_; }

  /// Returns a lease that must be live.
  [[nodiscard]] const LiveLease& at(Epoch epoch) const;

  /// Returns a live lease as its task's record has it.
  [[nodiscard]] const Lease& record_of(Epoch epoch) const;
  [[nodiscard]] Duration age_of(const Lease& lease) const;
  [[nodiscard]] const std::set<Epoch>& held_by(Handle node) const { return by_node_[node].all; }

  /// Returns whether any of the node's leases needs the content.
  [[nodiscard]] bool needs_content(Handle node, const Digest& content) const;

  /// Returns the next lease whose deadline has passed. The caller must end it.
  [[nodiscard]] std::optional<Epoch> take_expired() { return ends_.take_due(clock_.now()); }
  [[nodiscard]] std::optional<Time> next_event() const { return ends_.next(); }

  void publish(Changes& changes);

 private:
  /// The order in which a node starts its leases.
  using StartOrder = std::pair<std::uint8_t, Epoch>;

  struct OfNode {
    std::set<Epoch> all;
    std::set<StartOrder> waiting;
  };

  [[nodiscard]] StartOrder start_order(const LiveLease& lease, Epoch epoch) const;
  void give_thread(LiveLease& lease);
  void count_as_held(LiveLease& lease);
  [[nodiscard]] bool renew(Handle node, const LeaseRef& named, LeaseStage stage);
  const LiveLease& hold(TaskEntry& entry, const Lease& lease, Handle node, bool has_thread);

  const Settings& settings_;
  const StepClock& clock_;
  Shares& shares_;
  Nodes& nodes_;
  Polls& polls_;
  Tasks& tasks_;
  std::unordered_map<Epoch, LiveLease> live_;
  std::vector<OfNode> by_node_;  // Indexed by handle.
  TimerQueue<Epoch> ends_;
  Epoch last_epoch_{};
  bool issued_epoch_ = false;  // Since the last `publish`.
};

}  // namespace vcp::scheduler
