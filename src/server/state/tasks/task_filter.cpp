// SPDX-License-Identifier: Apache-2.0
#include "task_filter.hpp"

#include <algorithm>

#include "vcp/base/text/ascii.hpp"
#include "vcp/model/replication.hpp"

namespace vcp::server {

namespace {

/// Returns whether the task shows this node. Anonymous training must not reveal its nodes.
bool shows_node(const model::Task& task, const std::string& node) {
  const auto is_held = [&node](const model::Lease& lease) { return lease.node.value == node; };
  return (std::ranges::any_of(task.leases, is_held) ||
          std::ranges::any_of(task.node_results, is_held, &model::NodeResult::lease)) &&
         !model::replication_of(task).anonymous;
}

}  // namespace

bool TaskFilter::admits(const model::Task& task) const {
  const model::TaskSpec& spec = *task.spec;
  return (!status || status->contains(task.status)) &&
         (!created_after || task.created_at > *created_after) &&
         (!created_before || task.created_at < *created_before) &&
         (!updated_after || task.updated_at > *updated_after) &&
         (!updated_before || task.updated_at < *updated_before) &&
         (!node || shows_node(task, *node)) && (!owner || spec.owner == *owner) &&
         (!type || spec.type == *type) && (!module || spec.module == *module) &&
         (!first_of_sets || is_first_or_alone(spec)) &&
         (suspect == nullptr || suspect->is_suspect(task)) &&
         (!name_contains ||
          !std::ranges::search(*spec.name, *name_contains, {}, to_lower, to_lower).empty()) &&
         std::ranges::all_of(tags, [&spec](const Tag& tag) { return has_tag(spec, tag); });
}

bool TaskFilter::admits_ended() const {
  using model::TaskStatus;
  if (suspect != nullptr && suspect->empty()) return false;
  return !status || status->contains(TaskStatus::completed) ||
         status->contains(TaskStatus::failed) || status->contains(TaskStatus::cancelled);
}

void TaskFilter::keep_only_unfinished() {
  using enum model::TaskStatus;
  TaskStatuses unfinished;
  for (const model::TaskStatus each : {pending, running, verifying}) {
    if (!status || status->contains(each)) unfinished.add(each);
  }
  status = unfinished;
}

bool is_first_or_alone(const model::TaskSpec& spec) { return !spec.set || spec.set->index == 0; }

}  // namespace vcp::server
