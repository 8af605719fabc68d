// SPDX-License-Identifier: Apache-2.0
#include "repair.hpp"

#include <algorithm>
#include <utility>

#include "attempts.hpp"
#include "records/keys.hpp"
#include "start.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/repair.hpp"

namespace vcp::server {

using model::TaskPtr;

namespace {

/// The segments that have led to a result. Any other task counts as a run of one.
struct WholeRun {
  TaskPtr first;  ///< Null if a segment has been deleted.
  bool is_suspect = false;
};

Result<WholeRun> whole_run_of(const Views& views, TaskPtr last) {
  WholeRun run{.first = std::move(last)};
  while (run.first) {
    run.is_suspect |= views.offenders.is_suspect(*run.first);
    const std::optional<model::Link> previous = run.first->spec->lineage->previous;
    if (!previous) break;
    VCP_TRY_ASSIGN(run.first, views.tasks.find(previous->task));
  }
  // The segments of release 0.2.0 do not name their predecessors.
  if (run.first && run.first->spec->segments && run.first->spec->segment_index() > 0) {
    run.first = nullptr;
  }
  return run;
}

/// A task that seems to have ended in the future did so before the clock was set back.
bool has_ended_since(const model::Task& task, Time time, const Clock& clock) {
  return time <= task.updated_at && task.updated_at <= clock.now();
}

bool is_repair_in(const model::Task& task, const RepairRound& round) {
  return task.spec->repair() != nullptr && has_ended_since(task, round.began, round.clock);
}

/// Compares a repaired result with the one before the round, which may have repaired it twice.
Result<bool> has_changed_in(const Views& views, const TaskPtr& row, const RepairRound& round) {
  for (TaskPtr earliest = row;;) {
    VCP_TRY_ASSIGN(TaskPtr before, views.tasks.find(earliest->spec->repair()->of));
    if (!before || !is_repair_in(*before, round)) {
      return differs_from(*row, *earliest->spec->repair());
    }
    earliest = std::move(before);
  }
}

std::string name_of_stage(const Stage& stage) {
  return (stage.is_set ? "set " : "task ") + stage.id.to_string();
}

/// Returns why a task cannot run with new files now, or nothing if it can or need not.
std::optional<std::string> obstacle_to_new_files(const Views& views, const model::Task& task,
                                                 const SourceState& sources,
                                                 const RepairRound& round) {
  if (!sources.unsettled.empty()) {
    const auto is_gone = [&views](const Stage& stage) { return is_deleted(views, stage); };
    if (std::ranges::any_of(sources.unsettled, is_gone)) {
      return "its files come from a doubtful task that has been deleted; submit both again";
    }
    if (task.spec->lineage->borrowed.empty()) {
      return "its files are still in doubt, and a release before 0.6.0 did not keep its requests "
             "for them; submit it again once the earlier stages are sound";
    }
    return "its files come from " + name_of_stage(sources.unsettled.front()) +
           ", which is still in doubt; repair that with its dependents";
  }
  if (!sources.has_changed) return std::nullopt;
  if (task.spec->lineage->borrowed.empty()) {
    return "it read files that have changed, but a release before 0.6.0 did not keep its "
           "requests for them; submit it again";
  }
  if (round.renews_files) return std::nullopt;
  return "it read files that have changed, so it needs a repair with dependents";
}

/// Returns whether a task read from a set that is being repaired, or that a repair will restart.
bool reads_unsettled_set(const Views& views, const model::Task& task) {
  return std::ranges::any_of(lenders_of(*task.spec), [&views](const model::WorkId& id) {
    const model::SetPtr set = views.sets.find({id.bytes});
    return set && (set->repairing > 0 || needs_restart(views, *set).value_or(true));
  });
}

/// Returns the repair of a doubtful result that has none in this round, unless it must wait.
Result<std::optional<PlannedRepair>> plan_if_ready(const Views& views, DoubtSearch& doubts,
                                                   const TaskPtr& row, const RepairRound& round,
                                                   RepairedStage& report) {
  VCP_TRY_ASSIGN(const WholeRun run, whole_run_of(views, row));
  if (!run.first) {
    report.refusal = "the first segment of its run is unknown; submit it again";
    return std::nullopt;
  }
  VCP_TRY_ASSIGN(const SourceState sources, doubts.of_sources(*run.first));
  const auto obstacle = obstacle_to_new_files(views, *run.first, sources, round);
  if (!report.refusal) report.refusal = obstacle;
  const bool takes_new_files = sources.has_changed && !obstacle;
  if (!takes_new_files && (!run.is_suspect || is_repair_in(*row, round))) return std::nullopt;
  if (takes_new_files && reads_unsettled_set(views, *run.first)) {
    report.refusal = "it reads a set whose repair is unfinished; repair that with its dependents";
    return std::nullopt;
  }

  model::TaskSpec spec = *run.first->spec;
  spec.set = row->spec->set;  // A segment may have been retried outside the run's first set.
  if (spec.set && spec.set->segment) spec.set = run.first->spec->set;
  forget_borrowed_randomness(spec);
  make_repair_of(*row, spec);
  if (spec.has_checkpoints()) {  // If the repair fails, a retry of the row can use its state.
    model::Repetition repetition = *spec.repetition;
    repetition.first_attempt = first_attempt_of(*row);
    spec.repetition = std::move(repetition);
  }
  if (takes_new_files) {
    VCP_TRY(borrow_again(views, spec));
    if (!spec.borrowed) return std::nullopt;  // Its sources are being deleted.
  }
  return PlannedRepair{.old = row, .spec = std::move(spec)};
}

}  // namespace

Result<std::optional<PlannedRepair>> plan_repair(const Views& views, DoubtSearch& doubts,
                                                 TaskPtr row, const RepairRound& round,
                                                 RepairedStage& report) {
  RepairCounts& counts = report.counts;
  if (!row->spec->set || row->spec->is_set_a_run()) {
    VCP_TRY_ASSIGN(row, current_result(views, std::move(row)));
    report.current = stage_of(*row).id;
  }
  if (row->next || !is_final(row->status)) return std::nullopt;
  if (is_repair_in(*row, round) && replaces_result(*row)) {
    VCP_TRY_ASSIGN(const bool has_changed, has_changed_in(views, row, round));
    ++(has_changed ? counts.changed : counts.unchanged);
    // This step may have looked at the row's readers before the repair ended.
    if (has_ended_since(*row, round.step_began, round.clock)) ++counts.running;
  }
  VCP_TRY_ASSIGN(const DoubtOrigins origins, doubts.of_inputs(*row));
  if (origins.empty() && !views.offenders.is_suspect(*row)) return std::nullopt;
  ++counts.left;

  VCP_TRY_ASSIGN(const TaskPtr repair, find_repair(views, row->id));
  // The index of a set shows a repair only once that is durable.
  if (is_repair_in_force(repair)) {
    ++counts.running;
    report.awaited = {repair->id.bytes};
    return std::nullopt;
  }
  if (repair && is_repair_in(*repair, round)) {
    ++counts.failed;
    report.refusal = "the repair " + repair->id.to_string() +
                     " did not succeed: " + repair->detail + "; a further repair tries again";
    return std::nullopt;
  }
  return plan_if_ready(views, doubts, row, round, report);
}

Result<bool> needs_restart(const Views& views, const model::Set& set) {
  if (set.failed > 0 || set.results_changed == 0) return false;
  if (!set.given_up.empty()) return names_failed_task(set.given_up);
  VCP_TRY_ASSIGN(const auto mark, views.store.get(store::Table::meta, restart_key(set.id)));
  return mark.has_value();
}

void RepairCounts::add(const RepairCounts& more) {
  changed += more.changed;
  unchanged += more.unchanged;
  failed += more.failed;
  left += more.left;
  running += more.running;
}

}  // namespace vcp::server
