// SPDX-License-Identifier: Apache-2.0
#include "plan.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "attempts.hpp"
#include "doubts.hpp"
#include "start.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/replication.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::server {

namespace {

Result<> check_can_be_retried(const model::Task& task) {
  if (!is_final(task.status)) return fail(Code::conflict, "the task has not ended");
  if (task.spec->training) {
    return fail(Code::conflict, "a training task can only be retried by its job");
  }
  if (!task.next) return {};
  return fail(Code::conflict,
              "the run has continued, so this segment cannot be repeated; if a later one "
              "failed, retry the run's set");
}

/// Removes deleted tasks and sets from `after`. Those whose files are still needed are kept, so
/// that the submission is rejected.
void drop_deleted_predecessors(const Views& views, model::TaskSpec& spec) {
  if (spec.after.is_default()) return;
  std::unordered_set<model::WorkId> lenders;
  if (spec.borrowed) {
    for (const model::BorrowedFiles& files : *spec.borrowed) lenders.insert(files.from);
  }
  model::After after = *spec.after;
  std::erase_if(after.work, [&](const model::WorkId& id) {
    if (lenders.contains(id) || views.sets.find({id.bytes})) return false;
    const auto task = views.tasks.find({id.bytes});
    return task && !*task;
  });
  if (after.work.empty()) after = {};
  spec.after = std::move(after);
}

/// Makes sure that the retry of a suspect task really runs, and says that it may be checked.
void distrust_earlier_answers(model::TaskSpec& spec) {
  spec.seed = spec.randomness();  // `reuse` implies a seed, which the retry must keep.
  spec.reuse = false;
  if (spec.set) return;  // Clients compare a row's receipt with the mode that they submitted.
  model::Verification& asked = spec.verification;
  if (asked.mode == model::VerificationMode::none ||
      (asked.mode == model::VerificationMode::recheck && asked.probability == 0)) {
    asked.mode = model::VerificationMode::recheck;
    asked.probability = model::kLeastRecheckProbability;
  }
}

/// Makes a retry collect its files anew, if a source has been retried or repaired since.
Result<> renew_outdated_files(const Views& views, const model::Task& ended, model::TaskSpec& spec) {
  // A task that was cancelled for lack of a file still has its request.
  if (spec.borrowed && spec.after->on_failure == model::AfterFailure::run) {
    return follow_retries(views, spec);
  }
  if (spec.lineage->borrowed.empty() || spec.lineage->previous) return {};
  VCP_TRY_ASSIGN(const SourceState sources, DoubtSearch(views).of_sources(ended));
  bool is_outdated = sources.has_changed;
  if (!is_outdated && spec.lineage->has_incomplete_source()) {
    VCP_TRY_ASSIGN(is_outdated, may_have_retried_source(views, spec));
  }
  return is_outdated ? borrow_again(views, spec) : Result<>();
}

Result<> change_limits(const RetryOptions& options, model::TaskSpec& spec) {
  if (options.limits.files_bytes && (*options.limits.files_bytes > 0) != spec.keeps_files()) {
    return fail_field("/limits/files_bytes",
                      "a retry cannot add or remove /out; submit a new task");
  }
  const model::Limits before = spec.limits;
  const auto replace = [](auto& value, const auto& given) { value = given.value_or(value); };
  replace(spec.limits.gas, options.limits.gas);
  replace(spec.limits.memory_mb, options.limits.memory_mb);
  replace(spec.limits.output_bytes, options.limits.output_bytes);
  replace(spec.limits.files_bytes, options.limits.files_bytes);
  replace(spec.limits.scratch_bytes, options.limits.scratch_bytes);
  replace(spec.limits.dev_null, options.limits.dev_null);
  if (spec.lineage->previous && spec.limits != before) {
    return fail_field("/limits",
                      "after the first segment, only the time limit can change, because the "
                      "receipts of a run must have equal limits; submit the run anew");
  }
  replace(spec.requirements.max_execution_time_sec, options.requirements.max_execution_time_sec);
  if (options.checkpoint_gas) spec.checkpoint_gas = options.checkpoint_gas;
  if (!spec.checkpoints && (options.checkpoints || options.checkpoint_gas)) {
    spec.checkpoints = true;
    const bool is_unlimited = !options.limits.gas && spec.limits.gas == model::kNoGasLimit;
    if (is_unlimited) spec.limits.gas = model::kMaxCheckpointedGas;
  }
  return {};
}

}  // namespace

Result<model::TaskSpec> plan_retry(const Views& views, const model::Task& ended,
                                   const RetryOptions& options, RetryScope scope) {
  VCP_TRY(check_can_be_retried(ended));
  model::TaskSpec spec = *ended.spec;
  if (!scope.in_set) spec.set.reset();
  model::Repetition repetition{.checks_probation = views.offenders.is_suspect(ended)};
  if (repetition.checks_probation) distrust_earlier_answers(spec);
  if (spec.has_checkpoints() && is_unsuccessful(ended)) {
    repetition.first_attempt = first_attempt_of(ended);
  }
  spec.repetition = std::move(repetition);
  forget_borrowed_randomness(spec);

  // Otherwise, deleting the predecessor that failed would let the task run without it.
  if (!scheduler::was_stopped_by_predecessor(ended)) drop_deleted_predecessors(views, spec);
  VCP_TRY(renew_outdated_files(views, ended, spec));
  if (scope.follows_retries) {
    VCP_TRY(follow_retries(views, spec));
  } else if (scope.in_set) {
    VCP_TRY(follow_siblings(views, spec));
  }
  VCP_TRY(change_limits(options, spec));
  return spec;
}

Result<bool> awaits_retry(const Views& views, const model::Task& row) {
  if (!is_unsuccessful(row)) return false;
  VCP_TRY_ASSIGN(const model::TaskPtr repair, find_repair(views, row.id));
  return !is_repair_in_force(repair);
}

std::string_view main_cause(const model::Task& task) {
  const RunStatus reason = task.reason.value_or(RunStatus::cancelled);
  const bool is_unspecific = reason == RunStatus::exit_code || reason == RunStatus::trap;
  for (const FailureCause cause : failure_causes(reason, task.detail)) {
    const bool is_limit =
        cause == FailureCause::memory_limit || cause == FailureCause::scratch_limit;
    if ((is_limit && is_unspecific) || cause == FailureCause::storage_quota ||
        cause == FailureCause::predecessor_incomplete) {
      return to_string(cause);
    }
  }
  return to_string(reason);
}

bool RetryOptions::selects(const model::Task& row) const {
  if (indexes && !std::ranges::binary_search(*indexes, row.spec->set->index)) return false;
  if (!causes) return true;
  const auto is_chosen = [this](auto cause) {
    return std::ranges::count(*causes, to_string(cause)) > 0;
  };
  return row.reason && (is_chosen(*row.reason) ||
                        std::ranges::any_of(failure_causes(*row.reason, row.detail), is_chosen));
}

}  // namespace vcp::server
