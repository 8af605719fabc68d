// SPDX-License-Identifier: Apache-2.0
// Lets the coordinator settle a quorum whose answers differ, if no further node can.
#include <utility>
#include <variant>

#include "rules/quorum.hpp"
#include "rules/votes.hpp"
#include "stretches/progress.hpp"
#include "verifier.hpp"

namespace vcp::scheduler {

void Verifier::review_disagreements() {
  Disagreements& disagreements = parts_.disagreements;
  while (const auto id = disagreements.take_due()) {
    if (TaskEntry* const entry = parts_.tasks.find_active(*id)) {
      disagreements.update(*entry->record);
      if (disagreements.is_open(*id)) call_referee_if_stuck(*entry);
    } else {
      disagreements.forget(*id);
    }
  }
  for (const TaskId& id : disagreements.take_released()) {
    if (TaskEntry* const entry = parts_.tasks.find_active(id)) trust_again(*entry);
  }
}

void Verifier::call_referee_if_stuck(TaskEntry& entry) {
  const Task& waiting = *entry.record;
  // A stalled task ends by itself if no node comes.
  if (waiting.status != TaskStatus::pending || replication_of(waiting).has_referee() ||
      is_stalled(waiting) || parts_.disagreements.is_left_to_nodes(waiting.id) ||
      parts_.backlog.has_other_nodes(entry)) {
    return;
  }
  // A referee cannot decide every such task, so it is called on trial.
  Task trial = waiting;
  trial.checks.call_referee();
  const std::vector<std::uint32_t> ranks = contested_ranks(trial);
  if (ranks.empty() && !trial.stretches) return;
  const std::uint32_t rank = ranks.empty() ? 0 : ranks.front();
  if (std::holds_alternative<step::AwaitRuns>(after_votes(trial, rank, [] { return false; }))) {
    return;
  }
  parts_.tasks.edit(entry).checks.call_referee();
  settle(entry, rank);
}

/// Accepts an answer that was held for a disagreement which its node has not lost. The task would
/// otherwise depend on a second node, which may be the liar.
void Verifier::trust_again(TaskEntry& entry) {
  const Task& task = *entry.record;
  if (task.status == TaskStatus::verifying || task.node_results.size() != 1) return;
  const NodeResult& answer = task.node_results.front();
  if (answer.lease.spare || depends_on_engine(answer.outcome, answer.rules)) return;
  Lease lease = answer.lease;
  lease.trusted = true;
  const NodePtr node = parts_.nodes.holder_of(lease);
  if (!node || !parts_.planner.still_trusts(lease, *node)) return;
  parts_.leases.end_all(entry, "other nodes had decided the result");
  parts_.tasks.edit(entry).node_results.front().lease.trusted = true;
  parts_.tasks.set_status(entry, TaskStatus::running);
  settle(entry, 0);
}

/// Makes the task wait for a further node again, because it never asked for the coordinator's run.
NextStep Verifier::leave_unsettled(TaskEntry& entry) {
  Task& task = parts_.tasks.edit(entry);
  task.checks.dismiss_referee();
  if (task.stretches) edit_stretches(task, [](Stretches& each) { each.rerun.reset(); });
  parts_.disagreements.leave_to_nodes(task.id);
  parts_.tasks.set_status(entry, TaskStatus::pending);
  return step::CountVotes{task.stretches ? 0 : contested_ranks(task).front()};
}

}  // namespace vcp::scheduler
