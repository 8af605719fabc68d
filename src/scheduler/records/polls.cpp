// SPDX-License-Identifier: Apache-2.0
#include "polls.hpp"

#include <algorithm>
#include <utility>

#include "spec_size.hpp"

namespace vcp::scheduler {
namespace {

/// A poll gets no more leases once it holds this many bytes. Nodes reject responses larger than
/// 256 MiB, and JSON escaping can turn one byte into six.
constexpr std::uint64_t kFullPollBytes = 8 << 20;

}  // namespace

void Polls::add_node(Handle node) {
  if (node >= pollers_.size()) pollers_.resize(node + 1);
}

void Polls::reset_node(Handle node) {
  respond_to_node(node);
  forget_recent_poll(node);
}

void Polls::open(PollId id, Handle node, std::uint32_t max, Time until) {
  if (closed_) return responses_.push_back({id, {}});
  OpenPoll poll{.node = node, .wanted = max, .until = clock_.to_monotonic(until)};
  Poller& poller = pollers_[node];
  poller.wanted += max;
  while (poll.wanted > 0 && !poller.undelivered.empty()) {
    add_offer(id, poll, std::move(poller.undelivered.front()));
    poller.undelivered.erase(poller.undelivered.begin());
  }
  poller.polls.push_back(id);
  ends_.set(poll.until, id);
  open_.emplace(id, std::move(poll));
  forget_recent_poll(node);
  nodes_.mark_stale(node);
}

void Polls::offer(Handle node, Offer offer) {
  Poller& poller = pollers_[node];
  for (const PollId id : poller.polls) {
    OpenPoll& poll = open_.at(id);
    if (poll.wanted > 0) return add_offer(id, poll, std::move(offer));
  }
  poller.undelivered.push_back(std::move(offer));
  forget_recent_poll(node);
}

/// Adds a lease to a poll that wants one. Tasks that do not fit stay queued for the next poll.
void Polls::add_offer(PollId id, OpenPoll& poll, Offer offer) {
  if (poll.offers.empty()) served_.push_back(id);
  poll.bytes += lease_bytes(*offer.task->spec);
  poll.offers.push_back(std::move(offer));
  const std::uint32_t served = poll.bytes < kFullPollBytes ? 1 : poll.wanted;
  poll.wanted -= served;
  pollers_[poll.node].wanted -= served;
}

void Polls::withdraw(Handle node, Epoch epoch) {
  pollers_[node].active_at = clock_.now();
  std::erase_if(pollers_[node].undelivered,
                [epoch](const Offer& offer) { return offer.lease.epoch == epoch; });
}

void Polls::respond_to_node(Handle node) {
  while (!pollers_[node].polls.empty()) respond(pollers_[node].polls.front());
}

void Polls::respond_to_served() {
  for (const PollId id : served_) respond(id);
  served_.clear();
}

void Polls::respond_to_expired() {
  while (const auto id = ends_.take_due(clock_.now())) respond(*id);
}

void Polls::close() {
  closed_ = true;
  while (!open_.empty()) respond(open_.begin()->first);
}

/// Responds to a poll with the offers that it has. Does nothing if the poll is no longer open.
void Polls::respond(PollId id) {
  const auto extracted = open_.extract(id);
  if (extracted.empty()) return;
  OpenPoll& poll = extracted.mapped();
  Poller& poller = pollers_[poll.node];
  std::erase(poller.polls, id);
  poller.wanted -= poll.wanted;
  nodes_.mark_stale(poll.node);
  ends_.drop(poll.until, id);
  if (poll.offers.empty() && poller.wanted == 0) {
    poller.polling_until = clock_.now() + kNextPollGrace;
    recent_pollers_.insert(poll.node);
  }
  responses_.push_back({id, std::move(poll.offers)});
}

bool Polls::is_polling(Handle node) const {
  return wants_lease(node) ||
         (pollers_[node].polling_until >= clock_.now() && !is_paused(nodes_[node]));
}

void Polls::prune_recent_pollers() {
  for (auto at = recent_pollers_.begin(); at != recent_pollers_.end();) {
    const Handle node = *at++;
    if (wants_lease(node) || !is_polling(node)) forget_recent_poll(node);
  }
}

void Polls::forget_recent_poll(Handle node) {
  pollers_[node].polling_until.reset();
  recent_pollers_.erase(node);
}

void Polls::publish(Changes& changes) { changes.polls = std::exchange(responses_, {}); }

}  // namespace vcp::scheduler
