// SPDX-License-Identifier: Apache-2.0
#include "reservations.hpp"

#include <algorithm>
#include <utility>

#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

/// The most reservations at one priority, for all owners and for one.
constexpr std::size_t kMaxReservations = 64;
constexpr std::uint64_t kMaxReservationsPerOwner = 16;

/// How many lanes of a class, or nodes of it, one start looks at.
constexpr std::size_t kMaxLooks = 32;

/// How long a task may lose a node to tasks that rightly go first, although they are younger.
constexpr Duration kLongestYield = std::chrono::minutes(1);

constexpr Duration kReviewInterval{1'000};

}  // namespace

// --- Being overtaken

bool Reservations::protect(const TaskEntry& starting, Handle node) {
  const std::uint8_t inverse_priority = starting.ticket.share.inverse_priority;
  const auto reserves_among = [&](const std::set<Turn>& turns, bool is_passed_over) {
    auto turn = is_passed_over ? turns.lower_bound({.is_passed_over = true}) : turns.begin();
    for (std::size_t i = 0; i < kMaxLooks && turn != turns.end(); ++i, ++turn) {
      if (turn->is_passed_over != is_passed_over || turn->inverse_priority > inverse_priority)
        break;
      if (is_overtaken(*turn->lane, starting) && reserve_for(*turn->lane, starting, node)) {
        return true;
      }
    }
    return false;
  };
  for (const Match& match : parts_.matches.of(node)) {
    TaskClass& task_class = *match.task_class;
    if (!match.suits || task_class.turns.empty()) continue;
    if (task_class.turns.size() > 1) parts_.queues.sort_turns(task_class);
    if (reserves_among(task_class.turns, true) || reserves_among(task_class.turns, false))
      return true;
  }
  return false;
}

/// Returns whether the lane's oldest task has a right to go before `starting`, whose priority is
/// not higher.
bool Reservations::is_overtaken(const Lane& lane, const TaskEntry& starting) const {
  const Lane& other = *starting.queue->lane;
  const TaskId& oldest = lane.by_age.begin()->first;
  if (&lane == &other) return oldest != starting.record->id;
  const Turn& turn = *lane.turn.value();
  // A lane that may yet get its turn in this round needs no help.
  const bool is_stuck = turn.is_passed_over || !lane.task_class().is_in_round;
  if (is_stuck && parts_.turns.goes_before(lane, other)) return true;
  if (parts_.clock.now() - lane.moved_at < kLongestYield) return false;
  return &lane.share() == &other.share() ? oldest < starting.record->id : is_busy_elsewhere(lane);
}

/// Returns whether few nodes suit the lane, and its owner uses up its share on other nodes.
bool Reservations::is_busy_elsewhere(const Lane& lane) const {
  if (lane.share().leases == 0 || !parts_.matches.is_scarce(lane.task_class())) return false;
  const auto is_own = [&](Epoch epoch) {
    return &parts_.leases.at(epoch).task.ticket.share == &lane.share();
  };
  bool is_there = false;
  std::size_t looks = 0;
  lane.task_class().openings.for_each_slot([&](Handle node) {
    if (!parts_.matches.suits(node, lane.task_class())) return true;
    is_there = std::ranges::any_of(parts_.leases.held_by(node), is_own);
    return !is_there && ++looks < kMaxLooks;
  });
  return !is_there;
}

// --- Reserving

/// Within a priority, only a lane's oldest task reserves, or its owner would get more than its
/// share. Against a lower priority the next ones do too, so that they need not free one node at a
/// time.
bool Reservations::reserve_for(const Lane& lane, const TaskEntry& starting, Handle node) {
  const bool outranks = lane.share().inverse_priority < starting.ticket.share.inverse_priority;
  std::uint64_t tries = outranks && lane.oldest().width == 1 ? kMaxReservationsPerOwner : 1;
  bool has_reserved = false;
  for (const auto& [first, queue] : lane.by_age) {
    queue->tasks.ascend([&](const TaskId& id) {
      has_reserved = reserve(parts_.tasks.at(id), node);
      return !has_reserved && --tries > 0;
    });
    if (has_reserved || tries == 0) break;
  }
  return has_reserved;
}

bool Reservations::reserve(TaskEntry& entry, Handle node) {
  if (!is_out_of_patience(entry)) return false;
  const auto known = by_task_.find(entry.record->id);
  Reservation fresh{&entry, {entry.ticket.share.inverse_priority, last_number_ + 1}};
  Reservation& reservation = known == by_task_.end() ? fresh : all_.at(known->second);
  const std::uint32_t width = entry.queue->width;
  if (std::ranges::count(reservation.nodes, node) > 0) return false;
  if (width == 1) {  // It would only queue behind another claim, while other nodes may have none.
    const std::optional<Precedence> first = parts_.rooms.first_claim(node);
    if (!reservation.nodes.empty() || (first && *first < reservation.precedence)) return false;
  }
  if (!is_worth_waiting_for(node, entry) || (&reservation == &fresh && !may_open(entry)))
    return false;
  if (parts_.draws.governs(entry)) {
    if (!parts_.draws.may_reserve(entry, node, reservation.nodes)) return false;
    if (reservation.nodes.size() == width) return false;
  }
  if (reservation.nodes.size() == width && !give_up_one_for(reservation, node)) return false;

  reservation.nodes.push_back(node);
  put_claim(reservation, node);
  if (&reservation != &fresh) return true;
  if (all_.empty()) review_at_ = parts_.clock.now() + kReviewInterval;
  ++last_number_;
  by_task_.emplace(entry.record->id, fresh.precedence);
  all_.emplace(fresh.precedence, std::move(fresh));
  return true;
}

/// A reservation lasts while its owner is at its quota, or the owner's own small tasks could end it
/// each time. So the quota limits their number too.
bool Reservations::may_open(const TaskEntry& entry) const {
  const Share& share = entry.ticket.share;
  std::size_t count = 0;
  std::size_t own = 0;
  for (auto at = all_.lower_bound({share.inverse_priority, 0});
       at != all_.end() && at->first.inverse_priority == share.inverse_priority; ++at) {
    ++count;
    if (&at->second.task->ticket.share == &share) ++own;
  }
  return count < kMaxReservations &&
         own < std::min(kMaxReservationsPerOwner, share.owner->policy.max_running) &&
         has_enough_nodes(entry);
}

/// A gang must not hold some nodes idle while it waits for others that will never come.
bool Reservations::has_enough_nodes(const TaskEntry& entry) const {
  std::uint32_t missing = entry.queue->width;
  if (missing == 1) return true;
  const TaskClass& task_class = entry.ticket.task_class();
  if (task_class.suited_nodes < missing) return false;
  task_class.openings.for_each_slot(
      [&](Handle node) { return !is_worth_waiting_for(node, entry) || --missing > 0; });
  return missing == 0;
}

/// A node is never given up for being busy, unless its oldest lease is past its time limit. It
/// could otherwise hold the task back by stalling.
bool Reservations::is_worth_waiting_for(Handle node, const TaskEntry& entry) const {
  const Node& record = parts_.nodes[node];
  if (!accepts_work(record) || !parts_.matches.suits(node, entry.ticket.task_class()) ||
      entry.queue->excludes(record)) {
    return false;
  }
  if (is_paused(record)) return false;
  if (record.leases == 0) {
    return parts_.polls.is_polling(node) || parts_.polls.was_active_lately(node);
  }
  const LiveLease& oldest = parts_.leases.at(*parts_.leases.held_by(node).begin());
  return parts_.clock.now() - oldest.since <= time_limit(*oldest.task.record);
}

/// Releases a node of a full reservation that has no room yet, if `node` has.
bool Reservations::give_up_one_for(Reservation& reservation, Handle node) {
  const auto has_room = [&](Handle each) {
    return parts_.rooms.start_of(each, *reservation.task, reservation.precedence).has_value();
  };
  if (!has_room(node)) return false;
  auto worst = std::ranges::find_if_not(reservation.nodes, has_room);
  if (worst == reservation.nodes.end()) {
    worst = std::ranges::find_if_not(reservation.nodes,
                                     [this](Handle each) { return parts_.polls.is_polling(each); });
  }
  if (worst == reservation.nodes.end()) return false;
  parts_.rooms.drop_claim(*worst, reservation.precedence);
  reservation.nodes.erase(worst);
  return true;
}

void Reservations::put_claim(const Reservation& reservation, Handle node) {
  parts_.rooms.put_claim(node, {.precedence = reservation.precedence,
                                .memory_mb = reservation.task->ticket.needs.memory_mb,
                                .is_exclusive = reservation.is_exclusive});
}

// --- Waiting

const Reservation* Reservations::first_after(std::optional<Precedence> precedence) const {
  const auto found = precedence ? all_.upper_bound(*precedence) : all_.begin();
  return found == all_.end() ? nullptr : &found->second;
}

/// Once all of a gang's nodes have room, their polls must stay open until the last one has asked.
void Reservations::note_waiting(Precedence precedence) {
  Reservation& reservation = all_.at(precedence);
  const TaskEntry& entry = *reservation.task;
  const bool is_exclusive = entry.queue->width > 1 && entry.queue->is_within_quota() &&
                            reservation.nodes.size() == entry.queue->width &&
                            std::ranges::all_of(reservation.nodes, [&](Handle node) {
                              return parts_.rooms.start_of(node, entry, precedence).has_value();
                            });
  if (std::exchange(reservation.is_exclusive, is_exclusive) == is_exclusive) return;
  for (const Handle node : reservation.nodes) put_claim(reservation, node);
}

const Reservation* Reservations::find(const TaskEntry& entry) const {
  const auto found = by_task_.find(entry.record->id);
  return found == by_task_.end() ? nullptr : &all_.at(found->second);
}

// --- Releasing

void Reservations::forget(const TaskEntry& entry) {
  const auto known = by_task_.extract(entry.record->id);
  if (!known) return;
  const auto ended = all_.extract(known.mapped());
  for (const Handle node : ended.mapped().nodes) parts_.rooms.drop_claim(node, ended.key());
}

void Reservations::release_if(auto is_unwanted) {
  for (auto at = all_.begin(); at != all_.end();) {
    Reservation& reservation = (at++)->second;
    const bool is_hopeless = !has_enough_nodes(*reservation.task);
    std::erase_if(reservation.nodes, [&](Handle node) {
      if (!is_unwanted(node, *reservation.task)) return false;
      parts_.rooms.drop_claim(node, reservation.precedence);
      return true;
    });
    if (is_hopeless || reservation.nodes.empty()) forget(*reservation.task);
  }
}

void Reservations::release_node(Handle node) {
  if (!parts_.rooms.is_reserved(node)) return;
  release_if([node](Handle each, const TaskEntry&) { return each == node; });
}

void Reservations::advance() {
  if (all_.empty() || parts_.clock.now() < review_at_) return;
  review_at_ = parts_.clock.now() + kReviewInterval;
  release_if(
      [this](Handle node, const TaskEntry& entry) { return !is_worth_waiting_for(node, entry); });
}

std::optional<Time> Reservations::next_event() const {
  return all_.empty() ? std::nullopt : std::optional(review_at_);
}

}  // namespace vcp::scheduler
