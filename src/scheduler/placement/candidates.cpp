// SPDX-License-Identifier: Apache-2.0
#include "candidates.hpp"

#include <algorithm>

#include "vcp/model/replication.hpp"
#include "vcp/scheduler/constraints.hpp"

namespace vcp::scheduler {
namespace {

using Slot = Openings::Slot;

/// How many nodes are examined in the search for one that suits a task better.
constexpr std::size_t kMaxSamples = 32;

/// Calls `visit(slot)` with some of the slots, from a random one on, until it returns false.
void sample(const std::vector<Slot>& all, Random& random, auto visit) {
  const std::size_t start = random.below(all.size());
  for (std::size_t i = 0; i < std::min(all.size(), kMaxSamples); ++i) {
    if (!visit(all[(start + i) % all.size()])) return;
  }
}

}  // namespace

// --- Indexes

void Candidates::add_node(Handle node) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
}

void Candidates::remove_node(Handle node) { set_claimed(node, std::nullopt); }

void Candidates::refresh() {
  while (true) {
    while (const auto node = parts_.nodes.take_stale())
      refresh(*node, parts_.matches.update(*node));
    TaskClass* const fresh = parts_.classes.take_unindexed();
    if (fresh == nullptr) return;
    for (const Handle node : parts_.matches.index(*fresh)) {
      refresh(node, parts_.matches.of(node).last(1));
    }
  }
}

void Candidates::refresh(Handle node, std::span<const Match> matches) {
  std::optional<Room> room;
  if (parts_.polls.wants_lease(node)) room = parts_.rooms.unclaimed(node);
  if (!parts_.classes.with_quorums().empty()) {
    parts_.presence.update(node, room.has_value());
    if (room) parts_.draws.note_ready(node);
  }
  set_claimed(node, room ? parts_.rooms.last_claim(node) : std::nullopt);
  if (room && room->start == Start::prefetched) parts_.prefetch.watch(node);
  if (by_node_[node].last_claim) room = parts_.rooms.beside_claims(node, *room, {});

  for (const Match& match : matches) {
    TaskClass& task_class = *match.task_class;
    const bool is_open = room && match.suits;
    if (is_open) {
      parts_.nodes.put_into(task_class.openings, match.slot, node, *room);
      parts_.queues.wake(task_class);
    } else {
      task_class.openings.erase(match.slot);
    }
    if (!task_class.quorums) continue;
    parts_.draws.update(node, task_class, match.suits,
                        /*is_ready=*/is_open && room->memory_mb >= task_class.largest_mb);
  }
}

void Candidates::set_claimed(Handle node, std::optional<Precedence> last_claim) {
  std::optional<Precedence>& listed = by_node_[node].last_claim;
  if (listed == last_claim) return;
  if (listed) claimed_.erase({*listed, node});
  if (last_claim) claimed_.emplace(*last_claim, node);
  listed = last_claim;
}

// --- Room

bool Candidates::may_have_room(const TaskClass& task_class, std::uint8_t inverse_priority) const {
  const Openings& openings = task_class.openings;
  if (openings.all().empty()) return false;
  // A further replica needs no room to enter the line of a drawn node.
  if (task_class.quorums) return true;
  const std::uint64_t smallest_mb = task_class.sizes.begin()->first;
  return openings.largest_room(Start::at_once) >= smallest_mb ||
         openings.largest_room(Start::prefetched) >= smallest_mb ||
         (!claimed_.empty() && claimed_.begin()->first.inverse_priority > inverse_priority);
}

std::uint64_t Candidates::largest_room(const Queue& queue) {
  const Openings& openings = queue.task_class().openings;
  return std::max(openings.largest_room(Start::at_once),
                  queue.needs_thread ? 0 : openings.largest_room(Start::prefetched));
}

std::optional<Start> Candidates::start_on(Handle node, const TaskEntry& entry,
                                          Precedence precedence) const {
  const bool is_gang = entry.queue != nullptr && entry.queue->width > 1;
  const bool asks = is_gang ? parts_.polls.is_polling(node) : parts_.polls.wants_lease(node);
  if (!asks || !parts_.matches.suits(node, entry.ticket.task_class()) ||
      (entry.queue != nullptr && entry.queue->excludes(parts_.nodes[node]))) {
    return std::nullopt;
  }
  return parts_.rooms.start_of(node, entry, precedence);
}

bool Candidates::is_idle_for(Handle node, const TaskEntry& entry) const {
  return parts_.polls.wants_lease(node) &&
         parts_.rooms.start_of(node, entry, usual_precedence(entry)) == Start::at_once;
}

// --- Picking nodes

std::vector<Handle> Candidates::pick(const TaskEntry& entry, Precedence precedence,
                                     const std::vector<Handle>& reserved) {
  const Queue& queue = *entry.queue;
  const std::size_t between_polls = queue.width > 1 ? parts_.polls.recent_pollers().size() : 0;
  Pick pick{entry, precedence};
  ++picks_;
  if (parts_.draws.governs(entry)) {
    pick_drawn(pick, reserved);
  } else if (queue.task_class().openings.all().size() + between_polls >= queue.width) {
    pick_open(pick, Start::at_once);
    if (queue.width > 1 && !pick.is_complete()) {
      parts_.polls.prune_recent_pollers();
      for (const Handle node : parts_.polls.recent_pollers()) {
        pick_if_able(pick, node, Start::at_once);
      }
    }
    if (!queue.needs_thread) pick_open(pick, Start::prefetched);
  }
  if (!pick.is_complete()) pick.nodes.clear();
  return std::move(pick.nodes);
}

void Candidates::pick_drawn(Pick& pick, const std::vector<Handle>& reserved) {
  if (pick.entry.queue->width == 1) {
    const auto start = [&](Handle node) { return start_on(node, pick.entry, pick.precedence); };
    const auto first = parts_.draws.choose_first(pick.entry.ticket.task_class(), start);
    if (first) pick.nodes.push_back(*first);
    return;
  }
  for (const Handle node : parts_.draws.draw_gang(pick.entry, reserved)) {
    pick_if_able(pick, node, Start::at_once);
  }
  // Which nodes outlasted a new draw must not decide which of them share a rank.
  for (std::size_t i = pick.nodes.size(); pick.is_complete() && i > 1; --i) {
    std::swap(pick.nodes[i - 1], pick.nodes[parts_.random.below(i)]);
  }
}

/// Each node that is looked at leaves the openings, until the next `refresh`.
void Candidates::pick_open(Pick& pick, Start start) {
  const Queue& queue = *pick.entry.queue;
  Openings& openings = queue.task_class().openings;
  const auto select_one = [&](ReadyNodes& ready) { return select(pick.entry, ready); };
  while (!pick.is_complete()) {
    const std::optional<Slot> slot = openings.choose({start, queue.needs->memory_mb}, select_one);
    if (!slot) return pick_claimed(pick, start);
    const Handle node = openings.node_in(*slot);
    if (!queue.excludes(parts_.nodes[node])) {
      by_node_[node].picked_in = picks_;
      pick.nodes.push_back(node);
    }
    if (pick.is_complete()) return;
    openings.erase(*slot);
    parts_.nodes.mark_stale(node);
  }
}

/// The openings have only the room that all claims leave, but a task may go before some of those.
void Candidates::pick_claimed(Pick& pick, Start start) {
  for (const auto& [last_claim, node] : claimed_) {
    if (pick.is_complete() || last_claim < pick.precedence) return;
    pick_if_able(pick, node, start);
  }
}

void Candidates::pick_if_able(Pick& pick, Handle node, Start start) {
  if (pick.is_complete() || by_node_[node].picked_in == picks_) return;
  if (start_on(node, pick.entry, pick.precedence) != start) return;
  by_node_[node].picked_in = picks_;
  pick.nodes.push_back(node);
}

Slot Candidates::select(const TaskEntry& entry, ReadyNodes& ready) {
  const Task& task = *entry.record;
  const TaskClass& task_class = entry.ticket.task_class();
  const auto record_of = [&](Slot slot) -> const Node& {
    return parts_.nodes[task_class.openings.node_in(slot)];
  };
  Slot chosen = 0;
  if (replication_of(task).votes()) {  // A quorum prefers owners that are not yet involved.
    const std::vector<std::string> involved = parts_.nodes.owners_involved(task);
    sample(ready.all(), parts_.random, [&](Slot slot) {
      chosen = slot;
      return std::ranges::binary_search(involved, record_of(slot).registration.owner);
    });
  } else {
    chosen = ready.choose(parts_.random, parts_.nodes.regions());
  }

  // A node that may end before the task does gives way to one with more time. But declaring much
  // time must not get one party into the quorums of others.
  const Duration limit = time_limit(task);
  if (record_of(chosen).has_time(limit)) return chosen;
  if (task_class.quorums && !task_class.quorums->pool.is_one_party()) return chosen;
  const auto time_of = [&](Slot slot) { return record_of(slot).time_left.value_or(limit); };
  sample(ready.all(), parts_.random, [&](Slot slot) {
    if (time_of(slot) > time_of(chosen)) chosen = slot;
    return time_of(chosen) < limit;
  });
  return chosen;
}

}  // namespace vcp::scheduler
