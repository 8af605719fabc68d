// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/repair.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "vcp/base/big_endian.hpp"

namespace vcp::model {
namespace {

bool is_accepted_answer(const NodeResult& answer) {
  return answer.judgement == Judgement::accepted;
}

/// Returns the id from which a task without a seed took its random numbers.
TaskId source_of_randomness(const Task& task) {
  if (task.reused) return task.reused->task;
  if (task.stretches && task.stretches->first_task) return *task.stretches->first_task;
  return task.spec->repetition->random_from.value_or(task.id);
}

}  // namespace

void make_repair_of(const Task& old, TaskSpec& spec) {
  Repair repair{.of = old.id, .had_failed = old.status == TaskStatus::failed};
  for (const NodeResult& answer : old.node_results) {
    // No node may confirm an answer that the coordinator has found wrong.
    if (is_accepted_answer(answer) && !answer.only_confirms &&
        !old.was_found(CheckOutcome::wrong)) {
      repair.answers.push_back(digest_of(answer));
    }
  }
  spec.seed = old.reused ? old.reused->seed : spec.randomness();
  spec.reuse = false;
  Repetition repetition{.checks_probation = true, .repair = std::move(repair)};
  if (!spec.seed) repetition.random_from = source_of_randomness(old);
  spec.repetition = std::move(repetition);
  // The task has its files already, so nothing that has become of its predecessors matters.
  After after = *spec.after;
  after.work.clear();
  spec.after = std::move(after);
  if (spec.is_set_a_run()) spec.set.reset();
}

AnswerDigest digest_of(const NodeResult& answer) {
  const TaskResult& result = *answer.result;
  std::string bytes(result.output_sha256.view());
  append_u64(bytes, answer.lease.rank);
  append_u64(bytes, std::to_underlying(answer.outcome));
  append_u64(bytes, static_cast<std::uint32_t>(result.exit_code));
  if (result.written) bytes += result.written->sha256.view();
  return {.sha256 = sha256(bytes), .gas_used = result.gas_used};
}

bool differs_from(const Task& task, const Repair& old) {
  return std::ranges::any_of(task.node_results, [&old](const NodeResult& answer) {
    return is_accepted_answer(answer) &&
           std::ranges::count(old.answers, digest_of(answer).sha256, &AnswerDigest::sha256) == 0;
  });
}

bool replaces_result(const Task& repair) {
  const Repair* const old = repair.spec->repair();
  if (old == nullptr) return false;
  const auto is_failure_of_program = [](const NodeResult& answer) {
    return is_accepted_answer(answer) && answer.outcome != RunStatus::ok;
  };
  const bool has_result = repair.status == TaskStatus::completed
                              ? !repair.wants_next()
                              : repair.status == TaskStatus::failed &&
                                    std::ranges::any_of(repair.node_results, is_failure_of_program);
  return has_result && (is_wholly_rechecked(repair) || repair.evidence() != nullptr ||
                        !differs_from(repair, *old));
}

bool changes_result(const Task& repair) {
  return replaces_result(repair) && differs_from(repair, *repair.spec->repair());
}

bool is_wholly_rechecked(const Task& task) {
  return task.stretches ? task.stretches->verified.checks.is_all_rerun()
                        : task.checks.is_confirmed_by_rerun();
}

}  // namespace vcp::model
