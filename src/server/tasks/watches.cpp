// SPDX-License-Identifier: Apache-2.0
#include "watches.hpp"

#include <tuple>

namespace vcp::server {

Async<Result<model::TaskPtr>> Watches::ended(TaskId id, Duration wait,
                                             const std::stop_token& abandoned) {
  return queue_.wait_for<model::TaskPtr>(
      [this, id, wait, abandoned](CommitCycle& cycle, auto resume) {
        const model::TaskPtr active = cycle.transaction.scheduler.find_task(id);
        const bool may_wait = !closed_ && wait > Duration::zero();
        // A task that ended in this cycle has no receipt yet, so its watch is resumed by
        // `on_commit`.
        if (active && (may_wait || is_final(active->status))) {
          return tasks_.add(id, clock_.steady() + wait, abandoned, std::move(resume));
        }
        cycle.respond(std::move(resume), cycle.transaction.views.tasks.find(id).value_or(nullptr));
      });
}

Async<Result<model::SetPtr>> Watches::ended(model::SetId id, Duration wait,
                                            const std::stop_token& abandoned) {
  return queue_.wait_for<model::SetPtr>(
      [this, id, wait, abandoned](CommitCycle& cycle, auto resume) {
        model::SetPtr set = cycle.transaction.scheduler.find_set(id);
        if (set && !set->has_ended() && !closed_ && wait > Duration::zero()) {
          return sets_.add(id, clock_.steady() + wait, abandoned, std::move(resume));
        }
        cycle.respond(std::move(resume), std::move(set));
      });
}

Async<Result<std::shared_ptr<const FlJob>>> Watches::at_rest(FlJobId id, Duration wait,
                                                             const std::stop_token& abandoned) {
  return queue_.wait_for<std::shared_ptr<const FlJob>>(
      [this, id, wait, abandoned](CommitCycle& cycle, auto resume) {
        const auto view = cycle.transaction.views.fl_jobs.find(id);
        const bool waits = view && !view->job->is_at_rest() && !closed_;
        jobs_.add(id, waits ? clock_.steady() + wait : Time::min(), abandoned, std::move(resume));
      });
}

void Watches::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const auto& [task, durable] : changes.tasks) {
    if (!is_final(task->status)) continue;
    for (auto& watch : tasks_.take(task->id)) {
      cycle.respond(std::move(watch.resume), model::TaskPtr(task));
    }
  }
  for (const auto& [set, durable] : changes.sets) {
    if (!set->has_ended()) continue;
    for (auto& watch : sets_.take(set->id)) cycle.respond(std::move(watch.resume), set);
  }
  time_out(cycle, clock_.steady());
}

std::optional<Time> Watches::next_wake() const {
  std::optional<Time> first;
  for (const std::optional<Time>& due : {tasks_.next(), sets_.next(), jobs_.next()}) {
    if (due && (!first || *due < *first)) first = due;
  }
  return first;
}

void Watches::close(CommitCycle& cycle) {
  closed_ = true;
  time_out(cycle, Time::max());
}

void Watches::on_failure(const Error& failure) {
  for (auto& watch : tasks_.take_due(Time::max())) watch.resume(std::unexpected(failure));
  for (auto& watch : sets_.take_due(Time::max())) watch.resume(std::unexpected(failure));
  for (auto& watch : jobs_.take_due(Time::max())) watch.resume(std::unexpected(failure));
}

void Watches::discard_waits() {
  std::ignore = tasks_.take_due(Time::max());
  std::ignore = sets_.take_due(Time::max());
  std::ignore = jobs_.take_due(Time::max());
}

/// Resumes the watches that are due, with the current state of their record.
void Watches::time_out(CommitCycle& cycle, Time due) {
  const scheduler::Scheduler& scheduler = cycle.transaction.scheduler;
  for (auto& watch : tasks_.take_due(due)) {
    cycle.respond(std::move(watch.resume), scheduler.find_task(watch.id));
  }
  for (auto& watch : sets_.take_due(due)) {
    cycle.respond(std::move(watch.resume), scheduler.find_set(watch.id));
  }
  for (auto& watch : jobs_.take_due(due)) {
    const auto view = cycle.transaction.views.fl_jobs.find(watch.id);
    cycle.respond(std::move(watch.resume), view.value_or(FlJobView{}).job);
  }
}

}  // namespace vcp::server
