// SPDX-License-Identifier: Apache-2.0
// Node registration, heartbeats, circuit breakers and polls for leases.
#include <algorithm>

#include "spec_size.hpp"
#include "state.hpp"

namespace vcp::mesh {
namespace {

/// A node whose poll returned nothing is expected to poll again within this time.
constexpr Duration kAskGrace{5'000};

constexpr Duration kTellStoreEvery{24 * 60 * 60 * 1'000};

/// The cooldown for each lease that a node hands back after it has run out of credits.
constexpr Duration kRest{2'000};
constexpr Duration kLongestRest{60'000};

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
HeldNode& Core::State::admit(std::shared_ptr<Node> node) {
  HeldNode& held = nodes[node->id()];
  if (free_handles.empty()) {
    held.handle = static_cast<Handle>(by_handle.size());
    by_handle.push_back(&held);
  } else {
    held.handle = free_handles.back();
    free_handles.pop_back();
    by_handle[held.handle] = &held;
  }
  held.region = regions.intern(node->registration.region);
  held.heard_on_disk = node->last_seen;
  held.record = std::move(node);
  held.version = ++versions;
  return held;
}

/// Records contact with a node. The time is stored once a day, so that the node does not appear to
/// have expired after a restart.
void Core::State::hear(HeldNode& node) {
  const Time heard = wall_clock();
  const bool tell = heard >= node.heard_on_disk + kTellStoreEvery;
  if (tell) node.heard_on_disk = heard;
  Node& record = edit(node, tell || node.record->offline);
  record.last_seen = heard;
  record.offline = false;
  node.unheard = false;
  expect(node, settings.missed_heartbeats);
}

/// Schedules the node to go offline after `intervals` heartbeat intervals of silence.
void Core::State::expect(HeldNode& node, std::uint32_t intervals) {
  silences.drop(node.silent_at, node.handle);
  node.silent_at = now + settings.heartbeat_interval * intervals;
  silences.set(node.silent_at, node.handle);
}

/// Trips or half-opens the node's circuit breaker, based on its last heartbeat.
void Core::State::judge_safety(HeldNode& node) {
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
void Core::State::note_answer(HeldNode& node, bool trial) {
  Node& record = edit(node, true);
  record.consecutive_errors = 0;
  if (trial) record.safe_mode = false;
  const std::uint32_t most = kFreshHandBacks + 2 * record.registration.slots;
  node.hand_backs = std::min(node.hand_backs + 1, most);
}

/// Charges a node for handing back a lease. There are legitimate reasons to do so occasionally: the
/// owner's schedule, a shutdown or a full disk. But if it were free, a node could skip tasks until
/// it got one that is not verified. So each result earns one credit and each hand-back costs two.
/// A node without credits gets a cooldown, which is harmless if it does not want work anyway.
void Core::State::note_hand_back(HeldNode& node) {
  if (node.hand_backs >= 2) {
    node.hand_backs -= 2;
    return;
  }
  const Time from = node.record->resting ? node.rests_until : now;
  rest(node, std::max(from, std::min(from + kRest, now + kLongestRest)));
}

/// Withholds new work from the node until the given time. Passing nullopt ends the cooldown.
void Core::State::rest(HeldNode& node, std::optional<Time> until) {
  if (node.record->resting) rests.drop(node.rests_until, node.handle);
  edit(node, false).resting = until.has_value();
  if (!until) return;
  node.rests_until = *until;
  rests.set(*until, node.handle);
}

/// Extends the node's cooldown by `time`, or starts a cooldown of that length.
void Core::State::rest_longer(const NodeId& id, Duration time) {
  HeldNode* const node = find(id);
  if (node == nullptr || time <= Duration::zero()) return;
  rest(*node, (node->record->resting ? node->rests_until : now) + time);
}

/// Records an accepted result. `confirmed` means that other nodes or the coordinator verified it.
void Core::State::note_counted(const NodeId& id, bool confirmed) {
  if (confirmed) ++counts.trust.confirmed;
  HeldNode* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.completed;
  if (confirmed) ++record.valid_in_a_row;
}

void Core::State::note_dispute(const NodeId& id) {
  ++counts.trust.disputed;
  HeldNode* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.disputed;
  ++record.failed;
  record.valid_in_a_row = 0;
}

/// Records a failure that was the node's fault.
void Core::State::note_failure(const NodeId& id) {
  if (HeldNode* node = find(id)) ++edit(*node, true).failed;
}

/// Records a lease that ended without a result. Too many in a row put the node into safe mode.
void Core::State::note_error(const NodeId& id) {
  HeldNode* node = find(id);
  if (!node) return;
  Node& record = edit(*node, true);
  ++record.consecutive_errors;
  if (record.consecutive_errors >= record.registration.safety_policy.max_consecutive_errors) {
    record.safe_mode = true;
  }
}

/// Requeues all tasks that the node has leased, without penalizing it or using up retries.
void Core::State::place_all_again(HeldNode& node) {
  const std::set<Epoch> epochs = node.leases;
  for (const Epoch epoch : epochs) place_again(epoch);
}

// --- Commands

Result<NodePtr> Core::register_node(Time now, Registration registration, bool again) {
  State& state = *state_;
  state.go_to(now);
  HeldNode* node = state.find(registration.id);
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
    state.place_all_again(*node);
    state.forget_refusals(registration.id);
    state.answer_polls_of(*node);  // They belong to the previous registration.
    state.stop_asking(*node);
    node->region = state.regions.intern(registration.region);
    registration.joined_with = node->record->registration.joined_with;
    Node& record = state.edit(*node, true);
    if (!declares_same(record.registration, registration)) record.redeclared_at = now;
    record.registration = std::move(registration);
  }
  node->durable = true;
  state.hear(*node);
  return node->record;
}

Result<> Core::remove_node(Time now, const NodeId& id) {
  State& state = *state_;
  state.go_to(now);
  HeldNode* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state.release_holds_on(*node);
  state.place_all_again(*node);
  state.forget_refusals(id);
  state.answer_polls_of(*node);
  state.stop_asking(*node);
  state.refresh(*node);  // The node has no polls, so this removes it from every index.
  state.silences.drop(node->silent_at, node->handle);
  if (node->record->resting) state.rests.drop(node->rests_until, node->handle);
  state.uncount(*node);
  std::erase(state.touched_nodes, node);
  std::erase(state.stale_nodes, node);
  state.by_handle[node->handle] = nullptr;
  state.free_handles.push_back(node->handle);
  state.nodes.erase(id);
  state.removed_nodes.push_back(id);
  return {};
}

Result<NodePtr> Core::set_draining(Time now, const NodeId& id, bool draining) {
  state_->go_to(now);
  HeldNode* node = state_->find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state_->edit(*node, true).draining = draining;
  return node->record;
}

Result<NodePtr> Core::set_offline(Time now, const NodeId& id) {
  state_->go_to(now);
  HeldNode* node = state_->find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state_->silences.drop(node->silent_at, node->handle);
  state_->edit(*node, true).offline = true;
  return node->record;
}

Result<HeartbeatReply> Core::heartbeat(Time now, const NodeId& id, const Telemetry& telemetry,
                                       std::span<const LeaseName> leases) {
  State& state = *state_;
  state.go_to(now);
  HeldNode* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  state.hear(*node);
  state.edit(*node, false).telemetry = telemetry;
  state.judge_safety(*node);

  HeartbeatReply reply;
  for (const LeaseName& named : leases) {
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
void Core::State::add_offer(HeldNode& node, OpenPoll& poll, Offer offer) {
  poll.bytes += lease_bytes(*offer.task->spec);
  poll.offers.push_back(std::move(offer));
  const std::uint32_t served = poll.bytes < kFullPollBytes ? 1 : poll.wanted;
  poll.wanted -= served;
  node.wanted -= served;
}

void Core::State::answer(std::map<PollId, OpenPoll>::iterator poll) {
  HeldNode& node = *find(poll->second.node);
  std::erase(node.polls, poll->first);
  node.wanted -= poll->second.wanted;
  mark_stale(node);
  poll_ends.drop(poll->second.until, poll->first);
  if (poll->second.offers.empty() && node.wanted == 0) {
    node.asks_until = now + kAskGrace;
    askers.insert(node.handle);
  }
  answers.push_back({poll->first, std::move(poll->second.offers)});
  polls.erase(poll);
}

void Core::State::stop_asking(HeldNode& node) {
  node.asks_until.reset();
  askers.erase(node.handle);
}

void Core::State::answer_polls_of(HeldNode& node) {
  const std::vector<PollId> open = node.polls;
  for (const PollId poll : open) answer(polls.find(poll));
}

Result<> Core::poll(PollId poll, const NodeId& id, std::uint32_t max, Time until) {
  State& state = *state_;
  HeldNode* node = state.find(id);
  if (!node) return fail(Code::not_found, "no node named " + id.value);
  if (node->unheard) state.hear(*node);
  if (state.polls_closed) {
    state.answers.push_back({poll, {}});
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
  state.stop_asking(*node);
  state.mark_stale(*node);
  return {};
}

void Core::end_polls(const NodeId& id) {
  if (HeldNode* node = state_->find(id)) state_->answer_polls_of(*node);
}

void Core::close_polls() {
  state_->polls_closed = true;
  while (!state_->polls.empty()) state_->answer(state_->polls.begin());
}

}  // namespace vcp::mesh
