// SPDX-License-Identifier: Apache-2.0
#include "repair_promises.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "vcp/base/text/released_words.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::sim {

using model::Task;
using model::TaskPtr;

namespace {

/// Returns the owner's tasks whose places no other task has taken.
std::vector<TaskPtr> current_tasks(const server::Views& views, const std::string& owner) {
  std::vector<TaskPtr> tasks = views.tasks.list({.owner = owner}, std::nullopt, 100'000)->tasks;
  std::erase_if(tasks, [&views](const TaskPtr& task) {
    const bool is_unused_repair = task->spec->repair() != nullptr && !model::replaces_result(*task);
    return task->next || is_unused_repair ||
           server::latest_attempt(views, task).value()->id != task->id;
  });
  return tasks;
}

/// Returns whether a row was cancelled because another row seemed to fail, and none has failed now.
bool is_stranded_row(const server::Views& views, const Task& row) {
  constexpr std::string_view kPrefix = "its set was stopped: ";
  const model::SetPtr set = row.spec->set ? views.sets.find(row.spec->set->set) : nullptr;
  if (!set || set->failed > 0 || set->results_changed == 0) return false;
  const bool is_stopped_by_owner = !set->given_up.empty() && !names_failed_task(set->given_up);
  return !is_stopped_by_owner && row.detail.starts_with(kPrefix) &&
         names_failed_task(row.detail.substr(kPrefix.size()));
}

/// Returns whether a task was cancelled because of a stage that a repair has since completed.
bool is_stranded_after(const server::Views& views, const Task& task, const server::Stage& stage) {
  const bool follows_it = task.spec->after->work == std::vector{stage.id};
  if (!follows_it || !server::was_stopped_upstream(task, /*is_after_repair=*/true)) return false;
  // A true failure in the task's own set is a further reason for it not to run.
  const model::SetPtr own = task.spec->set ? views.sets.find(task.spec->set->set) : nullptr;
  if (own && own->failed > 0 && !own->given_up.empty()) return false;
  if (const model::SetPtr set = views.sets.find({stage.id.bytes})) {
    return set->results_changed > 0 && set->status() == model::SetStatus::completed;
  }
  const TaskPtr result =
      server::current_result(views, views.tasks.find({stage.id.bytes}).value()).value();
  return result->spec->repair() != nullptr && result->status == model::TaskStatus::completed;
}

}  // namespace

bool is_in_doubt(const server::Views& views, const Task& task) {
  const auto origins = server::DoubtSearch(views).of_inputs(task);
  return views.offenders.is_suspect(task) || (origins && !origins->empty());
}

void check_idle_repair(Promises& promises, const server::Views& views,
                       const server::OwnedStage& first, const server::RetriedPipeline& outcome,
                       const std::set<model::WorkId>& reopened) {
  const auto is_refused = [](const server::RetriedStage& each) { return each.refusal.has_value(); };
  if (std::ranges::any_of(outcome.stages, is_refused)) return;
  promises.reach(Path::repair_checked);
  const server::Stage& stage = first.stage;
  for (const TaskPtr& task : current_tasks(views, first.owner)) {
    const bool is_own = server::stage_of(*task).id == outcome.stages.front().retry;
    const auto origins = server::DoubtSearch(views).of_inputs(*task).value();
    promises.require(
        !(is_own && is_in_doubt(views, *task)) && std::ranges::count(origins, stage) == 0,
        "a repeated repair has left doubt about ", *task);
    promises.require(!is_own || reopened.contains(stage.id) || !is_stranded_row(views, *task),
                     "a repeated repair has stranded the cancelled row ", *task);
    promises.require(!is_stranded_after(views, *task, stage),
                     "a repeated repair has stranded the later ", *task);
  }
}

}  // namespace vcp::sim
