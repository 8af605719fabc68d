// SPDX-License-Identifier: Apache-2.0
// Checks that the replicas of a verified task keep it from one stretch to the next.
#include <algorithm>
#include <vector>

#include "sim/promises/task_facts.hpp"
#include "stretch_promises.hpp"

namespace vcp::sim {
namespace {

/// The coordinator waits a minute for a node that may be away.
constexpr Duration kSurelyKept{55'000};

bool is_sound(const model::NodePtr& node) {
  return node && !node->offline && !node->draining && node->offences() == 0;
}

bool has_result_of(const model::Task& task, const NodeId& node) {
  return std::ranges::any_of(task.node_results, [&node](const model::NodeResult& each) {
    return each.lease.node == node;
  });
}

}  // namespace

void StretchPromises::started(server::Assembly& parts) {
  for (const TaskId& id : active_) {
    Ledger& ledger = ledgers_.at(id);
    const model::TaskPtr task = parts.services.views.tasks.find(id).value_or(nullptr);
    const bool is_unchanged =
        task && ledger.seen && task->started == ledger.seen->started &&
        task->stretches->verified.state == ledger.seen->stretches->verified.state;
    if (!is_unchanged) ledger.keepers.clear();
    if (task && task->stretches->rerun) promises_.reach(Path::rerun_recovered);
    ledger.seen = task;
  }
}

void StretchPromises::look(server::Assembly& parts, bool disk_failed) {
  if (disk_failed) return;
  const server::Views& views = parts.services.views;
  for (const TaskId& id : active_) {
    Ledger& ledger = ledgers_.at(id);
    std::erase_if(ledger.keepers, [&](const auto& keeper) {
      const model::NodePtr node = views.nodes.find(keeper.first);
      return !is_sound(node) || node->registered_at != keeper.second ||
             schedule_.steady() - ledger.kept_since > kSurelyKept;
    });
    const model::TaskPtr task = views.tasks.find(id).value_or(nullptr);
    if (task && ledger.seen && task != ledger.seen) follow(ledger, task, views);
    ledger.seen = task;
  }
}

/// No other node gets a lease while one that has to keep the task is still without its own.
void StretchPromises::follow(Ledger& ledger, const model::TaskPtr& task,
                             const server::Views& views) {
  const model::Task& before = *ledger.seen;
  if (task->stretches->rerun ||
      task->stretches->verified.state != before.stretches->verified.state) {
    ledger.keepers.clear();
  }
  if (task->stretches->verified.gas() > before.stretches->verified.gas()) {
    if (task->stretches->verified.gas() < before.stretches->until_gas) {
      promises_.reach(Path::state_handed_over);
    }
    choose_keepers(ledger, *task, views);
  }
  bool has_newcomer = false;
  for (const model::Lease& lease : task->leases) {
    if (find_lease(before, lease.epoch) != nullptr) continue;
    if (const model::NodePtr node = views.nodes.find(lease.node)) {
      ledger.registrations[lease.epoch] = node->registered_at;
    }
    const bool is_keeper = ledger.keepers.erase(lease.node) > 0;
    if (is_keeper) promises_.reach(Path::replica_kept);
    // A node that has taken part may have a seat, although it is not sure to get one.
    const auto has_run = [&](const auto& entry) { return entry.second.nodes.contains(lease.node); };
    has_newcomer = has_newcomer || std::ranges::none_of(ledger.intervals, has_run);
  }
  if (!has_newcomer) return;
  if (task->stretches->verified.state) promises_.reach(Path::replica_replaced);
  promises_.require(ledger.keepers.empty(), *task, " was drawn again although no replica was lost");
}

/// Finds the nodes whose claims have just led to a new verified state, and ended there.
void StretchPromises::choose_keepers(Ledger& ledger, const model::Task& task,
                                     const server::Views& views) {
  const model::Replication policy = replication_of(task);
  // A new plan may need fewer nodes.
  if (!policy.is_verified() || policy.max_wrong || task.stretches->rerun) return;
  std::vector<model::Lease> team = ledger.seen->leases;
  for (const model::NodeResult& claim : ledger.seen->node_results) {
    if (claim.is_viable()) team.push_back(claim.lease);
  }
  if (team.size() > policy.replicas) return;  // Any of them may be the one too many.
  ledger.kept_since = schedule_.steady();
  for (const model::Lease& lease : team) {
    const model::NodePtr node = views.nodes.find(lease.node);
    const auto registered = ledger.registrations.find(lease.epoch);
    if (is_sound(node) && !has_result_of(task, lease.node) &&
        registered != ledger.registrations.end() && registered->second == node->registered_at) {
      ledger.keepers.emplace(lease.node, node->registered_at);
    }
  }
}

}  // namespace vcp::sim
