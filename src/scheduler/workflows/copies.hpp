// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "clock.hpp"
#include "copies/lottery.hpp"
#include "copies/stragglers.hpp"
#include "placement/candidates.hpp"
#include "records/leases.hpp"
#include "records/nodes.hpp"
#include "records/sets.hpp"
#include "records/tasks.hpp"
#include "verification/planner.hpp"
#include "verification/verifier.hpp"

namespace vcp::scheduler {

/// Starts copies of slow tasks on idle nodes, and decides when they count.
///
/// A copy begins as a spare, which the tally of its task ignores. It counts in two cases. The
/// copies *win* if the task has one more result than it needs, and all of them are identical. And
/// if the task needs another run anyway, its oldest spare becomes that run.
class Copies {
 public:
  struct Parts {
    const StepClock& clock;
    const Nodes& nodes;
    Sets& sets;
    Tasks& tasks;
    Leases& leases;
    const Planner& planner;
    const Candidates& candidates;
    Stragglers& stragglers;
    Lottery& lottery;
    Verifier& verifier;
  };
  explicit Copies(const Parts& parts) : parts_(parts) {}

  void restore(TaskEntry& entry) { observe(entry); }

  /// Catches up with the tasks that have changed. Must be called before they are published.
  void observe();

  /// Lets copies win or replace missing runs. Must be called before tasks are placed.
  void settle();
  [[nodiscard]] bool has_to_settle() const { return !to_settle_.empty(); }

  /// Starts the copies that are due, and whose nodes are idle.
  void start_due();

 private:
  void observe(TaskEntry& entry);
  void let_win(TaskEntry& entry);
  void replace_missing_runs(TaskEntry& entry);
  [[nodiscard]] std::uint32_t copies_wanted(const Sibling& sibling) const;
  void start_copies(Sibling& sibling);
  [[nodiscard]] std::optional<Handle> next_node(Sibling& sibling, std::uint32_t wanted);
  void start(Sibling& sibling, Handle node);

  const Parts parts_;
  std::set<TaskId> to_settle_;
};

}  // namespace vcp::scheduler
