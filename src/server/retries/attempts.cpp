// SPDX-License-Identifier: Apache-2.0
#include "attempts.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/try.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::server {

using model::TaskPtr;
using model::WorkId;

namespace {

/// Returns the key in Table::meta whose value is the id of the task's retry.
std::string retry_key(const TaskId& task) { return std::string("retry/").append(task.view()); }

constexpr std::string_view kRepairKeys = "repair/";
constexpr std::string_view kRepairKeysEnd = "repair0";

/// Returns the key in Table::meta whose value is the id of the task's latest repair.
std::string repair_key(const TaskId& task) { return std::string(kRepairKeys).append(task.view()); }

Result<std::optional<TaskId>> read_noted_id(const Views& views, const std::string& key) {
  VCP_TRY_ASSIGN(const auto stored, views.store.get(store::Table::meta, key));
  TaskId id;
  if (!stored || stored->size() != id.bytes.size()) return std::nullopt;
  std::ranges::copy(*stored, id.bytes.begin());
  return std::optional(id);
}

Result<TaskPtr> latest_retry(const Views& views, TaskPtr task) {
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

/// Returns the repair of the run to which a continued segment belongs, or null.
Result<TaskPtr> find_repair_of_run(const Views& views, const model::Task& segment) {
  const model::SetPtr set = views.sets.find(segment.spec->set->set);
  if (!set) return nullptr;
  VCP_TRY_ASSIGN(TaskPtr last, segment.spec->is_set_a_run()
                                   ? last_segment_of(views, *set)
                                   : views.tasks.find_in_set(*segment.spec->set));
  if (!last || last->spec->repair() != nullptr) return last;
  return find_repair(views, last->id);
}

/// Returns the set or the task that now stands for a source, unless it has been deleted.
Result<std::optional<WorkId>> find_current_source(const Views& views, const WorkId& id) {
  if (const model::SetPtr set = views.sets.find({id.bytes})) {
    VCP_TRY_ASSIGN(const TaskPtr last, last_segment_of(views, *set));
    if (!last) return id;
    VCP_TRY_ASSIGN(const TaskPtr current, current_result(views, last));
    return stage_of(*current).id;
  }
  VCP_TRY_ASSIGN(const TaskPtr latest, find_latest_attempt(views, id));
  return latest ? std::optional(WorkId{latest->id.bytes}) : std::nullopt;
}

bool are_siblings(const model::TaskSpec& one, const model::TaskSpec& other) {
  return one.set && other.set && one.set->set == other.set->set;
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
  return read_noted_id(views, retry_key(task));
}

Result<std::optional<TaskId>> find_retry(const Views& views, const model::Task& task) {
  if (task.spec->set && is_unsuccessful(task)) {
    VCP_TRY_ASSIGN(const TaskPtr member, views.tasks.find_in_set(*task.spec->set));
    if (member && member->id != task.id) return std::optional(member->id);
  }
  VCP_TRY_ASSIGN(const TaskPtr repair,
                 task.next ? find_repair_of_run(views, task) : find_repair(views, task.id));
  if (is_repair_in_force(repair)) return std::optional(repair->id);
  VCP_TRY_ASSIGN(const auto id, noted_retry(views, task.id));
  VCP_TRY_ASSIGN(const TaskPtr retry, id ? views.tasks.find(*id) : Result<TaskPtr>());
  return retry && retry->status == model::TaskStatus::cancelled ? std::nullopt : id;
}

void note_repair(store::Batch& batch, const TaskId& task, const TaskId& repair) {
  batch.put(store::Table::meta, repair_key(task), repair.view());
}

void forget_repair(store::Batch& batch, const TaskId& task) {
  batch.erase(store::Table::meta, repair_key(task));
}

Result<std::optional<TaskId>> noted_repair(const Views& views, const TaskId& task) {
  if (views.offenders.empty()) return std::nullopt;
  return read_noted_id(views, repair_key(task));
}

Result<std::uint64_t> count_tasks_with_repairs(const store::Backend& backend) {
  std::uint64_t count = 0;
  const auto add = [&count](std::string_view, std::string_view) {
    ++count;
    return true;
  };
  VCP_TRY(
      backend.scan(store::Table::meta, kRepairKeys, kRepairKeysEnd, store::Order::ascending, add));
  return count;
}

Result<TaskPtr> find_repair(const Views& views, const TaskId& task) {
  VCP_TRY_ASSIGN(const auto id, noted_repair(views, task));
  if (!id) return nullptr;
  Result<TaskPtr> repair = views.tasks.find(*id);
  while (repair && *repair && (*repair)->next) repair = views.tasks.find(*(*repair)->next);
  return repair;
}

bool is_repair_in_force(const TaskPtr& repair) {
  return repair && (!is_final(repair->status) || replaces_result(*repair));
}

Result<TaskPtr> current_result(const Views& views, TaskPtr task) {
  for (;;) {  // Each round moves to a newer task.
    VCP_TRY_ASSIGN(TaskPtr later, find_repair(views, task->id));
    if (!later || !replaces_result(*later)) {
      if (!is_unsuccessful(*task) || !views.offenders.is_suspect(*task)) return task;
      VCP_TRY_ASSIGN(later, latest_retry(views, task));
      if (later->id <= task->id || later->status != model::TaskStatus::completed) return task;
    }
    task = std::move(later);
  }
}

Result<TaskPtr> last_segment_of(const Views& views, const model::Set& set) {
  if (set.submitted == 0) return nullptr;
  VCP_TRY_ASSIGN(const TaskPtr last, views.tasks.find_in_set({set.id, set.submitted - 1}));
  return last && last->spec->is_set_a_run() ? last : nullptr;
}

Stage stage_of(const model::Task& task) {
  if (!task.spec->set) return {.id = {task.id.bytes}};
  return {.id = {task.spec->set->set.bytes}, .is_set = true};
}

TaskId first_attempt_of(const model::Task& task) {
  const TaskId began_run = task.stretches ? task.stretches->first_task.value_or(task.id) : task.id;
  return task.spec->repetition->first_attempt.value_or(began_run);
}

std::vector<std::string> chains_of(const Views& views, const model::Task& task) {
  constexpr std::size_t kMaxChains = 100;
  std::vector<std::string> chains{std::string(first_attempt_of(task).view())};
  // The retries of release 0.5.0 do not name their first attempt, but the following keys find them.
  if (task.spec->set && !task.spec->repairs_row()) chains.push_back(place_key(*task.spec->set));
  for (std::optional<TaskId> id = task.id; id && chains.size() < kMaxChains;) {
    chains.emplace_back(id->view());
    id = noted_retry(views, *id).value_or(std::nullopt);
  }
  return chains;
}

Result<TaskPtr> latest_attempt(const Views& views, TaskPtr task) {
  VCP_TRY_ASSIGN(task, latest_retry(views, std::move(task)));
  return current_result(views, std::move(task));
}

Result<TaskPtr> find_latest_attempt(const Views& views, const WorkId& id) {
  if (views.sets.find({id.bytes})) return nullptr;
  VCP_TRY_ASSIGN(TaskPtr task, views.tasks.find({id.bytes}));
  if (!task) return nullptr;
  return latest_attempt(views, std::move(task));
}

void replace_predecessor(model::TaskSpec& spec, const WorkId& from, const WorkId& to) {
  model::After after = *spec.after;
  std::ranges::replace(after.work, from, to);
  std::ranges::replace(after.partly_needed, from, to);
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

Result<> borrow_again(const Views& views, model::TaskSpec& spec) {
  if (!spec.files) return {};
  model::Lineage lineage = *spec.lineage;
  // Each source is looked up once, because a record can list thousands of files.
  std::map<WorkId, std::optional<WorkId>> sources;
  for (const model::BorrowedFiles& files : lineage.borrowed) sources.try_emplace(files.from);
  for (auto& [id, current] : sources) {
    VCP_TRY_ASSIGN(current, find_current_source(views, id));
    if (current && *current != id) replace_predecessor(spec, id, *current);
  }
  if (model::After after = *spec.after; after.work.empty()) {  // A repair has dropped them.
    for (const auto& [id, current] : sources) {
      if (current) after.work.push_back(*current);
    }
    spec.after = std::move(after);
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

}  // namespace vcp::server
