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

/// A round ends only while there is at most one open dispute for this many nodes.
constexpr std::uint64_t kNodesPerDispute = 16;

constexpr Duration kDebtHalfLife = std::chrono::minutes(10);

/// The weight of the earlier runs in the typical time, relative to the newest.
constexpr int kTypicalRunInertia = 15;

}  // namespace

void Credits::note_results(const TaskEntry& entry) {
  const Quorums* const quorums = entry.ticket.task_class().quorums.get();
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
  Duration& typical = quorums->account->typical_run;
  typical = typical == Duration::zero()
                ? longest
                : (typical * kTypicalRunInertia + longest) / (kTypicalRunInertia + 1);
  for (const NodeResult& result : accepted) {
    const std::optional<Handle> node = nodes_.find(result.lease.node);
    if (!node || depends_on_engine(result.outcome, result.rules)) continue;
    if ((result.took + Duration(1)) * kMaxCreditedSpeedup < longest) continue;
    if (nodes_[*node].credit < 0) {
      nodes_.add_credit(*node, 1);
    } else {
      earn(*node, *quorums);
    }
  }
}

/// A round ends once half of the nodes have a confirmed result, which a minority cannot hasten. It
/// goes on while many results are disputed, because a node that lies at once is the fastest of all
/// until it is caught.
void Credits::earn(Handle node, const Quorums& quorums) {
  quorums.account->unpaid[node] += quorums.account->has_backlog ? 1 : 0;
  const std::size_t nodes = quorums.pool.members().size();
  if (2 * quorums.account->unpaid.size() > nodes &&
      kNodesPerDispute * quorums.account->disputed <= nodes) {
    pay(quorums);
  }
}

/// Credit earned in a class for a minority of the nodes counts only there. Otherwise a few nodes
/// with a label of their own could confirm each other into the draws of all classes.
void Credits::pay(const Quorums& quorums) {
  Account& account = *quorums.account;
  for (const auto& [node, credit] : std::exchange(account.unpaid, {})) {
    // The common account is also for nodes that this class does not suit.
    const bool is_there = account.is_common ? nodes_.is_in_use(node) : quorums.pool.contains(node);
    if (!is_there || nodes_[node].is_on_probation()) continue;
    account.earned += credit;
    if (account.is_common) {
      nodes_.add_credit(node, static_cast<std::int32_t>(credit));
    } else {
      account.local_credit[node] += credit;
    }
    accounts_.raise_ceiling(node, account);
    nodes_.mark_stale(node);
  }
  const std::uint64_t nodes = account.is_common
                                  ? nodes_.counts().nodes[std::to_underlying(NodeStatus::online)]
                                  : quorums.pool.members().size();
  if (account.earned <
      std::max(kHalveAfterPerNode * nodes, kHalveAfterPerOpenTask * account.open)) {
    return;
  }
  account.earned = 0;
  if (account.is_common) return nodes_.halve_credit(/*only_debts=*/false);
  for (const Handle member : quorums.pool.members()) {
    account.local_credit[member] /= 2;
    nodes_.mark_stale(member);
  }
}

void Credits::note_drop(const TaskEntry& entry, const NodeId& node) {
  if (!entry.ticket.task_class().quorums) return;
  if (const auto handle = nodes_.find(node)) nodes_.add_credit(*handle, -kCreditPerDrop);
}

void Credits::advance() {
  if (clock_.now() < next_relief_) return;
  next_relief_ = clock_.now() + kDebtHalfLife;
  nodes_.halve_credit(/*only_debts=*/true);
}

}  // namespace vcp::scheduler
