// SPDX-License-Identifier: Apache-2.0
#include "publishing.hpp"

#include <string>
#include <utility>
#include <vector>

#include "records/keys.hpp"
#include "state/recovery.hpp"
#include "state/tasks/reuse.hpp"

namespace vcp::server {

using store::Table;

// --- RecordWriter

void RecordWriter::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  store::Batch& batch = cycle.transaction.batch;
  for (const NodeId& id : changes.removed_nodes) batch.erase(Table::nodes, id.value);
  for (const model::NodePtr& node : changes.removed_offenders) {
    batch.put(Table::meta, offender_key(*node), encode(*node));
  }
  for (const auto& [node, durable] : changes.nodes) {
    if (durable) batch.put(Table::nodes, node->id().value, encode(*node));
  }
  for (const model::SetId& id : changes.removed_sets) batch.erase(Table::sets, id.view());
  for (const auto& [set, durable] : changes.sets) {
    if (durable) batch.put(Table::sets, set->id.view(), encode(*set));
  }
  for (const scheduler::TaskChange& change : changes.tasks) {
    if (!change.durable) continue;
    const model::Task& task = *change.record;
    const bool ended = is_final(task.status);
    if (ended) batch.erase(Table::active, task.id.view());
    batch.put(ended ? Table::finished : Table::active, task.id.view(),
              [&task](std::string& out) { append_task(out, task); });
  }
  if (changes.last_epoch) put_epoch(batch, *changes.last_epoch);
}

// --- TaskIndexer

namespace {

/// Returns whether a replay would need to know that the task was resumed. The receipt of a task
/// that reused its result could not say so.
bool depends_on_resumption(const model::Task& task) {
  return task.stretches && task.stretches->first_task &&
         (!task.spec->randomness() || !task.stretches->verified.earlier_intervals.empty());
}

void index_ended(store::Batch& batch, const model::Task& task) {
  const std::string owned = owned_key(task.spec->owner, task.id.view());
  batch.put(Table::by_owner, owned, "");
  for (const std::string& key : tag_keys(task)) batch.put(Table::by_tag, key, "");
  if (task.status == model::TaskStatus::failed) batch.put(Table::dead, owned, "");
  if (task.status != model::TaskStatus::completed) return;
  // Index only set members and tasks that asked for reuse; other results are rarely reused.
  if ((task.spec->set || task.spec->reuse) && !depends_on_resumption(task)) {
    if (const std::string key = equality_key(*task.spec); !key.empty()) {
      batch.put(Table::equal, key, task.id.view());
    }
  }
  if (const std::string key = lone_seeded_key(*task.spec); !key.empty()) {
    batch.put(Table::equal, key, task.id.view());
  }
  if (const model::Evidence* proof = task.evidence()) {
    batch.put(Table::proofs, proof_key(proof->id, owned), "");
  }
}

}  // namespace

void TaskIndexer::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  store::Batch& batch = cycle.transaction.batch;
  for (const auto& [task, durable] : changes.tasks) {
    if (!durable) continue;
    if (const std::string key = own_run_key(*task); !key.empty()) {
      batch.put(Table::equal, key, task->id.view());
    }
    if (is_final(task->status)) index_ended(batch, *task);
  }
}

// --- ViewPublisher

Result<> ViewPublisher::load(RecoveredState& stored) {
  views_.nodes.assign({stored.nodes.begin(), stored.nodes.end()});
  views_.tasks.assign({stored.active.begin(), stored.active.end()});
  views_.sets.assign({stored.sets.begin(), stored.sets.end()});
  assign_catalogs(stored);
  return {};
}

void ViewPublisher::publish(const scheduler::Changes& changes) {
  views_.nodes.apply(changes.nodes, changes.removed_nodes);
  views_.tasks.apply(changes.tasks, gate_.durable());
  views_.sets.apply(changes.sets, changes.removed_sets);
  live_logs_.notify(changes.tasks);
}

void ViewPublisher::roll_back(RecoveredState& stored) {
  // Prefer the in-memory record if its commit is durable, because it also has lease renewals.
  const auto shown = [this](auto current, decltype(current) on_disk) {
    return current && gate_.passed(current->commit) ? current : on_disk;
  };
  std::vector<model::NodePtr> nodes;
  for (const auto& node : stored.nodes) nodes.push_back(shown(views_.nodes.find(node->id()), node));
  views_.nodes.assign(std::move(nodes));
  std::vector<model::TaskPtr> tasks;
  for (const auto& task : stored.active)
    tasks.push_back(shown(scheduler_.find_task(task->id), task));
  views_.tasks.assign(tasks);
  std::vector<model::SetPtr> sets;
  for (const auto& set : stored.sets) sets.push_back(shown(scheduler_.find_set(set->id), set));
  views_.sets.assign(std::move(sets));
  assign_catalogs(stored);
}

void ViewPublisher::assign_catalogs(RecoveredState& stored) {
  views_.tokens.assign(std::move(stored.tokens));
  views_.invitations.assign(std::move(stored.invitations));
  views_.modules.assign(std::move(stored.modules));
  views_.blobs.assign(std::move(stored.blobs));
  views_.circuits.assign(std::move(stored.circuits));
}

}  // namespace vcp::server
