// SPDX-License-Identifier: Apache-2.0
#include "auditor.hpp"

#include <algorithm>
#include <cmath>

#include "records/tasks.hpp"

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

Auditor::Auditor(const Settings& settings, Random& random, const Nodes& nodes)
    : settings_(settings),
      random_(random),
      nodes_(nodes),
      savings_(kSavedQuorums * settings.audit_budget) {}

bool Auditor::picks(const Task& task, std::uint32_t redraws) {
  const double budget = settings_.audit_budget;
  const auto is_screened = [](const NodeResult& each) { return each.lease.screened; };
  if (budget == 0 || !std::ranges::all_of(task.node_results, is_screened)) return false;
  savings_ =
      std::min(savings_ + (1 - kLeastAudits) * budget, std::max(kSavedQuorums * budget, 1.0));
  const double roll = random_.uniform();
  if (roll < kLeastAudits * budget) return true;
  if (savings_ < 1 || roll >= kNewcomerAudits * budget * suspicion(task, redraws)) return false;
  --savings_;
  return true;
}

/// Returns 1 for a task with a newcomer, less for longer records, and more after repeated draws.
double Auditor::suspicion(const Task& task, std::uint32_t redraws) const {
  double worst = 0;
  for (const NodeResult& result : task.node_results) {
    const Node* const node = nodes_.find_record(result.lease.node);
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
  return worst + static_cast<double>(redraws + lost_leases);
}

}  // namespace vcp::scheduler
