// SPDX-License-Identifier: Apache-2.0
// Node registration, heartbeats, circuit breakers and polls for leases.
#include <algorithm>

#include "spec_size.hpp"
#include "state.hpp"

namespace vcp::scheduler {
namespace {

/// A node whose poll returned nothing is expected to poll again within this time.
constexpr Duration kNextPollGrace{5'000};

constexpr Duration kStoreLastSeenInterval{24 * 60 * 60 * 1'000};

/// The cooldown for each lease that a node hands back after it has run out of credits.
constexpr Duration kCooldown{2'000};
constexpr Duration kMaxCooldown{60'000};

/// A poll gets no more leases once it holds this many bytes. Nodes reject responses larger than
/// 256 MiB, and JSON escaping can turn one byte into six.
constexpr std::uint64_t kFullPollBytes = 8 << 20;

/// Returns whether both registrations declare the same labels, region, type and GPU availability.
bool declares_same(const Registration& a, const Registration& b) {
  return a.labels == b.labels && a.region == b.region && a.type == b.type &&
         a.capabilities.gpu_available == b.capabilities.gpu_available;
}

}  // namespace

/// Adds a node that has just been registered or restored.
NodeEntry& Scheduler::State::admit(std::shared_ptr<Node> node) {
  NodeEntry& entry = nodes[node->id()];
  if (free_handles.empty()) {
    entry.handle = static_cast<Handle>(by_handle.size());
    by_handle.push_back(&entry);
  } else {
    entry.handle = free_handles.back();
    free_handles.pop_back();
    by_handle[entry.handle] = &entry;
  }
  entry.region = regions.intern(node->registration.region);
  entry.stored_last_seen = node->last_seen;
  entry.record = std::move(node);
  entry.version = ++versions;
  return entry;
}

/// Records contact with a node. The time is stored once a day, so that the node does not appear to
/// have expired after a restart.
void Scheduler::State::mark_seen(NodeEntry& node) {
  const Time seen = wall_clock();
  const bool must_store = seen >= node.stored_last_seen + kStoreLastSeenInterval;
  if (must_store) node.stored_last_seen = seen;
  Node& record = edit(node, must_store || node.record->offline);
  record.last_seen = seen;
  record.offline = false;
  node.unseen = false;
  set_heartbeat_timeout(node, settings.missed_heartbeats);
}

/// Schedules the node to go offline after `intervals` heartbeat intervals of silence.
void Scheduler::State::set_heartbeat_timeout(NodeEntry& node, std::uint32_t intervals) {
  heartbeat_timeouts.drop(node.offline_at, node.handle);
  node.offline_at = now + settings.heartbeat_interval * intervals;
  heartbeat_timeouts.set(node.offline_at, node.handle);
}

/// Trips or half-opens the node's circuit breaker, based on its last heartbeat.
void Scheduler::State::update_breaker(NodeEntry& node) {
  const SafetyPolicy& policy = node.record->registration.safety_policy;
  const Telemetry& measured = *node.record->telemetry;
  const bool unsafe = measured.temperature_c.value_or(0) > policy.max_temperature_c ||
                      measured.avg_latency_ms.value_or(0) > policy.latency_bound_ms();
  Node& record = edit(node, unsafe && !node.record->safe_mode);  // Must survive a restart.
  if (unsafe) {
    record.safe_mode = true;
    record.trial = false;
    node.trial.reset();
  } else if (record.safe_mode && !node.trial) {
    record.trial = true;
  }
}

/// Records that the node finished a run. If that run was its `trial`, the node leaves safe mode.
void Scheduler::State::note_result(NodeEntry& node, bool trial) {
  Node& record = edit(node, true);
  record.consecutive_errors = 0;
  if (trial) record.safe_mode = false;
  const std::uint32_t most = kInitialHandBackCredits + 2 * record.registration.slots;
  node.hand_back_credits = std::min(node.hand_back_credits + 1, most);
}

/// Charges a node for handing back a lease. There are legitimate reasons to do so occasionally: the
/// owner's schedule, a shutdown or a full disk. But if it were free, a node could skip tasks until
/// it got one that is not verified. So each result earns one credit and each hand-back costs two.
/// A node without credits gets a cooldown, which is harmless if it does not want work anyway.
void Scheduler::State::note_hand_back(NodeEntry& node) {
  if (node.hand_back_credits >= 2) {
    node.hand_back_credits -= 2;
    return;
  }
  const Time from = node.record->in_cooldown ? node.cooldown_until : now;
  set_cooldown(node, std::max(from, std::min(from + kCooldown, now + kMaxCooldown)));
}

/// Withholds new work from the node until the given time. Passing nullopt ends the cooldown.
void Scheduler::State::set_cooldown(NodeEntry& node, std::optional<Time> until) {
  if (node.record->in_cooldown) cooldown_ends.drop(node.cooldown_until, node.handle);
  edit(node, false).in_cooldown = until.has_value();
  if (!until) return;
  node.cooldown_until = *until;
  cooldown_ends.set(*until, node.handle);
}

/// Extends the node's cooldown by `time`, or starts a cooldown of that length.
void Scheduler::State::extend_cooldown(const NodeId& id, Duration time) {
  NodeEntry* const node = find(id);
  if (node == nullptr || time <= Duration::zero()) return;
  set_cooldown(*node, (node->record->in_cooldown ? node->cooldown_until : now) + time);
}

/// Records an accepted result. `confirmed` means that other nodes or the coordinator verified it.
void Scheduler::State::note_counted(const NodeId& id, bool confirmed) {
  if (confirmed) ++counts.trust.confirmed;
  NodeEntry* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.completed;
  if (confirmed) ++record.valid_in_a_row;
}

void Scheduler::State::note_dispute(const NodeId& id) {
  ++counts.trust.disputed;
  NodeEntry* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.disputed;
  ++record.failed;
  record.valid_in_a_row = 0;
}

/// Records a failure that was the node's fault.
void Scheduler::State::note_failure(const NodeId& id) {
  if (NodeEntry* node = find(id)) ++edit(*node, true).failed;
}

/// Records a lease that ended without a result. Too many in a row put the node into safe mode.
void Scheduler::State::note_error(const NodeId& id) {
  NodeEntry* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.consecutive_errors;
  if (record.consecutive_errors >= record.registration.safety_policy.max_consecutive_errors) {
    record.safe_mode = true;
  }
}

/// Requeues all tasks that the node has leased, without penalizing it or using up retries.
void Scheduler::State::requeue_all(NodeEntry& node) {
  const std::set<Epoch> epochs = node.leases;
  for (const Epoch epoch : epochs) requeue(epoch);
}

// --- Commands

Result<NodePtr> Scheduler::register_node(Time now, Registration registration, bool again) {
  State& state = *state_;
  state.set_time(now);
  NodeEntry* node = state.find(registration.id);
  if (node && !again) {
    return fail(Code::conflict,
                "a node named " + registration.id.value +
                    " is already registered; to register again, it must use its own token");
  }
  if (!node && again) return fail(Code::not_found, "no node named " + registration.id.value);
  if (!node) {
    auto fresh = std::make_shared<Node>();
    fresh->registration = std::move(registration);
    fresh->registered_at = now;
    node = &state.admit(std::move(fresh));
    state.touch(*node);
  } else {
    state.release_holds_on(*node);
    state.requeue_all(*node);
    state.forget_refusals(registration.id);
    state.respond_to_polls(*node);  // They belong to the previous registration.
    state.forget_poller(*node);
    node->region = state.regions.intern(registration.region);
    registration.joined_with = node->record->registration.joined_with;
    Node& record = state.edit(*node, true);
    if (!declares_same(record.registration, registration)) record.redeclared_at = now;
    record.registration = std::move(registration);
  }
  node->durable = true;
  state.mark_seen(*node);
  return node->record;
}

Result<> Scheduler::remove_node(Time now, const NodeId& id) {
  State& state = *state_;
  state.set_time(now);
  NodeEntry* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state.release_holds_on(*node);
  state.requeue_all(*node);
  state.forget_refusals(id);
  state.respond_to_polls(*node);
  state.forget_poller(*node);
  state.refresh(*node);  // The node has no polls, so this removes it from every index.
  state.heartbeat_timeouts.drop(node->offline_at, node->handle);
  if (node->record->in_cooldown) state.cooldown_ends.drop(node->cooldown_until, node->handle);
  state.uncount(*node);
  std::erase(state.touched_nodes, node);
  std::erase(state.stale_nodes, node);
  state.by_handle[node->handle] = nullptr;
  state.free_handles.push_back(node->handle);
  state.nodes.erase(id);
  state.removed_nodes.push_back(id);
  return {};
}

Result<NodePtr> Scheduler::set_draining(Time now, const NodeId& id, bool draining) {
  state_->set_time(now);
  NodeEntry* node = state_->find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state_->edit(*node, true).draining = draining;
  return node->record;
}

Result<NodePtr> Scheduler::set_offline(Time now, const NodeId& id) {
  state_->set_time(now);
  NodeEntry* node = state_->find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state_->heartbeat_timeouts.drop(node->offline_at, node->handle);
  state_->edit(*node, true).offline = true;
  return node->record;
}

Result<HeartbeatReply> Scheduler::heartbeat(Time now, const NodeId& id, const Telemetry& telemetry,
                                            std::span<const LeaseRef> leases) {
  State& state = *state_;
  state.set_time(now);
  NodeEntry* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state.mark_seen(*node);
  state.edit(*node, false).telemetry = telemetry;
  state.update_breaker(*node);

  HeartbeatReply reply;
  for (const LeaseRef& named : leases) {
    const auto lease = state.leases.find(named.epoch);
    if (lease == state.leases.end() || lease->second.node != id ||
        lease->second.task != named.task) {
      reply.cancelled.push_back(named);
      continue;
    }
    state.renew(named.epoch, lease->second, named.preparing);
    if (named.progress) {
      state.edit(state.tasks.at(named.task), false).progress = named.progress;
    }
  }
  reply.node = node->record;
  return reply;
}

// --- Polls

/// Adds a lease to a poll that wants one. Tasks that do not fit stay queued for the next poll.
void Scheduler::State::add_offer(NodeEntry& node, OpenPoll& poll, Offer offer) {
  poll.bytes += lease_bytes(*offer.task->spec);
  poll.offers.push_back(std::move(offer));
  const std::uint32_t served = poll.bytes < kFullPollBytes ? 1 : poll.wanted;
  poll.wanted -= served;
  node.wanted -= served;
}

void Scheduler::State::respond(std::map<PollId, OpenPoll>::iterator poll) {
  NodeEntry& node = *find(poll->second.node);
  std::erase(node.polls, poll->first);
  node.wanted -= poll->second.wanted;
  mark_stale(node);
  poll_ends.drop(poll->second.until, poll->first);
  if (poll->second.offers.empty() && node.wanted == 0) {
    node.polling_until = now + kNextPollGrace;
    recent_pollers.insert(node.handle);
  }
  poll_responses.push_back({poll->first, std::move(poll->second.offers)});
  polls.erase(poll);
}

void Scheduler::State::forget_poller(NodeEntry& node) {
  node.polling_until.reset();
  recent_pollers.erase(node.handle);
}

void Scheduler::State::respond_to_polls(NodeEntry& node) {
  const std::vector<PollId> open = node.polls;
  for (const PollId poll : open) respond(polls.find(poll));
}

Result<> Scheduler::poll(PollId poll, const NodeId& id, std::uint32_t max, Time until) {
  State& state = *state_;
  NodeEntry* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  if (node->unseen) state.mark_seen(*node);
  if (state.polls_closed) {
    state.poll_responses.push_back({poll, {}});
    return {};
  }
  OpenPoll open{.node = id, .wanted = max, .until = until - state.ahead, .offers = {}};
  node->wanted += max;
  while (open.wanted > 0 && !node->undelivered.empty()) {
    State::add_offer(*node, open, std::move(node->undelivered.front()));
    node->undelivered.erase(node->undelivered.begin());
  }
  if (!open.offers.empty()) state.served_polls.push_back(poll);
  node->polls.push_back(poll);
  state.poll_ends.set(open.until, poll);
  state.polls.emplace(poll, std::move(open));
  state.forget_poller(*node);
  state.mark_stale(*node);
  return {};
}

void Scheduler::end_polls(const NodeId& id) {
  if (NodeEntry* node = state_->find(id)) state_->respond_to_polls(*node);
}

void Scheduler::close_polls() {
  state_->polls_closed = true;
  while (!state_->polls.empty()) state_->respond(state_->polls.begin());
}

}  // namespace vcp::scheduler
