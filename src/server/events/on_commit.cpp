// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

namespace vcp::server {

using scheduler::Transition;

namespace {

/// Converts a transition to an event. Moves the id out of a node's transition.
Event take_event(Transition& transition) {
  Event event{.at = transition.at, .subject = {}};
  if (const auto* task = std::get_if<Transition::OfTask>(&transition.subject)) {
    event.subject = Event::OfTask{task->task, task->status, task->spec->owner};
  } else {
    auto& node = std::get<Transition::OfNode>(transition.subject);
    event.subject = Event::OfNode{std::move(node.node), node.status};
  }
  return event;
}

}  // namespace

void EventRecorder::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  Events events;
  events.reserve(changes.transitions.size());
  std::vector<const model::TaskSpec*> specs;
  specs.reserve(changes.transitions.size());
  for (Transition& transition : changes.transitions) {
    const auto* task = std::get_if<Transition::OfTask>(&transition.subject);
    specs.push_back(task ? task->spec.get() : nullptr);
    events.push_back(take_event(transition));
  }
  std::ranges::move(cycle.transaction.announced, std::back_inserter(events));
  if (events.empty()) return;
  const std::uint64_t last = log_.append(cycle.transaction.batch, std::move(events), specs);
  cycle.when_durable.emplace_back([this, last](const Result<>& durable) {
    if (durable) log_.show(last);
  });
}

void HistoryRecorder::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const auto& [at, subject] : changes.transitions) {
    const auto* change = std::get_if<Transition::OfTask>(&subject);
    if (change == nullptr) continue;
    if (is_final(change->status)) {
      history_.ended(at, change->status);
    } else if (const model::TaskPtr task = cycle.transaction.scheduler.find_task(change->task)) {
      count_active(at, change->status, *task);
    }
  }
}

/// Counts a task's submission or its first start. Retries and further stretches are not counted.
void HistoryRecorder::count_active(Time at, model::TaskStatus status, const model::Task& task) {
  if (status == model::TaskStatus::pending && task.created_at == at) history_.submitted(at);
  if (task.stretches && task.stretches->verified.stretches > 0) return;
  if (status == model::TaskStatus::running && task.failures.empty() && task.node_results.empty()) {
    history_.started(at, std::max(at - task.created_at, Duration::zero()));
  }
}

}  // namespace vcp::server
