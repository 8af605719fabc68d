// SPDX-License-Identifier: Apache-2.0
#include "nodes.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/model/protocol/prefetch.hpp"

namespace vcp::scheduler {
namespace {

constexpr Duration kStoreLastSeenInterval{24 * 60 * 60 * 1'000};

/// Returns whether both registrations declare the same labels, region, type and GPU availability.
bool declares_same(const Registration& a, const Registration& b) {
  return a.labels == b.labels && a.region == b.region && a.type == b.type &&
         a.capabilities.gpu_available == b.capabilities.gpu_available;
}

bool declares_recalls(const Registration& node) {
  return std::ranges::count(node.features, protocol::kRecallFeature) > 0;
}

}  // namespace

// --- Registry

std::optional<Handle> Nodes::find(const NodeId& id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? std::nullopt : std::optional(found->second.handle);
}

const Node* Nodes::find_record(const NodeId& id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &*found->second.record;
}

Nodes::Entry* Nodes::find_entry(const NodeId& id) {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second;
}

std::optional<Handle> Nodes::find_holder(const Lease& lease) const {
  const std::optional<Handle> node = find(lease.node);
  if (node && lease.holder && (*this)[*node].registered_at != lease.holder->registered_at) {
    return std::nullopt;
  }
  return node;
}

Node Nodes::stand_in_for(const Lease& lease) const {
  Node node;
  node.registered_at = lease.holder->registered_at;
  node.registration.id = lease.node;
  node.registration.owner = lease.holder->owner;
  node.registration.joined_with = lease.holder->joined_with;
  node.registration.host = lease.holder->host;
  families_.pass_on_standing(node);
  return node;
}

NodePtr Nodes::holder_of(const Lease& lease) const {
  if (const std::optional<Handle> node = find_holder(lease)) return share(*node);
  return lease.holder ? std::make_shared<const Node>(stand_in_for(lease)) : nullptr;
}

/// Gives a new or restored node an entry and a handle.
Nodes::Entry& Nodes::insert(std::shared_ptr<Node> node) {
  const NodeId id = node->id();
  Entry& entry = entries_.try_emplace(id, std::move(node)).first->second;
  if (free_handles_.empty()) {
    entry.handle = static_cast<Handle>(by_handle_.size());
    by_handle_.push_back(&entry);
  } else {
    entry.handle = free_handles_.back();
    free_handles_.pop_back();
    by_handle_[entry.handle] = &entry;
  }
  entry.region = regions_.intern(entry.record->registration.region);
  entry.takes_recalls = declares_recalls(entry.record->registration);
  entry.stored_last_seen = entry.record->last_seen;
  entry.version = ++last_version_;
  families_.put(entry.handle, *entry.record);
  return entry;
}

Handle Nodes::restore(std::shared_ptr<Node> node) { return insert(std::move(node)).handle; }

void Nodes::start() {
  for (auto& [id, entry] : entries_) {
    // A live node polls immediately or sends a heartbeat within one interval. Wait no longer,
    // because a node that shut down while the coordinator was stopped could not report it.
    if (!entry.record->offline) set_heartbeat_timeout(entry, 1);
    entry.unseen = true;
    if (const auto& end = entry.record->ends_at) entry.ends_at = clock_.to_monotonic(*end);
    update_time_left(entry);
    recount(entry);
  }
}

Handle Nodes::add(Registration registration) {
  auto fresh = std::make_shared<Node>();
  fresh->registration = std::move(registration);
  fresh->registered_at = clock_.wall_clock();
  families_.pass_on_standing(*fresh);
  Entry& entry = insert(std::move(fresh));
  entry.record.mark_new(changed_, entry.handle);
  begin_life(entry);
  mark_seen(entry);
  return entry.handle;
}

/// Starts the time that a node has declared with its registration.
void Nodes::begin_life(Entry& entry) {
  Node& record = edit(entry, true);
  entry.ends_at.reset();
  record.ends_at.reset();
  record.time_left.reset();
  if (const std::optional<std::uint32_t>& life = record.registration.life_sec) {
    entry.ends_at = clock_.now() + std::chrono::seconds(*life);
    record.ends_at = clock_.to_wall(*entry.ends_at);
  }
}

void Nodes::update_time_left(Entry& entry) {
  if (!entry.ends_at) return;
  edit(entry, false).time_left = std::max(*entry.ends_at - clock_.now(), Duration::zero());
}

void Nodes::register_again(Handle node, Registration registration) {
  Entry& entry = *by_handle_[node];
  entry.region = regions_.intern(registration.region);
  entry.takes_recalls = declares_recalls(registration);
  Node& record = edit(entry, true);
  registration.joined_with = record.registration.joined_with;
  registration.invited_with = record.registration.invited_with;
  registration.ephemeral = record.registration.ephemeral;
  if (!declares_same(record.registration, registration)) record.redeclared_at = clock_.wall_clock();
  record.registration = std::move(registration);
  begin_life(entry);
  mark_seen(entry);
}

void Nodes::remove(Handle node) {
  const Entry& entry = *std::exchange(by_handle_[node], nullptr);
  heartbeat_timeouts_.drop(entry.offline_at, node);
  if (entry.record->in_cooldown) cooldown_ends_.drop(entry.cooldown_until, node);
  if (entry.counted) counts_.subtract(*entry.counted);
  std::erase(changed_, node);
  if (entry.stale) std::erase(stale_, node);
  free_handles_.push_back(node);
  families_.erase(node, *entry.record);
  const bool seems_alive = entry.counted && entry.counted->status != NodeStatus::offline;
  if (entry.record->registration.ephemeral && seems_alive) departed_.push_back(entry.record->id());
  if (entry.record->contradicted() > 0) {
    remember_offender(*entry.record);
    removed_offenders_.push_back(entry.record.share());
  }
  removed_.push_back(entry.record->id());
  entries_.erase(removed_.back());
}

std::vector<NodeId> Nodes::expired(Time now) const {
  std::vector<NodeId> ids;
  if (!settings_.forget_nodes_after) return ids;
  for (const auto& [id, entry] : entries_) {
    const bool silent = entry.record->last_seen + *settings_.forget_nodes_after <= now;
    if (silent && entry.record->offline) ids.push_back(id);
  }
  return ids;
}

std::vector<std::string> Nodes::involved(const Task& task, auto name_of) const {
  std::set<std::string> names;
  const auto involve = [&](const Lease& lease) {
    if (const NodePtr node = holder_of(lease)) names.insert(name_of(*node));
  };
  for (const NodeResult& node_result : task.node_results) involve(node_result.lease);
  for (const Lease& lease : task.leases) involve(lease);
  return {names.begin(), names.end()};
}

std::vector<std::string> Nodes::owners_involved(const Task& task) const {
  return involved(task, [](const Node& node) { return node.registration.owner; });
}

std::vector<std::string> Nodes::hosts_involved(const Task& task) const {
  auto hosts = involved(task, [](const Node& node) { return node.host_of_party(); });
  std::erase(hosts, "");
  return hosts;
}

// --- Health

void Nodes::heartbeat(Handle node, const Telemetry& telemetry) {
  Entry& entry = *by_handle_[node];
  mark_seen(entry);
  edit(entry, false).telemetry = telemetry;
  update_breaker(entry);
}

void Nodes::note_poll(Handle node) {
  by_handle_[node]->heard_at = clock_.now();
  if (by_handle_[node]->unseen) mark_seen(*by_handle_[node]);
  update_time_left(*by_handle_[node]);
}

/// Records contact with a node. The time is stored once a day, so that the node does not appear to
/// have expired after a restart.
void Nodes::mark_seen(Entry& entry) {
  const Time seen = clock_.wall_clock();
  const bool must_store = seen >= entry.stored_last_seen + kStoreLastSeenInterval;
  if (must_store) entry.stored_last_seen = seen;
  Node& record = edit(entry, must_store || entry.record->offline);
  record.last_seen = seen;
  record.offline = false;
  entry.unseen = false;
  entry.heard_at = clock_.now();
  update_time_left(entry);
  set_heartbeat_timeout(entry, settings_.missed_heartbeats);
}

/// Schedules the node to go offline after `intervals` heartbeat intervals of silence.
void Nodes::set_heartbeat_timeout(Entry& entry, std::uint32_t intervals) {
  heartbeat_timeouts_.drop(entry.offline_at, entry.handle);
  entry.offline_at = clock_.now() + settings_.heartbeat_interval * intervals;
  heartbeat_timeouts_.set(entry.offline_at, entry.handle);
}

/// Trips or half-opens the node's circuit breaker, based on its last heartbeat.
void Nodes::update_breaker(Entry& entry) {
  const SafetyPolicy& policy = entry.record->registration.safety_policy;
  const Telemetry& measured = *entry.record->telemetry;
  const bool unsafe = measured.temperature_c.value_or(0) > policy.max_temperature_c ||
                      measured.avg_latency_ms.value_or(0) > policy.latency_bound_ms();
  Node& record = edit(entry, unsafe && !entry.record->safe_mode);  // Must survive a restart.
  if (unsafe) {
    record.safe_mode = true;
    record.trial = false;
    entry.trial.reset();
  } else if (record.safe_mode && !entry.trial) {
    record.trial = true;
  }
}

void Nodes::set_offline(Handle node) {
  Entry& entry = *by_handle_[node];
  heartbeat_timeouts_.drop(entry.offline_at, node);
  edit(entry, true).offline = true;
}

void Nodes::set_draining(Handle node, bool draining) {
  edit(*by_handle_[node], true).draining = draining;
}

void Nodes::extend_cooldown(const NodeId& id, Duration time) {
  Entry* const entry = find_entry(id);
  if (entry == nullptr || time <= Duration::zero()) return;
  set_cooldown(*entry, (entry->record->in_cooldown ? entry->cooldown_until : clock_.now()) + time);
}

/// Withholds new work from the node until the given time. Passing nullopt ends the cooldown.
void Nodes::set_cooldown(Entry& entry, std::optional<Time> until) {
  if (entry.record->in_cooldown) cooldown_ends_.drop(entry.cooldown_until, entry.handle);
  edit(entry, false).in_cooldown = until.has_value();
  if (!until) return;
  entry.cooldown_until = *until;
  cooldown_ends_.set(*until, entry.handle);
}

void Nodes::advance() {
  while (const auto node = heartbeat_timeouts_.take_due(clock_.now())) set_offline(*node);
  while (const auto node = cooldown_ends_.take_due(clock_.now())) {
    set_cooldown(*by_handle_[*node], std::nullopt);
  }
}

std::optional<Time> Nodes::next_event() const {
  return earlier(heartbeat_timeouts_.next(), cooldown_ends_.next());
}

// --- Load

void Nodes::add_lease(Handle node, std::uint64_t memory_mb) {
  Entry& entry = *by_handle_[node];
  Node& record = edit_load(entry);
  ++record.leases;
  record.reserved_mb += memory_mb;
  record.largest_mb = std::max(record.largest_mb, memory_mb);
  ++regions_[entry.region].leases;
}

void Nodes::remove_lease(Handle node, Epoch epoch, std::uint64_t memory_mb) {
  Entry& entry = *by_handle_[node];
  Node& record = edit_load(entry);
  Regions::Load& region = regions_[entry.region];
  VCP_CHECK(record.leases > 0 && record.reserved_mb >= memory_mb && region.leases > 0);
  --record.leases;
  record.reserved_mb -= memory_mb;
  if (record.leases == 0) record.largest_mb = 0;
  --region.leases;
  if (entry.trial == epoch) entry.trial.reset();
}

void Nodes::note_grant(Handle node, Epoch epoch) {
  Entry& entry = *by_handle_[node];
  regions_[entry.region].last_granted = ++grants_;
  if (!entry.record->safe_mode) return;
  edit(entry, false).trial = false;
  entry.trial = epoch;
}

// --- Changes

Node& Nodes::edit(Entry& entry, bool durable) {
  entry.version = ++last_version_;
  mark_stale(entry.handle);
  return entry.record.edit(durable, changed_, entry.handle);
}

/// Returns the node's record for editing. The caller may only change its lease count and memory.
Node& Nodes::edit_load(Entry& entry) {
  mark_stale(entry.handle);
  return entry.record.edit(false, changed_, entry.handle);
}

void Nodes::mark_stale(Handle node) {
  if (!std::exchange(by_handle_[node]->stale, true)) stale_.push_back(node);
}

std::optional<Handle> Nodes::take_stale() {
  if (stale_.empty()) return std::nullopt;
  const Handle node = stale_.back();
  stale_.pop_back();
  by_handle_[node]->stale = false;
  return node;
}

void Nodes::put_into(Openings& openings, Openings::Slot slot, Handle node, Room room) const {
  const Entry& entry = *by_handle_[node];
  openings.put(slot, room, *entry.record, entry.region, entry.version);
}

/// Updates the totals to match the node's record. Returns whether the node's status is new.
bool Nodes::recount(Entry& entry) {
  const auto before = std::exchange(entry.counted, Counts::of(*entry.record));
  if (before) counts_.subtract(*before);
  counts_.add(*entry.counted);
  return !before || before->status != entry.counted->status;
}

void Nodes::publish(Changes& changes, std::uint64_t commit) {
  for (NodeId& id : std::exchange(departed_, {})) {
    changes.transitions.push_back(
        {clock_.wall_clock(), Transition::OfNode{std::move(id), NodeStatus::offline}});
  }
  for (const Handle node : changed_) {
    Entry& entry = *by_handle_[node];
    if (recount(entry)) {
      changes.transitions.push_back(
          {clock_.wall_clock(), Transition::OfNode{entry.record->id(), entry.counted->status}});
    }
    changes.nodes.push_back(entry.record.publish<NodePtr>(commit));
  }
  changed_.clear();
  changes.removed_nodes = std::exchange(removed_, {});
  if (!removed_offenders_.empty()) changes.removed_offenders.swap(removed_offenders_);
  if (!offences_.empty()) changes.offences.swap(offences_);
}

}  // namespace vcp::scheduler
