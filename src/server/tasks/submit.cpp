// SPDX-License-Identifier: Apache-2.0
#include "submit.hpp"

#include <unordered_set>
#include <utility>

#include "state/tasks/reuse.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::TaskPtr;

namespace {

/// Checks the predecessors that have left the scheduler. Each must exist, and must have completed
/// if its failure would cancel the new task.
Result<> check_ended(const TaskStore& tasks, const scheduler::Scheduler& scheduler,
                     const model::TaskSpec& spec) {
  const model::After& after = *spec.after;
  std::unordered_set<TaskId> checked;  // Reading a record again can cost megabytes.
  for (std::size_t i = 0; i < after.work.size(); ++i) {
    const TaskId id{after.work[i].bytes};
    if (scheduler.find_set({id.bytes}) || scheduler.find_task(id) || !checked.insert(id).second)
      continue;
    VCP_TRY_ASSIGN(const TaskPtr task, tasks.find(id));
    const std::string pointer = "/after/" + std::to_string(i);
    if (!task || task->spec->owner != spec.owner || !tasks.is_kept(id).value_or(false)) {
      return fail_field(pointer, "there is no such task or set");
    }
    if (after.on_failure == model::AfterFailure::cancel &&
        task->status != model::TaskStatus::completed) {
      return fail_field(pointer, "task " + id.to_string() +
                                     " has ended without completing; retry it with its dependents, "
                                     "or wait for its retry instead");
    }
  }
  return {};
}

/// An equal task, and pins that keep its content in case the task is being deleted.
struct ReusableResult {
  EqualTask equal;
  std::vector<Contents::Pin> pins = {};
};

Result<std::optional<ReusableResult>> find_reusable(Transaction& transaction,
                                                    const model::TaskSpec& spec) {
  VCP_TRY_ASSIGN(auto equal, find_equal(transaction.views.store, transaction.views.tasks,
                                        transaction.scheduler, spec));
  if (!equal) return std::nullopt;
  ReusableResult known{.equal = std::move(*equal)};
  for (const model::Payload* payload : payloads_of(*known.equal.task)) {
    auto pin = transaction.services.contents.pin(*payload->content);
    if (!pin) return std::nullopt;
    known.pins.push_back(std::move(*pin));
  }
  return std::optional(std::move(known));
}

void refer_to_results(Transaction& transaction, const model::Task& task) {
  for (const model::Payload* payload : payloads_of(task)) {
    transaction.refer(task.spec->owner, *payload->content, payload->size);
  }
}

Result<TaskPtr> submit_or_reuse(Transaction& transaction, model::TaskSpec&& spec,
                                std::optional<model::TaskStatus> again) {
  if (!spec.reuse || !spec.after.is_default())
    return transaction.scheduler.submit(transaction.now, std::move(spec), again);
  VCP_TRY_ASSIGN(const auto known, find_reusable(transaction, spec));
  if (!known) return transaction.scheduler.submit(transaction.now, std::move(spec), again);
  const auto& [equal, reused] = known->equal;
  auto task =
      transaction.scheduler.submit_reused(transaction.now, std::move(spec), *equal, reused, again);
  if (task) refer_to_results(transaction, **task);
  return task;
}

}  // namespace

Result<TaskPtr> submit_task(Transaction& transaction, model::TaskSpec&& spec,
                            std::optional<model::TaskStatus> again) {
  VCP_TRY(check_ended(transaction.views.tasks, transaction.scheduler, spec));
  auto task = submit_or_reuse(transaction, std::move(spec), again);
  VCP_TRY(task);
  transaction.record_new(**task);
  return task;
}

void complete_by_reuse(Transaction& transaction, const model::Task& task) {
  const auto known = find_reusable(transaction, *task.spec);
  if (!known || !*known) return;  // the task runs normally
  const auto& [equal, reused] = (*known)->equal;
  if (const TaskPtr ended =
          transaction.scheduler.complete_reused(transaction.now, task.id, *equal, reused))
    refer_to_results(transaction, *ended);
}

}  // namespace vcp::server
