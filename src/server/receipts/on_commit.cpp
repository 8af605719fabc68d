// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

namespace vcp::server {

namespace {

/// Returns the sandbox that produced the task's result. An empty string stands for this process.
std::string engine_of_result(const model::Task& task, const NodeRegistry& nodes) {
  if (task.reused) return task.reused->engine;
  if (task.checks.has_gas_from_rerun()) return {};
  // The gas of a gang is a sum, which holds under the current rules only if each rank's does.
  const auto other = std::ranges::find_if(task.node_results, [](const model::NodeResult& each) {
    return each.judgement == model::Judgement::accepted && !each.only_confirms &&
           each.rules != model::kCurrentRules;
  });
  const model::NodeResult* named = task.accepted(0);
  if (named && named->rules == model::kCurrentRules && other != task.node_results.end()) {
    named = &*other;
  }
  if (named == nullptr) return {};
  return named->lease.holder ? named->lease.holder->engine : nodes.engine_of(named->lease.node);
}

void link_to_previous(model::Task& segment, const model::Link& previous) {
  auto spec = std::make_shared<model::TaskSpec>(*segment.spec);
  spec->lineage = model::Lineage{.previous = previous, .borrowed = spec->lineage->borrowed};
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
