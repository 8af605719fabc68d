// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/promises/promises.hpp"

namespace vcp::sim {

/// The promises of docs/internals/checkpoints.md. They are checked against what each node has
/// really claimed and what the program really does, without the scheduler's comparisons.
class StretchPromises final : public Watcher {
 public:
  StretchPromises(const Schedule& schedule, Promises& promises)
      : schedule_(schedule), promises_(promises) {}

  /// Notes what a node is about to report for the task's current stretch.
  void claimed(const model::Task& task, const NodeId& node, const scheduler::Report& report);

  /// Does the coordinator's own run, and checks that it is no longer than it has to be.
  [[nodiscard]] Result<server::OwnRun> referee(const model::Task& task);

  /// Checks the receipts as a submitter does. All tasks must have ended, and the log cover them.
  void check_receipts(const server::Assembly& parts);

  void stored(const store::Batch& batch, const Durable& durable) override;
  void started(server::Assembly& parts) override;
  void look(server::Assembly& parts, bool disk_failed) override;

 private:
  /// Those who have run an interval with a certain beginning and a certain end.
  struct Runners {
    std::set<NodeId> nodes;
    bool has_coordinator = false;
  };

  /// All that is known about one task.
  struct Ledger {
    std::map<std::string, Runners> intervals;
    std::set<NodeId> liars;
    model::TaskPtr durable;
    bool has_passed_lie = false;  ///< Its verified part, as stored, is false.

    model::TaskPtr seen;             ///< By readers.
    std::map<NodeId, Time> keepers;  ///< Who must get the next stretch, and their registrations.
    Time kept_since;
    std::map<Epoch, Time> registrations;  ///< Of the nodes that got the leases.
  };

  void inherit_runs(Ledger& ledger);
  void check_verified(Ledger& ledger, const Durable& durable);
  void check_interval(Ledger& ledger, std::uint64_t number, const Checkpoint& from,
                      const Checkpoint& to);
  void check_blame(const Ledger& ledger);
  void check_ending(const Ledger& ledger);
  void check_states(const Durable& durable);
  void check_dispute(const model::Task& task, std::size_t intervals);
  void follow(Ledger& ledger, const model::TaskPtr& task, const server::Views& views);
  void choose_keepers(Ledger& ledger, const model::Task& task, const server::Views& views);

  const Schedule& schedule_;
  Promises& promises_;
  std::map<TaskId, Ledger> ledgers_;
  std::set<TaskId> active_;
  std::set<Digest> states_;  ///< Those with references, as last checked.
};

/// Returns the key of an interval in a ledger.
[[nodiscard]] inline std::string interval_key(const Checkpoint& from, const Checkpoint& to) {
  return std::string(from.hash.view()).append(to.hash.view()) + std::to_string(to.gas);
}

}  // namespace vcp::sim
