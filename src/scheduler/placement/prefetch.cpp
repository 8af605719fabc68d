// SPDX-License-Identifier: Apache-2.0
#include "prefetch.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "vcp/model/protocol/prefetch.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::scheduler {
namespace {

/// A node that takes recalls gets this many leases for each recent result, and others get one.
constexpr std::uint64_t kGrowthWithRecalls = 4;

/// A lease that is returned takes this many results to make up for, or a node could skip through
/// the tasks.
constexpr std::uint32_t kResultsPerReturn = 2;

/// After this many leases for each of its runs, a task is no longer prefetched.
constexpr std::uint32_t kMaxPrefetchedPlacements = 8;

/// Recognises the engines of all releases: `wasmtime-VERSION/HASH/...`, and that of a tab.
bool is_our_engine(std::string_view name) {
  constexpr std::size_t kHashDigits = 16;
  const std::size_t hash = name.find('/') + 1;
  return name.starts_with("browser/rules-") ||
         (name.starts_with("wasmtime-") && name.find('/', hash) == hash + kHashDigits);
}

}  // namespace

/// A gang's ranks start together. A task that has been excused a lost node must be seen to start,
/// or it could kill one node after another from within their queues.
bool needs_free_thread(const Task& task) {
  const Replication policy = replication_of(task);
  return policy.is_gang() || task.excused_losses > 0 ||
         recent_leases(task) >= kMaxPrefetchedPlacements * policy.runs;
}

// --- The window

void Prefetch::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
  by_node_[node] = {};
}

/// A node reports its latency only with its second heartbeat, and may be far away until then.
Duration Prefetch::horizon_of(Handle node) const {
  const std::optional<Telemetry>& telemetry = parts_.nodes[node].telemetry;
  auto horizon = protocol::kLongestHorizon;
  if (telemetry && telemetry->avg_latency_ms) {
    horizon = protocol::prefetch_horizon(
        std::chrono::duration<double, std::milli>(*telemetry->avg_latency_ms));
  }
  return std::chrono::round<Duration>(horizon);
}

/// A node that somebody else wrote may count on getting all its slots filled, unless it takes
/// recalls.
bool Prefetch::is_paced(Handle node) const {
  return parts_.nodes.takes_recalls(node) || is_our_engine(parts_.nodes[node].registration.engine);
}

bool Prefetch::has_window(Handle node) const {
  const Node& record = parts_.nodes[node];
  const Pace& pace = by_node_[node];
  if (record.slots_free() <= pace.debt / kResultsPerReturn) return false;
  if (!is_paced(node)) return true;
  const Duration age = parts_.clock.now() - pace.since;
  const Duration horizon = horizon_of(node);
  if (age >= 2 * horizon) return false;
  std::uint64_t window = pace.current + (age < horizon ? pace.previous : 0);
  if (parts_.nodes.takes_recalls(node)) window *= kGrowthWithRecalls;
  return record.leases < record.registration.threads + window;
}

void Prefetch::watch(Handle node) {
  Pace& pace = by_node_[node];
  if (!is_paced(node) || std::exchange(pace.is_watched, true)) return;
  const Duration horizon = horizon_of(node);
  lapses_.set(pace.since + (parts_.clock.now() < pace.since + horizon ? 1 : 2) * horizon, node);
}

void Prefetch::advance() {
  while (const auto node = lapses_.take_due(parts_.clock.now())) {
    by_node_[*node].is_watched = false;
    if (parts_.nodes.is_in_use(*node)) parts_.nodes.mark_stale(*node);
  }
}

/// Time without work says nothing about a node's pace, so its window outlasts that. If the next
/// tasks prove to be long, only a recall can undo the mistake.
void Prefetch::note_start(Handle node) {
  if (parts_.nodes[node].leases > 0 || !parts_.nodes.takes_recalls(node)) return;
  Pace& pace = by_node_[node];
  pace.since += parts_.clock.now() - std::exchange(pace.last_result_at, parts_.clock.now());
}

void Prefetch::note_result(Handle node) {
  Pace& pace = by_node_[node];
  pace.last_result_at = parts_.clock.now();
  const Duration age = parts_.clock.now() - pace.since;
  if (const Duration horizon = horizon_of(node); age >= horizon) {
    pace.previous = age < 2 * horizon ? pace.current : 0;
    pace.current = 0;
    pace.since = parts_.clock.now();
  }
  ++pace.current;
  if (pace.debt > 0) --pace.debt;
}

void Prefetch::note_return(Handle node) { by_node_[node].debt += kResultsPerReturn; }

// --- Recalls

std::vector<Epoch> Prefetch::to_recall(Handle node) const {
  std::vector<Epoch> epochs;
  if (!parts_.nodes.takes_recalls(node)) return epochs;
  const Time latest = parts_.clock.now() - horizon_of(node);
  for (const Epoch epoch : parts_.leases.held_by(node)) {
    const LiveLease& lease = parts_.leases.at(epoch);
    if (lease.stage != LeaseStage::unreported && lease.since <= latest &&
        parts_.leases.can_take_back(epoch) && is_worth_recalling(lease)) {
      epochs.push_back(epoch);
    }
  }
  return epochs;
}

/// A drawn replica stays, or its node could win a new draw by stalling. So does a stretch, whose
/// node may have its state.
bool Prefetch::is_worth_recalling(const LiveLease& lease) const {
  const TaskEntry& entry = lease.task;
  const TaskClass& task_class = entry.ticket.task_class();
  // After a restart, a class without queued tasks does not know its pool.
  const bool may_be_drawn =
      task_class.is_indexed ? parts_.draws.governs(entry) : task_class.quorums != nullptr;
  if (may_be_drawn || verified_state_file(*entry.record)) return false;
  const bool may_have_idle_node =
      !task_class.is_indexed || task_class.openings.largest_room(Start::at_once) >= lease.memory_mb;
  return may_have_idle_node || parts_.queues.has_rivals(entry.ticket.share);
}

}  // namespace vcp::scheduler
