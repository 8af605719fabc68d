// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include "state/tasks/checkpoint_list.hpp"

namespace vcp::server {

void CheckpointRecorder::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const auto& [task, first, list] : changes.checkpoints) {
    put_checkpoints(cycle.transaction.batch, task, first, list);
    verified_ += list.size();
  }
  Views& views = cycle.transaction.views;
  for (const scheduler::TaskChange& change : changes.tasks) {
    const model::Task& task = *change.record;
    if (!task.stretches) continue;
    const model::TaskPtr before = views.tasks.find(task.id).value_or(nullptr);
    views.usage.resize(task.spec->owner, before ? checkpoint_list_bytes(*before) : 0,
                       checkpoint_list_bytes(task));
  }
}

}  // namespace vcp::server
