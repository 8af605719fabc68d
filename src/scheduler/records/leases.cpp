// SPDX-License-Identifier: Apache-2.0
#include "leases.hpp"

#include <algorithm>
#include <utility>

#include "setbacks.hpp"
#include "vcp/base/check.hpp"
#include "vcp/model/history.hpp"
#include "vcp/model/replication.hpp"
#include "vcp/scheduler/constraints.hpp"
#include "verification/rules/claims.hpp"

namespace vcp::scheduler {
namespace {

/// Returns whether a further run would be an audit. After a rejection, it replaces a result
/// instead.
bool awaits_auditor(const Task& task) {
  return task.checks.audit() == Audit::node &&
         std::cmp_greater_equal(std::ranges::count_if(task.node_results, &NodeResult::is_viable),
                                task.verification().agree);
}

BoxedOptional<Holder> holder_if_ephemeral(const Node& node) {
  const Registration& declared = node.registration;
  if (!declared.ephemeral) return {};
  return Holder{.registered_at = node.registered_at,
                .owner = declared.owner,
                .joined_with = declared.joined_with.value_or(TokenId()),
                .host = declared.host,
                .engine = declared.engine};
}

/// Ends a task's wait for the node. If the lease is lost, the node has no claim to the next.
void take_seat(Task& task, const NodeId& node) {
  Stretches stretches = *task.stretches;
  std::erase_if(stretches.seats, [&node](const Seat& seat) { return seat.node == node; });
  if (stretches.rerun) stretches.rerun->asked.push_back(node);
  task.stretches = std::move(stretches);
}

/// Interprets a heartbeat, in which `preparing` only says that the time limit is not counting.
LeaseStage reported_stage(const LeaseRef& named) {
  if (named.progress >= 1.0) return LeaseStage::finished;
  return named.preparing ? LeaseStage::preparing : LeaseStage::running;
}

}  // namespace

void Leases::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
  VCP_CHECK(held_by(node).empty());
}

void Leases::continue_after(Epoch last) { last_epoch_ = std::max(last_epoch_, last); }

void Leases::restore(TaskEntry& entry) {
  for (const Lease& lease : entry.record->leases) {
    continue_after(lease.epoch);
    hold(entry, lease, nodes_.find(lease.node).value(), /*has_thread=*/false);
  }
}

void Leases::grant(TaskEntry& entry, Handle node, std::uint32_t rank, LeaseKind kind) {
  VCP_CHECK(accepts_work(nodes_[node]) && nodes_[node].slots_free() > 0);
  last_epoch_ = Epoch{std::to_underlying(last_epoch_) + 1};
  issued_epoch_ = true;
  Task& task = tasks_.edit(entry);
  task.leases.push_back({.node = nodes_[node].id(),
                         .epoch = last_epoch_,
                         .rank = rank,
                         .granted_at = clock_.wall_clock(),
                         .trusted = kind == LeaseKind::trusted,
                         .copy = kind == LeaseKind::copy,
                         .spare = kind == LeaseKind::copy,
                         .screened = true,
                         .audit = awaits_auditor(task),
                         .holder = holder_if_ephemeral(nodes_[node])});
  ++task.started;
  if (task.stretches) take_seat(task, nodes_[node].id());
  const Lease& lease = task.leases.back();
  const bool has_thread = has_free_thread(nodes_[node]);
  const Time deadline = hold(entry, lease, node, has_thread).deadline;
  if (setbacks::is_granted_in_outage(task, nodes_.silence_of(node), settings_)) {
    live_.at(lease.epoch).shares_outage = true;
  }
  nodes_.note_grant(node, lease.epoch);
  polls_.offer(
      node, {entry.record.share(), lease, clock_.to_wall(deadline), entry.ticket.share.priority()});
}

/// Starts tracking a lease from the task's record as live.
const LiveLease& Leases::hold(TaskEntry& entry, const Lease& lease, Handle node, bool has_thread) {
  const Time now = clock_.now();
  // The clock may have been fast when a restored lease was granted.
  const Time granted_at = std::min(clock_.to_monotonic(lease.granted_at), now);
  const LiveLease live{
      .task = entry,
      .node = node,
      .deadline = now + settings_.lease_ttl,
      .limit = std::max(granted_at + time_limit(*entry.record), now) + settings_.lease_ttl,
      .prepared_until = now + settings_.max_preparation,
      .since = now,
      .memory_mb = entry.ticket.needs.memory_mb,
      .was_prefetched = !has_thread};
  const auto [held, is_new_epoch] = live_.emplace(lease.epoch, live);
  VCP_CHECK(is_new_epoch);
  nodes_.add_lease(node, live.memory_mb);
  by_node_[node].all.insert(lease.epoch);
  ends_.set(live.deadline, lease.epoch);
  if (has_thread) {
    give_thread(held->second);
  } else {
    by_node_[node].waiting.insert(start_order(live, lease.epoch));
    // A long task will keep the next thread, whereas many short ones pass through a single one.
    if (!entry.ticket.share.has_short_tasks()) count_as_held(held->second);
  }
  return held->second;
}

// --- Threads

Leases::StartOrder Leases::start_order(const LiveLease& lease, Epoch epoch) const {
  const bool is_by_priority = nodes_.takes_recalls(lease.node);
  return {is_by_priority ? lease.task.ticket.share.inverse_priority : std::uint8_t{0}, epoch};
}

void Leases::give_threads(Handle node) {
  auto& [all, waiting] = by_node_[node];
  while (!waiting.empty() && all.size() - waiting.size() < nodes_[node].registration.threads) {
    give_thread(live_.at(waiting.begin()->second));
    waiting.erase(waiting.begin());
  }
}

void Leases::give_thread(LiveLease& lease) {
  lease.has_thread = true;
  lease.since = clock_.now();
  if (lease.stage == LeaseStage::queued) lease.stage = LeaseStage::unreported;
  count_as_held(lease);
}

void Leases::count_as_held(LiveLease& lease) {
  if (!std::exchange(lease.is_held, true)) shares_.hold(lease.task.ticket.share, lease.memory_mb);
}

bool Leases::can_take_back(Epoch epoch) const {
  const LiveLease& lease = at(epoch);
  const Task& task = *lease.task.record;
  return lease.was_prefetched && !lease.has_started() && !record_of(epoch).copy &&
         !replication_of(task).is_gang() && !is_fetching_state(task);
}

// --- Renewing and ending

std::vector<LeaseRef> Leases::renew_all(Handle node, std::span<const LeaseRef> leases) {
  const auto running = std::ranges::count(leases, LeaseStage::running, reported_stage);
  const bool is_busy = std::cmp_greater_equal(running, nodes_[node].registration.threads);
  std::vector<LeaseRef> unknown;
  for (const LeaseRef& named : leases) {
    LeaseStage stage = reported_stage(named);
    if (is_busy && stage == LeaseStage::preparing) stage = LeaseStage::queued;
    if (!renew(node, named, stage)) unknown.push_back(named);
  }
  give_threads(node);
  return unknown;
}

bool Leases::awaits_thread(Epoch epoch) const {
  const LiveLease& lease = at(epoch);
  if (lease.stage != LeaseStage::queued) return false;
  // The tasks ahead of it may have ended since the heartbeat.
  const auto ahead = std::ranges::count_if(held_by(lease.node), [&](Epoch other) {
    const LeaseStage stage = at(other).stage;
    if (stage == LeaseStage::unreported) return at(other).has_thread;
    return stage == LeaseStage::running || (stage == LeaseStage::queued && other < epoch);
  });
  return std::cmp_greater_equal(ahead, nodes_[lease.node].registration.threads);
}

bool Leases::renew(Handle node, const LeaseRef& named, LeaseStage stage) {
  const auto found = live_.find(named.epoch);
  if (found == live_.end()) return false;
  LiveLease& lease = found->second;
  if (lease.node != node || lease.task.record->id != named.task) return false;
  lease.stage = stage;
  lease.shares_outage = false;
  if (named.preparing) {  // The time limit has not started yet.
    const Time begins = std::min(clock_.now(), lease.prepared_until);
    const Time ends = begins + time_limit(*lease.task.record);
    lease.limit = std::max(lease.limit, ends + settings_.lease_ttl);
  }
  ends_.drop(lease.deadline, named.epoch);
  lease.deadline = std::min(clock_.now() + settings_.lease_ttl, lease.limit);
  ends_.set(lease.deadline, named.epoch);
  if (named.progress && !record_of(named.epoch).spare) {
    tasks_.edit(lease.task, false).progress = named.progress;
  }
  return true;
}

void Leases::wait_for_storage(Handle node, StorageDelay delay) {
  for (const Epoch epoch : held_by(node)) {
    LiveLease& lease = live_.at(epoch);
    const Time latest =
        lease.prepared_until + time_limit(*lease.task.record) + setbacks::extra_time_for(delay);
    // A write that is under way is noted again with each heartbeat.
    const bool has_failed = delay == StorageDelay::failed;
    const Duration wait = has_failed ? setbacks::kTimeToOfferAgain : settings_.heartbeat_interval;
    lease.limit =
        std::max(lease.limit, std::min(clock_.now() + wait, latest) + settings_.lease_ttl);
    lease.awaits_storage = lease.awaits_storage || has_failed;
  }
}

void Leases::note_outage(const Task& task) {
  for (const Lease& lease : task.leases) live_.at(lease.epoch).shares_outage = true;
}

void Leases::end(Epoch epoch) {
  const auto found = live_.find(epoch);
  VCP_CHECK(found != live_.end());
  const LiveLease& lease = found->second;
  std::erase_if(tasks_.edit(lease.task).leases,
                [epoch](const Lease& each) { return each.epoch == epoch; });
  nodes_.remove_lease(lease.node, epoch, lease.memory_mb);
  polls_.withdraw(lease.node, epoch);
  by_node_[lease.node].all.erase(epoch);
  Share& share = lease.task.ticket.share;
  if (lease.is_held) shares_.release(share, lease.memory_mb);
  if (lease.has_thread) {
    shares_.charge(share, lease.memory_mb, clock_.now() - lease.since);
  } else {
    by_node_[lease.node].waiting.erase(start_order(lease, epoch));
  }
  ends_.drop(lease.deadline, epoch);
  live_.erase(found);
}

void Leases::note_end(TaskEntry& entry, const Lease& lease, RunStatus outcome, std::string detail) {
  const EndedLease ended{lease, clock_.wall_clock(), outcome, std::move(detail)};
  add_ended_leases(tasks_.edit(entry), {&ended, 1});
}

void Leases::end_all(TaskEntry& entry, std::string_view why, std::optional<std::uint32_t> rank) {
  std::vector<EndedLease> ended;
  for (const Lease& lease : entry.record->leases) {
    if (rank && lease.rank != *rank) continue;
    ended.push_back({lease, clock_.wall_clock(), RunStatus::cancelled, std::string(why)});
  }
  if (ended.empty()) return;
  for (const EndedLease& each : ended) end(each.lease.epoch);
  add_ended_leases(tasks_.edit(entry), ended);
}

const LiveLease* Leases::find(Epoch epoch) const {
  const auto found = live_.find(epoch);
  return found == live_.end() ? nullptr : &found->second;
}

const LiveLease& Leases::at(Epoch epoch) const {
  const LiveLease* const lease = find(epoch);
  VCP_CHECK(lease != nullptr);
  return *lease;
}

const Lease& Leases::record_of(Epoch epoch) const {
  return *std::ranges::find(at(epoch).task.record->leases, epoch, &Lease::epoch);
}

Duration Leases::age_of(const Lease& lease) const {
  return std::max(clock_.wall_clock() - lease.granted_at, Duration::zero());
}

bool Leases::needs_content(Handle node, const Digest& content) const {
  return std::ranges::any_of(held_by(node), [&](Epoch epoch) {
    const Task& task = *at(epoch).task.record;
    const SavedState* const state = task.stretches ? leased_stretch(task).from : nullptr;
    bool needed = state != nullptr && *state->file.content == content;
    task.spec->for_each_content([&](const Digest& each) { needed = needed || each == content; });
    return needed;
  });
}

void Leases::publish(Changes& changes) {
  if (std::exchange(issued_epoch_, false)) changes.last_epoch = last_epoch_;
}

}  // namespace vcp::scheduler
