// SPDX-License-Identifier: Apache-2.0
#include "stages.hpp"

#include <algorithm>
#include <utility>

#include "doubts.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::server {

using model::TaskPtr;
using model::WorkId;

bool was_stopped_upstream(const model::Task& task, bool is_after_repair) {
  const bool lacked_file =
      task.status == model::TaskStatus::cancelled && names_missing_file(task.detail);
  return scheduler::was_stopped_by_predecessor(task) || (is_after_repair && lacked_file);
}

// --- StoppedStages

Result<> StoppedStages::add(const model::Task& task) {
  if (!was_stopped_upstream(task, is_after_repair_) || task.spec->repair() != nullptr) return {};
  VCP_TRY_ASSIGN(const bool is_outdated, has_been_retried(task));
  const WorkId id = stage_of(task).id;
  VCP_TRY_ASSIGN(const WorkId own, current_stage(id));
  StoppedStage& stopped = stopped_[own];
  stopped = {.id = std::max(stopped.id, id),
             .latest = own,
             .needs_retry = stopped.needs_retry || !is_outdated};
  for (const WorkId& predecessor : task.spec->after->work) {
    VCP_TRY_ASSIGN(const WorkId stage, current_stage(predecessor));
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
Result<WorkId> StoppedStages::current_stage(const WorkId& id) {
  if (const auto known = stages_.find(id); known != stages_.end()) return known->second;
  VCP_TRY_ASSIGN(const TaskPtr task, find_latest_attempt(views_, id));
  const WorkId stage = task ? stage_of(*task).id : id;
  stages_.emplace(id, stage);
  return stage;
}

// --- ReadingStages

Result<> ReadingStages::add(const model::Task& task) {
  const std::set<WorkId> lenders = lenders_of(*task.spec);
  const bool was_stopped = was_stopped_upstream(task, /*is_after_repair=*/true);
  if (lenders.empty() && !was_stopped && task.spec->repair() == nullptr) return {};
  VCP_TRY_ASSIGN(const Stage own, submitted_stage(stage_of(task).id));
  if (own != stage_of(task)) needs_[own].insert(stage_of(task));
  for (const WorkId& id : lenders) {
    VCP_TRY_ASSIGN(const Stage lender, submitted_stage(id));
    readers_[lender].insert(own);
    needs_[lender].insert(own);
  }
  if (!was_stopped) return {};
  for (const WorkId& id : task.spec->after->work) {
    VCP_TRY_ASSIGN(const Stage predecessor, submitted_stage(id));
    needs_[predecessor].insert(own);
  }
  return {};
}

Result<Pipeline> ReadingStages::from(const Stage& first) {
  VCP_TRY_ASSIGN(const Stage submitted, submitted_stage(first.id));
  Pipeline pipeline{.readers = reach(submitted, readers_), .needed = reach(submitted, needs_)};
  pipeline.readers.front() = first;
  return pipeline;
}

/// Returns `first`, and then the stages to which the edges lead from it, the nearest first.
std::vector<Stage> ReadingStages::reach(const Stage& first, const Edges& edges) const {
  std::vector<Stage> reached{first};
  std::set<Stage> known{first};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    const auto next = edges.find(reached[i]);
    if (next == edges.end()) continue;
    for (const Stage& stage : next->second) {
      if (known.insert(stage).second && !is_deleted(views_, stage)) reached.push_back(stage);
    }
  }
  return reached;
}

Result<Stage> ReadingStages::submitted_stage(const WorkId& id) {
  if (const auto known = stages_.find(id); known != stages_.end()) return known->second;
  const model::SetPtr set = views_.sets.find({id.bytes});
  Stage stage{.id = id, .is_set = set != nullptr};
  VCP_TRY_ASSIGN(TaskPtr task, set ? last_segment_of(views_, *set) : views_.tasks.find({id.bytes}));
  while (task) {
    stage = stage_of(*task);
    if (task->spec->repair() == nullptr) break;
    VCP_TRY_ASSIGN(task, views_.tasks.find(task->spec->repair()->of));
  }
  stages_.emplace(id, stage);
  return stage;
}

}  // namespace vcp::server
