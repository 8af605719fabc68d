// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "accounts.hpp"
#include "clock.hpp"
#include "records/nodes.hpp"
#include "records/tasks.hpp"

namespace vcp::scheduler {

/// Keeps the credit of each node, which is the part of its share that follows what it can do.
///
/// Credit is earned only while tasks are waiting for nodes. Every honest node then works as fast as
/// it can, so a node gets ahead only by having more results confirmed. In a mesh with idle nodes,
/// the most eager one would get ahead instead.
///
/// Colluders confirm each other in no time, so a larger share earns them a larger one still. Shares
/// therefore rise only at the end of a *round*, and by a limited factor.
class Credits {
 public:
  Credits(const StepClock& clock, Nodes& nodes, const Accounts& accounts)
      : clock_(clock), nodes_(nodes), accounts_(accounts) {}

  /// Credits the confirmed results of a task that is ending.
  void note_results(const TaskEntry& entry);

  /// Charges a node that took a lease of the task and returned no result.
  void note_drop(const TaskEntry& entry, const NodeId& node);

  /// Halves all debts from time to time, so that a node that was shut down regains its share.
  void advance();

 private:
  void earn(Handle node, const Quorums& quorums);
  void pay(const Quorums& quorums);

  const StepClock& clock_;
  Nodes& nodes_;
  const Accounts& accounts_;
  Time next_relief_;
};

}  // namespace vcp::scheduler
