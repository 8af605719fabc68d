// SPDX-License-Identifier: Apache-2.0
#include "retries.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::server {

using model::TaskPtr;
using model::WorkId;

namespace {

/// Returns the key in Table::meta whose value is the id of the task's retry.
std::string retry_key(const TaskId& task) { return std::string("retry/").append(task.view()); }

/// Returns the latest attempt of the task with this id, or null if it names a set or nothing.
Result<TaskPtr> find_latest_attempt(const Views& views, const WorkId& id) {
  if (views.sets.find({id.bytes})) return nullptr;
  VCP_TRY_ASSIGN(TaskPtr task, views.tasks.find({id.bytes}));
  if (!task) return nullptr;
  return latest_attempt(views, std::move(task));
}

/// Returns the set with this id or the latest attempt of the task, unless it has been deleted.
Result<std::optional<WorkId>> find_current_source(const Views& views, const WorkId& id) {
  if (views.sets.find({id.bytes})) return id;
  VCP_TRY_ASSIGN(const TaskPtr latest, find_latest_attempt(views, id));
  return latest ? std::optional(WorkId{latest->id.bytes}) : std::nullopt;
}

bool are_siblings(const model::TaskSpec& one, const model::TaskSpec& other) {
  return one.set && other.set && one.set->set == other.set->set;
}

/// Returns false only if none of the unsuccessful sources of a task has been retried, or is being
/// retried with it.
Result<bool> may_have_retried_source(const Views& views, const model::TaskSpec& spec) {
  const model::Lineage& lineage = *spec.lineage;
  constexpr std::size_t kMaxLookups = 100;
  std::size_t lookups = 0;
  for (const model::Link& source : lineage.sources) {
    if (source.receipt) continue;
    if (++lookups > kMaxLookups) return true;
    VCP_TRY_ASSIGN(const TaskPtr latest, find_latest_attempt(views, {source.task.bytes}));
    if (!latest || latest->id != source.task || are_siblings(*latest->spec, spec)) return true;
  }
  return lineage.sources_omitted > 0;
}

/// Removes the files at or below the paths of `borrowed`.
model::TaskFiles without_borrowed(model::TaskFiles files,
                                  const std::vector<model::BorrowedFiles>& borrowed) {
  std::set<std::string_view> paths;
  for (const model::BorrowedFiles& each : borrowed) paths.insert(each.path);
  std::erase_if(files.list, [&paths](const model::TaskFile& file) {
    std::string_view path = file.path;
    while (!paths.contains(path) && path.contains('/')) path = path.substr(0, path.rfind('/'));
    return paths.contains(path);
  });
  files.drop_unused_contents();
  return files;
}

}  // namespace

void note_retry(store::Batch& batch, const TaskId& task, const TaskId& retry) {
  batch.put(store::Table::meta, retry_key(task), retry.view());
}

void forget_retry(store::Batch& batch, const TaskId& task) {
  batch.erase(store::Table::meta, retry_key(task));
}

Result<std::optional<TaskId>> noted_retry(const Views& views, const TaskId& task) {
  VCP_TRY_ASSIGN(const auto stored, views.store.get(store::Table::meta, retry_key(task)));
  TaskId retry;
  if (!stored || stored->size() != retry.bytes.size()) return std::nullopt;
  std::ranges::copy(*stored, retry.bytes.begin());
  return std::optional(retry);
}

Result<std::optional<TaskId>> find_retry(const Views& views, const model::Task& task) {
  if (task.spec->set && is_unsuccessful(task)) {
    VCP_TRY_ASSIGN(const TaskPtr member, views.tasks.find_in_set(*task.spec->set));
    if (member && member->id != task.id) return std::optional(member->id);
  }
  VCP_TRY_ASSIGN(const auto id, noted_retry(views, task.id));
  VCP_TRY_ASSIGN(const TaskPtr retry, id ? views.tasks.find(*id) : Result<TaskPtr>());
  return retry && retry->status == model::TaskStatus::cancelled ? std::nullopt : id;
}

Result<TaskPtr> latest_attempt(const Views& views, TaskPtr task) {
  if (task->spec->set && is_unsuccessful(*task)) {
    VCP_TRY_ASSIGN(const TaskPtr member, views.tasks.find_in_set(*task->spec->set));
    return member ? member : task;
  }
  while (is_retry_noted(*task)) {
    VCP_TRY_ASSIGN(const auto id, noted_retry(views, task->id));
    if (!id) break;
    VCP_TRY_ASSIGN(TaskPtr retry, views.tasks.find(*id));
    if (!retry) break;  // It has been deleted.
    task = std::move(retry);
  }
  return task;
}

void replace_predecessor(model::TaskSpec& spec, const WorkId& from, const WorkId& to) {
  model::After after = *spec.after;
  std::ranges::replace(after.work, from, to);
  spec.after = std::move(after);
  if (!spec.borrowed) return;
  std::vector<model::BorrowedFiles> borrowed = *spec.borrowed;
  for (model::BorrowedFiles& files : borrowed) {
    if (files.from == from) files.from = to;
  }
  spec.borrowed = std::move(borrowed);
}

Result<> follow_retries(const Views& views, model::TaskSpec& spec) {
  const std::vector<WorkId> predecessors = spec.after->work;
  for (const WorkId& id : predecessors) {
    VCP_TRY_ASSIGN(const TaskPtr latest, find_latest_attempt(views, id));
    if (latest && latest->id.bytes != id.bytes) replace_predecessor(spec, id, {latest->id.bytes});
  }
  return {};
}

Result<> follow_siblings(const Views& views, model::TaskSpec& spec) {
  const std::vector<WorkId> predecessors = spec.after->work;
  for (const WorkId& id : predecessors) {
    if (id.bytes < spec.set->set.bytes) continue;  // A set is older than its tasks.
    VCP_TRY_ASSIGN(const TaskPtr latest, find_latest_attempt(views, id));
    if (latest && are_siblings(*latest->spec, spec) && latest->id.bytes != id.bytes) {
      replace_predecessor(spec, id, {latest->id.bytes});
    }
  }
  return {};
}

Result<> borrow_again(const Views& views, model::TaskSpec& spec) {
  // A task that was cancelled for lack of a file still has its request.
  if (spec.borrowed && spec.after->on_failure == model::AfterFailure::run) {
    return follow_retries(views, spec);
  }
  if (spec.lineage->borrowed.empty() || !spec.files || keeps_incomplete_files(spec)) return {};
  VCP_TRY_ASSIGN(const bool is_outdated, may_have_retried_source(views, spec));
  if (!is_outdated) return {};
  model::Lineage lineage = *spec.lineage;
  // Each source is looked up once, because a record can list thousands of files.
  std::map<WorkId, std::optional<WorkId>> sources;
  for (const model::BorrowedFiles& files : lineage.borrowed) sources.try_emplace(files.from);
  for (auto& [id, current] : sources) {
    VCP_TRY_ASSIGN(current, find_current_source(views, id));
    if (current && *current != id) replace_predecessor(spec, id, *current);
  }
  std::vector<model::BorrowedFiles> borrowed;
  for (model::BorrowedFiles& files : std::exchange(lineage.borrowed, {})) {
    const std::optional<WorkId>& current = sources.at(files.from);
    if (!current) continue;
    files.from = *current;
    borrowed.push_back(std::move(files));
  }
  if (borrowed.empty()) return {};
  if (borrowed.size() == spec.lineage->borrowed.size()) lineage.sources.clear();
  spec.files = without_borrowed(*spec.files, borrowed);
  spec.borrowed = std::move(borrowed);
  spec.lineage = std::move(lineage);
  return {};
}

// --- StoppedStages

Result<> StoppedStages::add(const model::Task& task) {
  if (!scheduler::was_stopped_by_predecessor(task)) return {};
  VCP_TRY_ASSIGN(const bool is_outdated, has_been_retried(task));
  const WorkId id{task.spec->set ? task.spec->set->set.bytes : task.id.bytes};
  VCP_TRY_ASSIGN(const WorkId own, stage_of(id));
  StoppedStage& stopped = stopped_[own];
  stopped = {.id = std::max(stopped.id, id),
             .latest = own,
             .needs_retry = stopped.needs_retry || !is_outdated};
  for (const WorkId& predecessor : task.spec->after->work) {
    VCP_TRY_ASSIGN(const WorkId stage, stage_of(predecessor));
    if (stage != own) successors_[stage].insert(own);
  }
  return {};
}

std::vector<StoppedStage> StoppedStages::dependents_of(const WorkId& first) const {
  const auto for_each_successor = [&](const WorkId& stage, const auto& visit) {
    const auto found = successors_.find(stage);
    if (found == successors_.end()) return;
    for (const WorkId& successor : found->second) {
      if (successor != first) visit(successor);
    }
  };
  // Count the predecessors of each stage that can be reached, then sort as in Kahn's algorithm.
  std::unordered_map<WorkId, std::size_t> waits_for;
  std::vector<WorkId> reached{first};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for_each_successor(reached[i], [&](const WorkId& successor) {
      if (waits_for[successor]++ == 0) reached.push_back(successor);
    });
  }
  std::vector<WorkId> order{first};
  for (std::size_t i = 0; i < order.size(); ++i) {
    for_each_successor(order[i], [&](const WorkId& successor) {
      if (--waits_for[successor] == 0) order.push_back(successor);
    });
  }
  std::vector<StoppedStage> dependents;
  for (std::size_t i = 1; i < order.size(); ++i) dependents.push_back(stopped_.at(order[i]));
  return dependents;
}

Result<bool> StoppedStages::has_been_retried(const model::Task& task) const {
  if (task.spec->set) {
    VCP_TRY_ASSIGN(const TaskPtr member, views_.tasks.find_in_set(*task.spec->set));
    return !member || member->id != task.id;
  }
  VCP_TRY_ASSIGN(const auto retry, noted_retry(views_, task.id));
  return retry.has_value();
}

/// Returns the stage that now stands for a predecessor: its set, or its latest attempt.
Result<WorkId> StoppedStages::stage_of(const WorkId& id) {
  if (const auto known = stages_.find(id); known != stages_.end()) return known->second;
  VCP_TRY_ASSIGN(const TaskPtr task, find_latest_attempt(views_, id));
  WorkId stage = id;
  if (task) stage = {task->spec->set ? task->spec->set->set.bytes : task->id.bytes};
  stages_.emplace(id, stage);
  return stage;
}

}  // namespace vcp::server
