// SPDX-License-Identifier: Apache-2.0
#include "credits.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace vcp::scheduler {
namespace {

/// All credit is halved once the nodes have earned this much each, and this much for each open
/// task. It then measures recent work, over enough tasks to be steady.
constexpr std::uint64_t kHalveAfterPerNode = 32;
constexpr std::uint64_t kHalveAfterPerOpenTask = 8;

/// A result earns nothing if another replica took more than this many times as long.
constexpr int kMaxCreditedSpeedup = 10;

constexpr Duration kDebtHalfLife = std::chrono::minutes(10);

/// The weight of the earlier runs in the typical time, relative to the newest.
constexpr int kTypicalRunInertia = 15;

}  // namespace

void Credits::note_results(const TaskEntry& entry) {
  Quorums* const quorums = entry.ticket.task_class.quorums.get();
  if (quorums == nullptr) return;
  const Task& task = *entry.record;
  const auto is_accepted = [](const NodeResult& each) {
    return each.judgement == Judgement::accepted;
  };
  auto accepted = task.node_results | std::views::filter(is_accepted);
  if (!task.checks.is_confirmed_by_rerun() &&
      std::ranges::distance(accepted) <= task.spec->requirements.min_nodes) {
    return;
  }
  const Duration longest = std::ranges::max(accepted, {}, &NodeResult::took).took;
  Duration& typical = quorums->typical_run;
  typical = typical == Duration::zero()
                ? longest
                : (typical * kTypicalRunInertia + longest) / (kTypicalRunInertia + 1);
  for (const NodeResult& result : accepted) {
    const std::optional<Handle> node = nodes_.find(result.lease.node);
    if (!node || depends_on_engine(result.outcome, result.rules)) continue;
    if ((result.took + Duration(1)) * kMaxCreditedSpeedup < longest) continue;
    if (nodes_[*node].credit < 0) {
      nodes_.add_credit(*node, 1);
    } else if (quorums->has_backlog) {
      earn(*node, *quorums);
    }
  }
}

/// Credit is paid once half of the nodes have earned some. Otherwise colluders could raise their
/// shares by confirming each other at once, over and over, before any honest run has ended.
void Credits::earn(Handle node, Quorums& quorums) {
  ++quorums.unpaid[node];
  if (2 * quorums.unpaid.size() > quorums.pool.members().size()) pay(quorums);
}

/// Credit earned in a class for a minority of the nodes counts only there. Otherwise a few nodes
/// with a label of their own could confirm each other into the draws of all classes.
void Credits::pay(Quorums& quorums) {
  DrawPool& pool = quorums.pool;
  const std::uint64_t online = nodes_.counts().nodes[std::to_underlying(NodeStatus::online)];
  const bool is_local = 2 * pool.members().size() <= online;
  std::uint64_t& earned = is_local ? quorums.earned : earned_;
  for (const auto& [node, credit] : std::exchange(quorums.unpaid, {})) {
    if (!pool.contains(node) || nodes_[node].is_on_probation()) continue;
    earned += credit;
    if (is_local) {
      pool.local_credit(node) += credit;
      nodes_.mark_stale(node);
    } else {
      nodes_.add_credit(node, static_cast<std::int32_t>(credit));
    }
  }
  const std::uint64_t nodes = is_local ? pool.members().size() : online;
  if (earned < std::max(kHalveAfterPerNode * nodes, kHalveAfterPerOpenTask * quorums.open)) return;
  earned = 0;
  if (!is_local) return nodes_.halve_credit(/*only_debts=*/false);
  for (const Handle member : pool.members()) {
    pool.local_credit(member) /= 2;
    nodes_.mark_stale(member);
  }
}

void Credits::note_drop(const TaskEntry& entry, const NodeId& node) {
  if (!entry.ticket.task_class.quorums) return;
  if (const auto handle = nodes_.find(node)) nodes_.add_credit(*handle, -kCreditPerDrop);
}

void Credits::advance() {
  if (clock_.now() < next_relief_) return;
  next_relief_ = clock_.now() + kDebtHalfLife;
  nodes_.halve_credit(/*only_debts=*/true);
}

}  // namespace vcp::scheduler
