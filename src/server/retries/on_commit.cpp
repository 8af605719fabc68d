// SPDX-License-Identifier: Apache-2.0
#include "on_commit.hpp"

#include "records/keys.hpp"
#include "stages.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::server {

namespace {

void take_over_row(store::Batch& batch, const model::Task& repair) {
  const model::SetPosition& place = *repair.spec->set;
  batch.put(store::Table::set_tasks, place_key(place), repair.id.view());
  batch.erase(store::Table::meta, replaced_prefix(place.set).append(repair.id.view()));
  note_replaced(batch, place.set, repair.spec->repair()->of);
}

}  // namespace

void RepairRecorder::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  const Views& views = cycle.transaction.views;
  if (views.offenders.empty()) return;
  bool may_remove_doubts = false;
  for (const auto& [task, durable] : changes.tasks) {
    if (!is_final(task->status)) continue;
    const model::TaskSpec& spec = *task->spec;
    const bool may_inherit_doubt =
        !spec.lineage->sources.empty() || was_stopped_upstream(*task, /*is_after_repair=*/true);
    if (spec.set && (may_inherit_doubt || views.offenders.is_suspect(*task))) {
      views.doubts.stop_assuming_sound(spec.set->set);
    }
    if (spec.repairs_row() && replaces_result(*task)) take_over_row(cycle.transaction.batch, *task);
    may_remove_doubts |= spec.repetition->checks_probation;
  }
  if (may_remove_doubts) views.doubts.note_repair();
}

}  // namespace vcp::server
