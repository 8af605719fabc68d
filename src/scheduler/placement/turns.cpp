// SPDX-License-Identifier: Apache-2.0
#include "turns.hpp"

#include <tuple>
#include <utility>

namespace vcp::scheduler {
namespace {

/// The sorted order is only nearly right among owners, because their standings move with each start
/// and ignore how close they are. This many of the first are compared afresh.
constexpr std::size_t kContenders = 8;

}  // namespace

/// Whether a quorum may start also depends on what the draws allow, which no event announces.
void Turns::begin_round() {
  for (TaskClass* const each : parts_.classes.with_quorums()) parts_.queues.wake(*each);
}

Lane* Turns::next() {
  while (TaskClass* const awake = parts_.queues.take_awake()) {
    if (!std::exchange(awake->is_in_round, true)) taken_.push_back(awake);
  }
  if (filed_.empty() && taken_.size() == 1) {  // This is the usual case, and needs no order.
    if (Lane* const only = first_lane(*taken_.front())) return only;
  }
  for (TaskClass* const each : taken_) file(*each, first_lane(*each));
  taken_.clear();

  Lane* best = nullptr;
  while (!filed_.empty() && taken_.size() < kContenders) {
    const Entry entry = filed_.top();
    if (best != nullptr && (entry.inverse_priority > best->share().inverse_priority ||
                            !parts_.queues.is_contested(entry.inverse_priority))) {
      break;
    }
    filed_.pop();
    Lane* const lane = first_lane(*entry.task_class);
    if (lane == nullptr || lane->share().inverse_priority != entry.inverse_priority) {
      file(*entry.task_class, lane);
      continue;
    }
    taken_.push_back(entry.task_class);
    if (best == nullptr || goes_before(*lane, *best)) best = lane;
  }
  return best;
}

void Turns::pass_over(Lane& lane) {
  TaskClass& task_class = lane.task_class();
  if (!task_class.turns.rbegin()->is_passed_over) with_passed_lanes_.push_back(&task_class);
  parts_.queues.set_passed_over(lane, true);
}

void Turns::end_round() {
  for (TaskClass* const each : with_passed_lanes_) {
    while (!each->turns.empty() && each->turns.rbegin()->is_passed_over) {
      parts_.queues.set_passed_over(*each->turns.rbegin()->lane, false);
    }
  }
  with_passed_lanes_.clear();
}

bool Turns::goes_before(const Lane& a, const Lane& b) const {
  const Share& own = a.share();
  const Share& other = b.share();
  if (own.inverse_priority != other.inverse_priority) {
    return own.inverse_priority < other.inverse_priority;
  }
  if (&own != &other) {
    const auto next_size = [this](const Lane& lane) {
      return parts_.shares.size_of(lane.oldest().needs->memory_mb, lane.oldest().width);
    };
    const auto order = parts_.shares.compare(own, next_size(a), other, next_size(b));
    if (order != 0) return order < 0;
  }
  return std::tuple(breadth_of(a), a.by_age.begin()->first) <
         std::tuple(breadth_of(b), b.by_age.begin()->first);
}

/// Returns the lane of the class that goes first, or null if none may be able to start a task.
Lane* Turns::first_lane(TaskClass& task_class) {
  if (task_class.turns.empty() || task_class.turns.begin()->is_passed_over) return nullptr;
  const std::uint8_t inverse_priority = task_class.turns.begin()->inverse_priority;
  if (!parts_.candidates.may_have_room(task_class, inverse_priority)) return nullptr;
  if (task_class.turns.size() == 1) return task_class.turns.begin()->lane;

  parts_.queues.sort_turns(task_class);
  Lane* best = nullptr;
  std::size_t looks = 0;
  for (const Turn& turn : task_class.turns) {
    if (turn.is_passed_over || turn.inverse_priority != inverse_priority) break;
    if (best == nullptr || goes_before(*turn.lane, *best)) best = turn.lane;
    if (++looks == kContenders) break;
  }
  return best;
}

/// Tasks that suit most nodes count as equal, so that they keep the order of their submission.
std::uint64_t Turns::breadth_of(const Lane& lane) const {
  const TaskClass& task_class = lane.task_class();
  return parts_.matches.is_scarce(task_class) ? task_class.suited_nodes : UINT64_MAX;
}

void Turns::file(TaskClass& task_class, const Lane* first) {
  task_class.is_in_round = first != nullptr;
  if (first == nullptr) return;
  const Share& share = first->share();
  const bool is_contested = parts_.queues.is_contested(share.inverse_priority);
  filed_.push({.inverse_priority = share.inverse_priority,
               .standing = is_contested ? parts_.shares.standing(share) : Standing(),
               .breadth = breadth_of(*first),
               .first = first->by_age.begin()->first,
               .task_class = &task_class});
}

}  // namespace vcp::scheduler
