// SPDX-License-Identifier: Apache-2.0
#include "audits.hpp"

#include <algorithm>
#include <cmath>

#include "rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// The chances of an audit as multiples of the budget: for every quorum, and for a newcomer's.
constexpr double kLeastAudits = 0.25;
constexpr double kNewcomerAudits = 2.5;

/// The budget of this many quorums can be saved up. A new mesh starts with it.
constexpr double kSavedQuorums = 200;

/// This many confirmed results halve a newcomer's chance. Each offence multiplies the number.
constexpr double kHalvingRecord = 16;
constexpr double kRecordPerOffence = 32;
constexpr std::uint64_t kMaxCountedOffences = 3;

}  // namespace

Audits::Audits(const Parts& parts)
    : parts_(parts), savings_(kSavedQuorums * parts.settings.audit_budget) {}

void Audits::assign(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  if (!picks(task)) return task.checks.waive_audit();
  // Half of the threads stay free for disagreements, which nobody else can settle.
  const bool is_busy = parts_.tasks.count(TaskStatus::verifying) >=
                       std::max(parts_.settings.coordinator_threads / 2, 1U);
  if (is_busy && give_to_node(entry)) return;
  task.checks.give_audit_to_coordinator();
  ++by_coordinator_;
}

void Audits::reassign(TaskEntry& entry) {
  if (!give_to_node(entry)) parts_.tasks.edit(entry).checks.waive_audit();
}

bool Audits::picks_stretch(const Task& task) {
  const bool is_picked = picks(task);
  if (is_picked) ++by_coordinator_;
  return is_picked;
}

/// A gang only ever runs as a whole, so no single node can audit it.
bool Audits::give_to_node(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  if (replication_of(task).is_gang()) return false;
  // Which nodes are eligible depends on the audit, so it is assigned on trial.
  const CheckState before = task.checks;
  task.checks.give_audit_to_node();
  if (!seeks_confirmation(task) || !parts_.backlog.has_other_nodes(entry)) {
    task.checks = before;
    return false;
  }
  ++by_nodes_;
  return true;
}

/// Draws whether to audit results that agree. It is called once for each task or stretch.
bool Audits::picks(const Task& task) {
  const double budget = parts_.settings.audit_budget;
  const auto is_screened = [](const NodeResult& each) { return each.lease.screened; };
  if (budget == 0 || !std::ranges::all_of(task.node_results, is_screened)) return false;
  savings_ =
      std::min(savings_ + (1 - kLeastAudits) * budget, std::max(kSavedQuorums * budget, 1.0));
  const double roll = parts_.random.uniform();
  if (roll < kLeastAudits * budget) return true;
  if (savings_ < 1 || roll >= kNewcomerAudits * budget * suspicion(task)) return false;
  --savings_;
  return true;
}

/// Returns 1 for a task with a newcomer, less for longer records, and more after repeated draws.
double Audits::suspicion(const Task& task) const {
  double worst = 0;
  for (const NodeResult& result : task.node_results) {
    const Node* const node = parts_.nodes.find_record(result.lease.node);
    if (node == nullptr || node->credit < 0) {
      worst = 1;
      break;
    }
    const double halving =
        kHalvingRecord *
        std::pow(kRecordPerOffence, std::min(node->offences(), kMaxCountedOffences));
    worst = std::max(worst, halving / (halving + node->valid_in_a_row));
  }
  const std::size_t leases = recent_leases(task);
  const std::size_t lost_leases = leases - std::min(leases, task.node_results.size());
  return worst + static_cast<double>(parts_.draws.redraws(task.id) + lost_leases);
}

}  // namespace vcp::scheduler
