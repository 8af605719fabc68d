// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "clock.hpp"
#include "records/nodes.hpp"
#include "records/polls.hpp"
#include "timers.hpp"
#include "vcp/scheduler/settings.hpp"

namespace vcp::scheduler {

/// Knows which nodes are worth waiting for: those that ask for work, are working, or did either a
/// moment ago. A node can only lose draws by being absent, so it gains nothing by faking that.
class Presence {
 public:
  Presence(const Settings& settings, const StepClock& clock, Nodes& nodes, const Polls& polls)
      : settings_(settings), clock_(clock), nodes_(nodes), polls_(polls) {}

  /// Makes room for a new node's handle.
  void add_node(Handle node);
  void remove_node(Handle node);

  /// Counts all restored nodes as present for a while, so that the first ones to reconnect do not
  /// have the draws to themselves.
  void start();

  /// Catches up with a node that has changed.
  void update(Handle node, bool is_ready);

  /// Leaves the node out until it is next ready for work.
  void suspend(Handle node);

  [[nodiscard]] bool is_present(Handle node) const;

  /// Marks the nodes as stale that have been away for too long.
  void advance();

 private:
  struct State {
    Time until;  ///< It counts as present up to this time.
    bool was_active = false;
    bool is_suspended = false;
  };

  [[nodiscard]] bool is_active(Handle node) const;
  void keep(Handle node, Duration time);

  const Settings& settings_;
  const StepClock& clock_;
  Nodes& nodes_;
  const Polls& polls_;
  std::vector<State> by_node_;  // Indexed by handle.
  KeyedTimers<Handle> departures_;
};

}  // namespace vcp::scheduler
