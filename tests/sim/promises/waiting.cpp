// SPDX-License-Identifier: Apache-2.0
// Checks that no task waits beside a node that could run it, that none starves, and that owners get
// their shares.
#include <algorithm>

#include "promises.hpp"
#include "task_facts.hpp"

namespace vcp::sim {

using model::Node;
using model::NodeResult;
using model::Task;
using model::TaskStatus;
using model::VerificationMode;

namespace {

/// A task may wait beside a node that could run it until an answer in vain to that node, which
/// nobody sees before it is committed, is seen: for so long after the commit.
constexpr Duration kMayWait{100};

/// And so long while other tasks reserve nodes, or a quorum waits for the drawn nodes.
constexpr Duration kMayWaitForOthers{180'000};

/// This is enough for the patience of a task, and for two leases that run into their time limits.
constexpr Duration kMayStarve{60'000};

/// A quorum waits for a drawn node only in a mesh with more nodes than this.
constexpr std::size_t kSmallMesh = 4;

bool may_be_drawn(const Task& task, std::size_t nodes) {
  const VerificationMode mode = task.spec->verification.mode;
  return nodes > kSmallMesh &&
         (mode == VerificationMode::quorum || mode == VerificationMode::automatic);
}

}  // namespace

bool Promises::could_run(const Task& task, const NodeId& id) const {
  const auto found = now_.nodes.find(id);
  if (found == now_.nodes.end()) return false;
  const Node& node = *found->second;
  if (!scheduler::accepts_work(node) || !scheduler::has_room(node, *task.spec) ||
      !scheduler::meets(node, task.spec->requirements.constraints))
    return false;
  if (node.leases >= node.registration.threads || !task.time_need->is_met_by(node)) return false;
  // It may be waiting for the nodes that keep it, or for one that supplies a state.
  if (task.stretches && (!task.stretches->seats.empty() || task.stretches->rerun)) return false;
  if (task.stretches && std::ranges::count(task.stretches->slow_nodes, id) > 0) return false;
  const bool compared = task.verification().mode == VerificationMode::quorum;
  // It may be the same machine as a node that has answered.
  if (compared && node.registration.ephemeral && !task.node_results.empty()) return false;
  for (const NodeResult& node_result : task.node_results) {
    if (node_result.lease.node != id) continue;
    if (compared || !node_result.is_viable()) return false;
  }
  const bool failed_it =
      std::ranges::find(task.failures, id, &model::Attempt::node) != task.failures.end();
  const bool verified = model::replication_of(task).is_verified();  // So is every repair.
  const auto drop = std::ranges::find(*task.drops, id, &model::Drop::node);
  if (drop != task.drops->end() && drop->count >= 3) return false;
  const bool may_have_quorum = compared && task.node_results.size() >= task.verification().agree;
  if (may_have_quorum && (node.is_on_probation() || failed_it || drop != task.drops->end())) {
    return false;  // It is not asked to confirm the quorum.
  }
  if (failed_it && verified && task.failures.size() > task.spec->max_retries) return false;
  if (schedule_.now() > task.not_before + settings_.prefer_other_node) return true;
  return task.handed_back_by != id && !failed_it;
}

/// Whether the clock may have been set since the task's time was told.
bool Promises::told_by_another_clock(const Task& task) const {
  const Duration longest = settings_.max_retry_backoff + settings_.prefer_other_node;
  return schedule_.since_clock_was_set() < longest || task.updated_at > schedule_.now() ||
         task.not_before - schedule_.now() > longest;
}

/// Whether it does, or may.
bool Promises::backs_off(const Task& task) const {
  return told_by_another_clock(task) || task.not_before > schedule_.now();
}

bool Promises::waits_for_others(const Task& task) const {
  return std::ranges::any_of(task.spec->after->work, [this](const model::WorkId& id) {
    const model::SetPtr set = parts_->services.views.sets.find({id.bytes});
    return set ? !set->has_ended() : now_.tasks.contains({id.bytes});
  });
}

bool Promises::waits_needlessly(const Task& task) const {
  if (waits_for_others(task) || task.spec->borrowed) return false;
  if (task.status != TaskStatus::pending || backs_off(task)) return false;
  const std::string& owner = task.spec->owner;
  // A task that awaits its drawn node keeps its place in the quota.
  const auto places_kept = std::ranges::count_if(now_.tasks, [&](const auto& entry) {
    const Task& other = *entry.second;
    return other.spec->owner == owner && other.status == TaskStatus::pending && other.started > 0 &&
           other.id != task.id && may_be_drawn(other, now_.nodes.size());
  });
  if (running_.at(owner) + static_cast<std::uint64_t>(places_kept) >=
      settings_.owners.at(owner).max_running) {
    return false;
  }
  const auto ready = std::ranges::count_if(
      asking_, [&](const auto& entry) { return entry.second > 0 && could_run(task, entry.first); });
  const model::Verification& asked = task.verification();
  const std::uint32_t replicas =
      is_gang(task) && asked.mode == VerificationMode::quorum ? asked.agree : 1;
  return ready >= static_cast<std::ptrdiff_t>(task.spec->requirements.min_nodes) * replicas;
}

/// Only a task that needs several nodes, or is too large for a node at the moment, has a reason to
/// keep a free thread. It may never keep it from a higher priority.
bool Promises::may_yield_to_reservation(const Task& task) const {
  return std::ranges::any_of(now_.tasks, [&](const auto& entry) {
    const Task& other = *entry.second;
    const bool may_be_queued = other.status == TaskStatus::pending ||
                               other.spec->verification.mode != VerificationMode::none;
    if (!may_be_queued || other.spec->priority < task.spec->priority) return false;
    const auto is_too_full = [&other](const auto& node) {
      return scheduler::has_memory(*node.second, *other.spec) &&
             !scheduler::has_room(*node.second, *other.spec);
    };
    const bool is_limited = settings_.owners.at(other.spec->owner).max_running < UINT64_MAX;
    return is_gang(other) ||
           (other.id != task.id && (is_limited || std::ranges::any_of(now_.nodes, is_too_full)));
  });
}

void Promises::check_back_offs() {
  const std::optional<Time> wakes_at = parts_->wakes_at();
  for (const auto& [id, task] : now_.tasks) {
    BackOff& known = back_offs_[id];
    if (known.until != task->not_before) known = {task->not_before, schedule_.steady()};
    // A clock that was set back passes a second time through back-offs that are long over.
    if (schedule_.steady() - known.seen_at > schedule_.since_clock_was_set()) continue;
    const bool waits = task->status == TaskStatus::pending && !told_by_another_clock(*task) &&
                       task->not_before > schedule_.now();
    if (!waits || !task->node_results.empty()) continue;  // another answer ends a back-off
    const Time due = schedule_.steady() + (task->not_before - schedule_.now());
    require(wakes_at && *wakes_at <= due, "nothing wakes the writer for ", *task);
  }
}

void Promises::check_waiting() {
  const Time now = schedule_.steady();
  std::map<TaskId, NeedlessWait> still;
  for (const auto& [id, task] : now_.tasks) {
    if (!waits_needlessly(*task)) continue;
    const auto known = needless_waits_.find(id);
    NeedlessWait wait = known == needless_waits_.end() ? NeedlessWait{now} : known->second;
    if (may_be_drawn(*task, now_.nodes.size()) || may_yield_to_reservation(*task)) {
      wait.unexcused_since.reset();
    } else if (!wait.unexcused_since) {
      wait.unexcused_since = now;
    }
    require(now - wait.since <= kMayWaitForOthers &&
                now - wait.unexcused_since.value_or(now) <= slowest_commit_ + kMayWait,
            *task, " waits beside nodes that are free for it");
    still.emplace(id, wait);
  }
  needless_waits_ = std::move(still);
}

/// Returns whether a task that has never started has enough nodes, once they are idle.
bool Promises::is_runnable(const Task& task) const {
  if (task.started > 0 || waits_for_others(task)) return false;
  const auto suited = std::ranges::count_if(now_.nodes, [&task](const auto& entry) {
    const Node& node = *entry.second;
    return scheduler::accepts_work(node) && scheduler::has_memory(node, *task.spec) &&
           scheduler::meets(node, task.spec->requirements.constraints);
  });
  return std::cmp_greater_equal(suited, model::replication_of(task).width);
}

/// No urgent tasks arrive any more, so each runnable one starts if one of them always does.
void Promises::check_starvation() {
  std::map<TaskId, Time> still;
  for (const auto& [id, task] : now_.tasks) {
    if (task->spec->priority == 0) continue;
    const auto old = before_.tasks.find(id);
    if (old != before_.tasks.end() && task->started > old->second->started) {
      return runnable_since_.clear();
    }
    if (!is_runnable(*task)) continue;
    const auto known = runnable_since_.find(id);
    still.emplace(id, known == runnable_since_.end() ? schedule_.steady() : known->second);
  }
  runnable_since_ = std::move(still);
  for (const auto& [id, since] : runnable_since_) {
    require(schedule_.steady() - since <= kMayStarve, *now_.tasks.at(id), " starves");
  }
}

/// An owner gets a node only if it holds less, by weight, than any other who waits would with one
/// task more. Tasks here are equal, and any node can run them.
void Promises::check_shares() {
  std::map<std::string, double> held;
  std::set<std::string> served;
  std::set<std::string> waiting;
  for (const auto& [id, task] : now_.tasks) {
    const std::string& owner = task->spec->owner;
    held[owner] += static_cast<double>(task->leases.size());
    const auto old = before_.tasks.find(id);
    if (old == before_.tasks.end() || old->second->started > 0) continue;
    if (task->started == 0) waiting.insert(owner);
    if (!task->leases.empty()) served.insert(owner);
  }
  for (const std::string& a : served) {
    for (const std::string& b : waiting) {
      // One more is allowed for short tasks, and one for a lease that ended in the same commit.
      require((held[a] - 2) / settings_.owners.at(a).weight <=
                  (held[b] + 2) / settings_.owners.at(b).weight,
              a, " is given more than its share beside ", b);
    }
  }
}

}  // namespace vcp::sim
