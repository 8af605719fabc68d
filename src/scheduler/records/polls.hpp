// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "clock.hpp"
#include "nodes.hpp"
#include "timers.hpp"
#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// A node that has nothing to do is expected to poll again within this time.
inline constexpr Duration kNextPollGrace{5'000};

/// The nodes' open requests for leases, and the offers that are on their way to the nodes.
class Polls {
 public:
  Polls(const StepClock& clock, Nodes& nodes) : clock_(clock), nodes_(nodes) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);

  /// Responds to the polls of a node that is being removed or is registering again.
  void reset_node(Handle node);

  /// Opens a poll for up to `max` leases. `until` is a wall-clock time.
  void open(PollId id, Handle node, std::uint32_t max, Time until);

  /// Adds a lease to one of the node's open polls, or keeps it for the next poll.
  void offer(Handle node, Offer offer);

  /// Discards the offer of an ended lease if it is still waiting for a poll.
  void withdraw(Handle node, Epoch epoch);

  void respond_if_open(PollId id) {
    if (open_.contains(id)) respond(id);
  }
  void respond_to_node(Handle node);
  void respond_to_served();
  void respond_to_expired();

  /// Responds to all polls. Later polls get an empty response without waiting.
  void close();

  [[nodiscard]] bool any_open() const { return !open_.empty(); }
  [[nodiscard]] bool wants_lease(Handle node) const { return pollers_[node].wanted > 0; }

  /// Returns whether the node wants a lease now, or is expected to poll again soon.
  [[nodiscard]] bool is_polling(Handle node) const;

  /// Returns whether the node has ended a lease so recently that its next poll may be under way.
  [[nodiscard]] bool was_active_lately(Handle node) const {
    return clock_.now() - pollers_[node].active_at <= kNextPollGrace;
  }

  /// Returns the nodes whose last poll returned nothing. Until `prune_recent_pollers` is called,
  /// this includes nodes that are no longer expected to poll again.
  [[nodiscard]] const std::set<Handle>& recent_pollers() const { return recent_pollers_; }
  void prune_recent_pollers();

  [[nodiscard]] std::optional<Time> next_event() const { return ends_.next(); }
  void publish(Changes& changes);

 private:
  struct OpenPoll {
    Handle node = 0;
    std::uint32_t wanted = 0;
    Time until;
    std::vector<Offer> offers = {};
    std::uint64_t bytes = 0;  ///< The size of the offers, as estimated by lease_bytes().
  };

  struct Poller {
    std::vector<PollId> polls;          ///< Open polls, in order of arrival.
    std::uint32_t wanted = 0;           ///< Leases that the open polls still request.
    std::optional<Time> polling_until;  ///< After an empty poll: when the next poll is due.
    Time active_at;                     ///< When its last lease ended.
    std::vector<Offer> undelivered;     ///< Gang leases to deliver with the next poll.
  };

  void add_offer(PollId id, OpenPoll& poll, Offer offer);
  void respond(PollId id);
  void forget_recent_poll(Handle node);

  const StepClock& clock_;
  Nodes& nodes_;
  std::map<PollId, OpenPoll> open_;
  std::vector<Poller> pollers_;  // Indexed by handle.
  std::set<Handle> recent_pollers_;
  TimerQueue<PollId> ends_;
  std::vector<PollId> served_;  // Polls that have received an offer.
  std::vector<PollResponse> responses_;
  bool closed_ = false;
};

}  // namespace vcp::scheduler
