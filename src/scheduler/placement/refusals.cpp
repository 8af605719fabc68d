// SPDX-License-Identifier: Apache-2.0
#include "refusals.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "setbacks.hpp"
#include "stretches/progress.hpp"
#include "vcp/model/replication.hpp"
#include "verification/rules/claims.hpp"
#include "verification/rules/quorum.hpp"

namespace vcp::scheduler {
namespace {

/// How long a task that no current node can run waits for a suitable node to appear.
constexpr Duration kUnschedulableTimeout{60'000};

/// How often a quorum that can do without a further node checks whether it will get one.
constexpr Duration kConfirmationCheckInterval{6'000};

bool refuses(const Task& task, const NodeId& node) {
  return task.refusals &&
         std::ranges::find(*task.refusals, node, &Attempt::node) != task.refusals->end();
}

void add_refusal(Task& task, Attempt refusal) {
  if (refuses(task, refusal.node)) return;
  std::vector<Attempt> refusals = task.refusals ? *task.refusals : std::vector<Attempt>();
  refusals.push_back(std::move(refusal));
  task.refusals = std::move(refusals);
}

void erase_refusals(Task& task, auto is_obsolete) {
  std::vector<Attempt> refusals = *task.refusals;
  std::erase_if(refusals, is_obsolete);
  task.refusals.reset();
  if (!refusals.empty()) task.refusals = std::move(refusals);
}

Refusals::Unschedulable explain_unschedulable(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (is_inconclusive(task) || has_its_quorum(task)) {
    return {entry, RunStatus::no_agreement,
            "no result could be confirmed, and no other node can run it" +
                (task.failures.empty() ? "" : ": " + task.failures.back().detail)};
  }
  if (is_stalled(task)) return {entry, task.failures.back().outcome, task.failures.back().detail};
  if (!task.refusals) {
    return {entry, RunStatus::node_lost,
            "transient nodes, such as browser tabs, could not finish it " +
                std::to_string(kMaxTransientLosses) + " times, and no other node can run it"};
  }
  const Attempt& last = task.refusals->back();
  const std::string node = replication_of(task).anonymous ? "a node" : last.node.value;
  return {entry, last.outcome, "no node can run it; " + node + " said: " + last.detail};
}

}  // namespace

std::uint32_t Refusals::note_hand_back(TaskEntry& entry, const Report& report) {
  Task& task = tasks_.edit(entry);
  task.handed_back_by = report.node;
  if (report.unfit) add_refusal(task, {report.node, report.epoch, report.outcome, report.detail});
  if (task.refusals) watch(task.id);
  return hand_backs_[task.id]++;
}

std::uint32_t Refusals::note_error(TaskEntry& entry, const Attempt& error) {
  wait_for_fit_node(entry);
  Task& task = tasks_.edit(entry);
  task.handed_back_by = error.node;
  const auto keeps_failing = [&error](const Drop& drop) {
    return drop.node == error.node && drop.count >= setbacks::kMaxErrorsPerNode;
  };
  if (std::ranges::any_of(*task.drops, keeps_failing)) {
    add_refusal(task, error);
    watch(task.id);
  }
  return hand_backs_[task.id]++;
}

bool Refusals::wait_for_fit_node(TaskEntry& entry) {
  follow_clock(entry);
  const Time now = clock_.wall_clock();
  if (!setbacks::may_wait_for_fit_node(*entry.record, now, settings_)) return false;
  if (!entry.record->stretches->unfit_since) {
    edit_stretches(tasks_.edit(entry), [now](Stretches& each) { each.unfit_since = now; });
    unfit_since_[entry.record->id] = clock_.now();
  }
  return true;
}

void Refusals::follow_clock(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (!task.stretches || !task.stretches->unfit_since) return;
  const Time stored = *task.stretches->unfit_since;
  const Time after_restart = std::min(clock_.to_monotonic(stored), clock_.now());
  const Time since = clock_.to_wall(unfit_since_.try_emplace(task.id, after_restart).first->second);
  if (since == stored) return;
  edit_stretches(tasks_.edit(entry), [since](Stretches& each) { each.unfit_since = since; });
}

/// Gives the nodes that kept failing another try, because their trouble may have passed. The
/// pauses grow with the wait.
void Refusals::retry_failed_nodes(TaskEntry& entry) {
  follow_clock(entry);
  const Task& task = *entry.record;
  const auto is_error = [](const Attempt& each) { return each.outcome == RunStatus::node_error; };
  if (!task.stretches || !task.refusals || std::ranges::none_of(*task.refusals, is_error)) return;
  const Time now = clock_.wall_clock();
  const Duration pause = (now - task.stretches->unfit_since.value_or(now)) / 4;
  if (task.status != TaskStatus::pending || clock_.now() < entry.not_before + pause) return;
  erase_refusals(tasks_.edit(entry), is_error);
  backlog_.update_queue(entry);
}

void Refusals::note_progress(const TaskId& id) {
  hand_backs_.erase(id);
  if (TaskEntry& entry = tasks_.at(id); entry.record->stretches->unfit_since) {
    edit_stretches(tasks_.edit(entry), [](Stretches& each) { each.unfit_since.reset(); });
  }
}

void Refusals::note_drop(TaskEntry& entry, const NodeId& node, bool is_loss) {
  if (!is_loss && !verified_state_file(*entry.record) &&
      !replication_of(*entry.record).is_verified())
    return;
  Task& task = tasks_.edit(entry);
  std::vector<Drop> drops = *task.drops;
  auto drop = std::ranges::find(drops, node, &Drop::node);
  if (drop == drops.end()) drop = drops.insert(drop, {.node = node});
  ++drop->count;
  if (is_loss && ++drop->losses == 1 && !avoids_transient_nodes(task)) ++task.transient_losses;
  task.drops = std::move(drops);
  if (is_loss && needs_watching(task)) watch(task.id);
}

bool Refusals::needs_watching(const Task& task) {
  return task.refusals || is_stalled(task) || avoids_transient_nodes(task) ||
         std::ranges::any_of(*task.drops, has_lost_too_often);
}

void Refusals::watch(const TaskId& id) {
  watched_.insert(id);
  const bool can_do_without = seeks_confirmation(*tasks_.at(id).record);
  timeouts_.set(
      clock_.now() + (can_do_without ? kConfirmationCheckInterval : kUnschedulableTimeout), id);
}

void Refusals::forget(const TaskId& id) {
  watched_.erase(id);
  timeouts_.drop(id);
  if (!hand_backs_.empty()) hand_backs_.erase(id);
  if (!unfit_since_.empty()) unfit_since_.erase(id);
}

void Refusals::forget_node(const NodeId& node) {
  for (auto at = watched_.begin(); at != watched_.end();) {
    TaskEntry& entry = tasks_.at(*at++);
    if (!refuses(*entry.record, node)) continue;
    Task& task = tasks_.edit(entry);
    erase_refusals(task, [&node](const Attempt& each) { return each.node == node; });
    if (!needs_watching(task)) {
      watched_.erase(task.id);
      timeouts_.drop(task.id);
    }
    backlog_.update_queue(entry);
  }
}

std::optional<Refusals::Unschedulable> Refusals::take_unschedulable() {
  while (const auto id = timeouts_.take_due(clock_.now())) {
    TaskEntry& entry = tasks_.at(*id);
    const Task& task = *entry.record;
    if (!needs_watching(task)) continue;  // Later results resolved the disagreement.
    if (!has_hope(entry) && !wait_for_fit_node(entry)) return explain_unschedulable(entry);
    retry_failed_nodes(entry);
    watch(*id);
  }
  return std::nullopt;
}

bool Refusals::has_hope(const TaskEntry& entry) const {
  const Task& task = *entry.record;
  if (task.status != TaskStatus::pending || is_fetching_state(task)) return true;
  if (!is_stalled(task)) return has_willing_nodes(task);
  // The other nodes may be busy for hours. Only the wait for a drawn node has a limit of its own.
  const bool has_waited_enough = entry.queue != nullptr && seeks_confirmation(task) &&
                                 clock_.wall_clock() - task.updated_at >= kUnschedulableTimeout;
  return !has_waited_enough && backlog_.has_other_nodes(entry);
}

/// Returns whether enough eligible nodes have not refused the task. Unlike a stalled task, a
/// refused task has not failed anywhere, so it also waits for nodes that are offline or draining.
bool Refusals::has_willing_nodes(const Task& task) const {
  const auto is_willing = [&task](const Node& node) { return !is_unfit(node, task); };
  return nodes_.has_eligible(*task.spec, replication_of(task).ranks, is_willing);
}

}  // namespace vcp::scheduler
