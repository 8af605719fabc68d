// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

namespace vcp::server {

namespace {

/// Returns the sandbox that produced the task's result. An empty string stands for this process.
std::string engine_of_result(const model::Task& task, const NodeRegistry& nodes) {
  if (task.reused) return task.reused->engine;
  const model::NodeResult* accepted = task.recounted ? nullptr : task.accepted(0);
  return accepted ? nodes.engine_of(accepted->lease.node) : std::string();
}

void link_to_previous(model::Task& segment, const model::Link& previous) {
  auto spec = std::make_shared<model::TaskSpec>(*segment.spec);
  spec->lineage = model::Lineage{.previous = previous};
  segment.spec = std::move(spec);
}

}  // namespace

void ReceiptIssuer::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  store::Batch& batch = cycle.transaction.batch;
  // A segment is created in the cycle in which its predecessor ends, and follows it in the list.
  std::unordered_map<TaskId, model::Link> previous;
  for (const auto& [task, durable] : changes.tasks) {
    if (!durable) continue;
    if (const auto link = previous.find(task->id); link != previous.end()) {
      link_to_previous(*task, link->second);
    }
    if (task->status != model::TaskStatus::completed) continue;
    task->receipt =
        log_.issue(batch, *task, engine_of_result(*task, cycle.transaction.views.nodes));
    if (task->next) previous[*task->next] = {task->id, *task->receipt};
  }
  log_.append(batch);
  sign_if_due(cycle);
}

/// Signs a checkpoint if one is due, and publishes it once the leaves it covers are durable.
void ReceiptIssuer::sign_if_due(CommitCycle& cycle) {
  const std::optional<Time> due = log_.due();
  if (!due || *due > clock_.steady()) return;
  cycle.when_durable.emplace_back(
      [this, checkpoint = log_.sign(clock_.steady())](const Result<>& durable) mutable {
        if (durable) log_.make_public(std::move(checkpoint));
      });
}

}  // namespace vcp::server
