// SPDX-License-Identifier: Apache-2.0
#include "doubts.hpp"

#include <algorithm>
#include <utility>

#include "attempts.hpp"
#include "stages.hpp"
#include "traces.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::TaskPtr;

namespace {

/// Further origins come to light once these have been repaired.
constexpr std::size_t kMaxDoubtOrigins = 100;

/// The search for the cause of a cancellation is recursive.
constexpr int kMaxCancelledStages = 100;

constexpr Stage kDeletedOrigin{.is_set = true};  // No set has this id.

/// Keeps the oldest stage first, because the repair of a later one may have to wait for it.
void add_origins(DoubtOrigins& all, const DoubtOrigins& more) {
  for (const Stage& stage : more) {
    if (all.size() == kMaxDoubtOrigins || std::ranges::count(all, stage) > 0) continue;
    all.insert(std::ranges::upper_bound(all, stage), stage);
  }
}

std::optional<Digest> hash_of_written_files(const model::Task& task) {
  const model::TaskResult* const result = task.result();
  return result && result->written ? std::optional(result->written->sha256) : std::nullopt;
}

/// Adds the rows of a set without the repairs that have ended after a given time.
Result<> add_rows_as_of(const Views& views, const model::SetId& set, Time time,
                        std::vector<TaskId>& ids) {
  for (std::optional<std::uint32_t> next = 0; next;) {
    VCP_TRY_ASSIGN(SetPage page, views.tasks.list_set(set, *next, {}, 1'000));
    for (TaskPtr& row : page.tasks) {
      while (row && row->spec->repair() != nullptr && row->updated_at > time) {
        VCP_TRY_ASSIGN(row, views.tasks.find(row->spec->repair()->of));
      }
      if (row) ids.push_back(row->id);
    }
    next = page.next;
  }
  return {};
}

/// Returns the tasks whose files a task has read, and its previous segment.
Result<std::vector<TaskId>> tasks_read_by(const Views& views, const model::Task& task) {
  const model::Lineage& lineage = *task.spec->lineage;
  std::vector<TaskId> ids;
  if (lineage.previous) ids.push_back(lineage.previous->task);
  for (const model::Link& source : lineage.sources) ids.push_back(source.task);
  if (lineage.sources_omitted == 0) return ids;
  for (const model::WorkId& lender : lenders_of(*task.spec)) {
    if (views.sets.find({lender.bytes})) {
      VCP_TRY(add_rows_as_of(views, {lender.bytes}, task.created_at, ids));
    } else {
      ids.push_back({lender.bytes});
    }
  }
  return ids;
}

}  // namespace

std::set<model::WorkId> lenders_of(const model::TaskSpec& spec) {
  std::set<model::WorkId> lenders;
  if (spec.lineage->sources.empty()) return lenders;
  for (const model::BorrowedFiles& files : spec.lineage->borrowed) lenders.insert(files.from);
  if (lenders.empty()) lenders.insert(spec.after->work.begin(), spec.after->work.end());
  return lenders;
}

bool is_deleted(const Views& views, const Stage& stage) {
  if (stage.is_set) return !views.sets.find({stage.id.bytes});
  const Result<TaskPtr> task = views.tasks.find({stage.id.bytes});
  return task && !*task;
}

Result<Provenance> provenance_of(const Views& views, const TaskPtr& task) {
  VCP_TRY_ASSIGN(const TaskPtr current, current_result(views, task));
  if (current->id != task->id) {
    return Provenance{
        .is_outdated = hash_of_written_files(*task) != hash_of_written_files(*current),
        .rests_on = {current->id}};
  }
  VCP_TRY_ASSIGN(auto sources, tasks_read_by(views, *task));
  return Provenance{.is_suspect = views.offenders.is_suspect(*task),
                    .rests_on = std::move(sources)};
}

Result<DoubtOrigins> DoubtSearch::of_inputs(const model::Task& task) {
  DoubtOrigins origins;
  const bool has_result =
      task.status == model::TaskStatus::completed || task.status == model::TaskStatus::failed;
  if (views_.offenders.empty() || !has_result) return origins;
  VCP_TRY_ASSIGN(const auto lenders, tasks_read_by(views_, task));
  for (const TaskId& lender : lenders) {
    VCP_TRY_ASSIGN(const auto inherited, of_files(lender));
    add_origins(origins, inherited);
  }
  const auto is_gone = [this](const Stage& stage) { return is_deleted(views_, stage); };
  if (std::erase_if(origins, is_gone) > 0) add_origins(origins, {stage_of(task)});
  return origins;
}

Result<SourceState> DoubtSearch::of_sources(const model::Task& task) {
  SourceState state;
  if (views_.offenders.empty()) return state;
  VCP_TRY_ASSIGN(const auto lenders, tasks_read_by(views_, task));
  for (const TaskId& id : lenders) {
    VCP_TRY_ASSIGN(const auto origins, of_files(id));
    if (origins.empty()) continue;
    VCP_TRY_ASSIGN(const TaskPtr read, views_.tasks.find(id));
    if (!read) {
      add_origins(state.unsettled, {kDeletedOrigin});
      continue;
    }
    VCP_TRY_ASSIGN(const TaskPtr current, current_result(views_, read));
    state.has_changed |= hash_of_written_files(*read) != hash_of_written_files(*current);
    VCP_TRY_ASSIGN(const auto remaining, of_files(current->id));
    add_origins(state.unsettled, remaining);
  }
  return state;
}

Result<> DoubtSearch::count(const model::Task& row, SetDoubts& doubts) {
  const bool is_cancelled = row.status == model::TaskStatus::cancelled;
  VCP_TRY_ASSIGN(const auto origins, is_cancelled ? of_cancellation(row, 0) : of_inputs(row));
  has_doubted_cancellation_ |= is_cancelled && !origins.empty();
  add_origins(doubts.origins, origins);
  if (views_.offenders.is_suspect(row)) {
    ++doubts.suspect;
  } else if (!origins.empty()) {
    ++doubts.suspect_inputs;
  }
  return {};
}

/// Returns the doubts about the failures, or the lack of a file, for which a task was cancelled.
Result<DoubtOrigins> DoubtSearch::of_cancellation(const model::Task& task, int depth) {
  DoubtOrigins origins;
  if (views_.offenders.empty() || depth == kMaxCancelledStages) return origins;
  if (!was_stopped_upstream(task, /*is_after_repair=*/true)) return origins;
  const bool lacks_file = !was_stopped_upstream(task, /*is_after_repair=*/false);
  for (const model::WorkId& id : task.spec->after->work) {
    VCP_TRY_ASSIGN(const auto inherited, of_predecessor(id, lacks_file, depth + 1));
    add_origins(origins, inherited);
  }
  return origins;
}

/// A predecessor that has completed matters only if it may have omitted a file.
Result<DoubtOrigins> DoubtSearch::of_predecessor(const model::WorkId& id, bool lacks_file,
                                                 int depth) {
  const auto [known, is_new] = predecessors_.try_emplace({id, lacks_file});
  DoubtOrigins& origins = known->second;
  if (!is_new) return origins;
  using enum model::TaskStatus;
  TaskStatuses wanted = lacks_file ? completed : failed;
  if (!lacks_file) wanted.add(cancelled);
  VCP_TRY_ASSIGN(const TaskPtr task, find_latest_attempt(views_, id));
  if (task && wanted.contains(task->status)) {
    VCP_TRY_ASSIGN(const bool is_open, awaits_retry(views_, *task));
    if (is_open || lacks_file) VCP_TRY(add_ending(*task, depth, origins));
  }
  if (!views_.sets.find({id.bytes})) return origins;
  for (std::optional<std::uint32_t> next = 0; next;) {
    VCP_TRY_ASSIGN(const SetPage page, views_.tasks.list_set({id.bytes}, *next, wanted, 1'000));
    for (const TaskPtr& row : page.tasks) VCP_TRY(add_ending(*row, depth, origins));
    next = page.next;
  }
  return origins;
}

Result<> DoubtSearch::add_ending(const model::Task& task, int depth, DoubtOrigins& origins) {
  const bool is_cancelled = task.status == model::TaskStatus::cancelled;
  VCP_TRY_ASSIGN(auto found, is_cancelled ? of_cancellation(task, depth) : of_inputs(task));
  if (found.empty() && views_.offenders.is_suspect(task)) found.push_back(stage_of(task));
  add_origins(origins, found);
  return {};
}

/// Returns why the files that a task wrote are in doubt. A run can have 100,000 segments, so the
/// search keeps its own stack.
Result<DoubtOrigins> DoubtSearch::of_files(const TaskId& lender) {
  if (!generation_) generation_ = views_.doubts.generation();
  if (auto known = recall(lender)) return std::move(*known);
  std::vector<Visit> path;
  VCP_TRY_ASSIGN(Visit first, begin_visit(lender));
  path.push_back(std::move(first));
  while (!path.empty()) {
    Visit& visit = path.back();
    if (visit.unjudged.empty()) {
      // A repair that begins at an earlier stage reaches this one too.
      if (visit.origins.empty() && visit.suspect) visit.origins.push_back(*visit.suspect);
      if (visit.is_deleted && !visit.origins.empty()) add_origins(visit.origins, {kDeletedOrigin});
      views_.doubts.put(*generation_, visit.id, visit.origins);
      judged_[visit.id] = std::move(visit.origins);
      path.pop_back();
    } else if (const auto known = recall(visit.unjudged.back())) {
      add_origins(visit.origins, *known);
      visit.unjudged.pop_back();
    } else {
      VCP_TRY_ASSIGN(Visit next, begin_visit(visit.unjudged.back()));
      path.push_back(std::move(next));
    }
  }
  return judged_[lender];
}

std::optional<DoubtOrigins> DoubtSearch::recall(const TaskId& lender) const {
  if (const auto known = judged_.find(lender); known != judged_.end()) return known->second;
  return views_.doubts.find(lender);
}

Result<DoubtSearch::Visit> DoubtSearch::begin_visit(const TaskId& lender) {
  Visit visit{.id = lender};
  judged_.try_emplace(lender);  // No record can make the search go round in circles.
  VCP_TRY_ASSIGN(const TaskPtr task, views_.tasks.find(lender));
  VCP_TRY_ASSIGN(Provenance grounds,
                 task ? provenance_of(views_, task) : read_trace(views_, lender));
  const Stage stage = task ? stage_of(*task) : kDeletedOrigin;
  visit.is_deleted = !task;
  visit.unjudged = std::move(grounds.rests_on);
  if (grounds.is_outdated) visit.origins.push_back(stage);
  if (grounds.is_suspect) visit.suspect = stage;
  return visit;
}

}  // namespace vcp::server
