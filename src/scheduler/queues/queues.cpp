// SPDX-License-Identifier: Apache-2.0
#include "queues.hpp"

#include <algorithm>
#include <ranges>

#include "counter.hpp"
#include "vcp/base/check.hpp"

namespace vcp::scheduler {
namespace {

/// A gap goes to the oldest task among this many of the largest sizes that fit.
constexpr std::size_t kSizesPerGap = 16;

void use_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) { ++owner.content_uses[content]; });
}

void release_content(Owner& owner, const TaskSpec& spec) {
  spec.for_each_content([&owner](const Digest& content) {
    const auto uses = owner.content_uses.find(content);
    VCP_CHECK(uses != owner.content_uses.end());
    if (--uses->second == 0) owner.content_uses.erase(uses);
  });
}

std::pair<std::uint64_t, std::uint64_t> size_key(const Queue& queue) {
  return {queue.needs->memory_mb, queue.needs->number};
}

}  // namespace

const Queue* Lane::fitting(std::uint64_t memory_mb) const {
  const Queue* found = nullptr;
  auto at = by_size.upper_bound({memory_mb, UINT64_MAX});
  for (std::size_t i = 0; i < kSizesPerGap && at != by_size.begin(); ++i) {
    const Queue* const queue = (--at)->second;
    if (found == nullptr || queue->tasks.front() < found->tasks.front()) found = queue;
  }
  return found;
}

// --- Owners

Ticket Queues::join(const TaskSpec& spec) {
  const Ticket ticket{shares_.share_of(spec), classes_.join(spec)};
  use_content(ticket.owner(), spec);
  return ticket;
}

void Queues::leave(const Ticket& ticket, const TaskSpec& spec) {
  release_content(ticket.owner(), spec);
  classes_.leave(ticket.needs);
}

void Queues::replace_content(const Ticket& ticket, const TaskSpec& from, const TaskSpec& to) {
  use_content(ticket.owner(), to);
  release_content(ticket.owner(), from);
}

bool Queues::uses_content(const std::string& owner, const Digest& content) const {
  const auto found = shares_.owners().find(owner);
  return found != shares_.owners().end() && found->second.content_uses.contains(content);
}

bool Queues::uses_content(const Digest& content) const {
  return std::ranges::any_of(shares_.owners(), [&](const auto& owner) {
    return owner.second.content_uses.contains(content);
  });
}

Result<> Queues::check_quota(const std::string& name) {
  const Owner& owner = shares_.owner(name);
  if (owner.pending < owner.policy.max_pending) return {};
  return fail(Code::rate_limited, "owner " + name + " has " + std::to_string(owner.pending) +
                                      " pending tasks; the limit is " +
                                      std::to_string(owner.policy.max_pending));
}

void Queues::count(Owner& owner, TaskStatus status, int step) {
  if (status == TaskStatus::pending) return adjust(owner.pending, step);
  const bool was_full = owner.running >= owner.policy.max_running;
  adjust(owner.running, step);
  if (was_full == (owner.running >= owner.policy.max_running)) return;
  auto at = lanes_.lower_bound({&owner.shares.front(), nullptr, {}});
  for (; at != lanes_.end() && at->second.share().owner == &owner; ++at) follow_quota(at->second);
}

// --- Queues

Queue* Queues::add(const TaskId& task, const QueueKey& key) {
  const auto [entry, is_new] = queues_.try_emplace(key, key);
  Queue& queue = entry->second;
  if (is_new) {
    queue.tasks.insert(task);
    classes_.count_use(*key.needs, 1);
    enter_lane(queue);
    return &queue;
  }
  const TaskId first = queue.tasks.front();
  queue.tasks.insert(task);
  if (first < task) return &queue;
  queue.lane->by_age.erase(first);
  queue.lane->by_age.emplace(task, &queue);
  update_turn(*queue.lane);
  wake(queue.task_class());
  return &queue;
}

void Queues::remove(const TaskId& task, Queue* queue) {
  const bool was_first = queue->tasks.front() == task;
  queue->tasks.erase(task);
  if (!was_first) return;
  Lane& lane = *queue->lane;
  if (lane.by_age.begin()->first == task) lane.moved_at = clock_.now();
  // The next task may be free of what held this one back, such as a draw.
  wake(lane.task_class());
  if (queue->tasks.empty()) {
    leave_lane(*queue, task);
    classes_.count_use(*queue->needs, -1);
    queues_.erase(queues_.find(*queue));
    return;
  }
  auto place = lane.by_age.extract(task);
  place.key() = queue->tasks.front();
  lane.by_age.insert(std::move(place));
  update_turn(lane);
}

void Queues::regroup(const TaskClass& split) {
  std::map<TaskId, Queue*> moved;
  for (const auto& [key, lane] : lanes_) {
    if (&lane.task_class() != &split) continue;
    for (const auto& [first, queue] : lane.by_age) {
      if (&queue->task_class() != &split) moved.emplace(first, queue);
    }
  }
  for (const auto& [first, queue] : moved) {
    leave_lane(*queue, first);
    enter_lane(*queue);
  }
}

std::uint64_t Queues::position(const TaskId& task, const Share& share) const {
  std::uint64_t before = 0;
  for (const auto& [key, queue] : queues_) {
    const auto order = key.share->inverse_priority <=> share.inverse_priority;
    if (order < 0) before += queue.tasks.size();
    if (order == 0) before += queue.tasks.count_before(task);
  }
  return before;
}

bool Queues::has_rivals(const Share& share) const {
  const auto higher = std::views::take(waiting_shares_, share.inverse_priority);
  return waiting_shares_[share.inverse_priority] > (share.lanes > 0 ? 1U : 0U) ||
         std::ranges::any_of(higher, [](std::uint64_t count) { return count > 0; });
}

// --- Lanes

void Queues::enter_lane(Queue& queue) {
  LaneKey key{queue.share, &queue.task_class(), queue};
  std::get<QueueKey>(key).needs = nullptr;
  const auto [entry, is_new] = lanes_.try_emplace(std::move(key));
  Lane& lane = entry->second;
  if (is_new) {
    lane.entry = entry;
    lane.moved_at = clock_.now();
  }
  queue.lane = &lane;
  lane.by_age.emplace(queue.tasks.front(), &queue);
  lane.by_size.emplace(size_key(queue), &queue);
  ++lane.task_class().sizes[queue.needs->memory_mb];
  update_turn(lane);
  follow_quota(lane);
  wake(lane.task_class());
}

void Queues::leave_lane(Queue& queue, const TaskId& first) {
  Lane& lane = *std::exchange(queue.lane, nullptr);
  lane.by_age.erase(first);
  lane.by_size.erase(size_key(queue));
  auto& sizes = lane.task_class().sizes;
  if (const auto size = sizes.find(queue.needs->memory_mb); --size->second == 0) sizes.erase(size);
  if (!lane.by_age.empty()) return update_turn(lane);
  unlist(lane);
  lanes_.erase(lane.entry);
}

void Queues::follow_quota(Lane& lane) {
  Share& share = lane.share();
  const bool is_at_quota = share.owner->running >= share.owner->policy.max_running;
  if (is_at_quota && !lane.oldest().continuing) return unlist(lane);
  if (lane.turn) return;
  const Turn turn{.inverse_priority = share.inverse_priority,
                  .standing = shares_.standing(share),
                  .first = lane.by_age.begin()->first,
                  .lane = &lane};
  lane.turn = lane.task_class().turns.insert(turn).first;
  if (share.lanes++ == 0) ++waiting_shares_[share.inverse_priority];
  wake(lane.task_class());
}

void Queues::unlist(Lane& lane) {
  const auto turn = std::exchange(lane.turn, std::nullopt);
  if (!turn) return;
  lane.task_class().turns.erase(*turn);
  if (--lane.share().lanes == 0) --waiting_shares_[lane.share().inverse_priority];
}

// --- Turns

void Queues::update_turn(Lane& lane) {
  if (lane.turn) set_passed_over(lane, (*lane.turn)->is_passed_over);
}

void Queues::set_passed_over(Lane& lane, bool is_passed_over) {
  std::set<Turn>& turns = lane.task_class().turns;
  auto turn = turns.extract(lane.turn.value());
  turn.value().is_passed_over = is_passed_over;
  turn.value().standing = shares_.standing(lane.share());
  turn.value().first = lane.by_age.begin()->first;
  lane.turn = turns.insert(std::move(turn)).position;
}

/// Takes as many steps as the class has turns or as owners have changed, whichever is less. A start
/// therefore costs little, however many classes its owner has, and however many owners its class.
void Queues::sort_turns(TaskClass& task_class) {
  const std::uint64_t since = std::exchange(task_class.sorted_at, shares_.last_change());
  std::size_t steps = 0;
  for (Share* const share : shares_.by_last_change()) {
    if (share->changed_at <= since) return;
    if (++steps >= task_class.turns.size()) break;
    auto at = lanes_.lower_bound({share, &task_class, {}});
    for (; at != lanes_.end() && &at->second.share() == share &&
           &at->second.task_class() == &task_class;
         ++at) {
      update_turn(at->second);
    }
  }
  if (steps < task_class.turns.size()) return;
  std::vector<Lane*> outdated;
  for (const Turn& turn : task_class.turns) {
    if (turn.standing != shares_.standing(turn.lane->share())) outdated.push_back(turn.lane);
  }
  for (Lane* const lane : outdated) update_turn(*lane);
}

void Queues::wake(TaskClass& task_class) {
  if (task_class.turns.empty() || std::exchange(task_class.is_awake, true)) return;
  awake_.push_back(&task_class);
}

TaskClass* Queues::take_awake() {
  if (awake_.empty()) return nullptr;
  TaskClass* const next = awake_.back();
  awake_.pop_back();
  next->is_awake = false;
  return next;
}

}  // namespace vcp::scheduler
