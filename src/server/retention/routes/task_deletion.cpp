// SPDX-License-Identifier: Apache-2.0

#include "rest/authorization.hpp"
#include "rest/bulk_deletion.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/filter.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using server::DeletedTasks;
using server::EndedTask;

namespace {

struct TasksOutcome {
  DeletedTasks ended;
  std::uint64_t unfinished = 0;
};

template <class Visitor>
void describe(Visitor& visit, const TasksOutcome& r) {
  visit(r.ended.deleted, {.name = "deleted"});
  visit(r.unfinished, {.name = "unfinished", .help = "Kept because they have not ended."});
  visit(r.ended.in_sets,
        {.name = "in_sets", .help = "Kept because they can only be deleted with their sets."});
  visit(r.ended.needed,
        {.name = "needed", .help = "Kept because unfinished tasks are waiting for their files."});
}

Async<Result<DeletedTasks>> delete_in_one_cycle(State& api, const http::Principal& who,
                                                std::vector<EndedTask> tasks) {
  // The command looks up the tasks' index entries in the store, so those must be written first.
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  server::DeleteTasks command{std::move(tasks)};
  co_return co_await api.coordinator.send(std::move(command), token_of(who));
}

/// The next batch of tasks, small enough to delete in one commit cycle.
struct DeletionBatch {
  std::vector<EndedTask> tasks;
  std::uint64_t unfinished = 0;
  std::optional<TaskId> next;  ///< continue before this task
};

/// Finds the next batch of tasks to delete. Blocks on disk I/O.
Result<DeletionBatch> find_batch(const server::TaskStore& tasks, const server::TaskFilter& filter,
                                 const DeletionScope& scope, const std::optional<TaskId>& before) {
  VCP_TRY_ASSIGN(const auto page, tasks.list(filter, before, kDeletionPage));
  DeletionBatch batch{.tasks = {}, .next = page.next};
  std::size_t weight = 0;
  for (const model::TaskPtr& task : page.tasks) {
    if (!scope.admits(is_final(task->status), task->updated_at)) continue;
    if (!is_final(task->status)) {
      ++batch.unfinished;
      continue;
    }
    weight += batch.tasks.emplace_back(*task).weight();
    if (weight < server::kMaxDeletedPerCycle) continue;
    batch.next = task->id;
    break;
  }
  return batch;
}

Async<Result<TasksOutcome>> delete_matching(State& api, const http::Principal& who,
                                            server::TaskFilter filter, DeletionScope scope) {
  filter.owner = scope.owner;
  TasksOutcome outcome;
  std::optional<TaskId> before;
  do {
    VCP_CO_TRY_ASSIGN(auto batch, co_await api.pools.quick.run([&] {
      return find_batch(api.views.tasks, filter, scope, before);
    }));
    VCP_CO_TRY_ASSIGN(const auto counts,
                      co_await delete_in_one_cycle(api, who, std::move(batch.tasks)));
    outcome.unfinished += batch.unfinished;
    outcome.ended.deleted += counts.deleted;
    outcome.ended.in_sets += counts.in_sets;
    outcome.ended.needed += counts.needed;
    before = batch.next;
  } while (before);
  co_return outcome;
}

Async<Handled> delete_task(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto found, find_task(api, request));
  const model::Task& task = *found;
  if (!is_final(task.status)) {
    co_return fail(Code::conflict, "the task has not ended; cancel it or wait for it first");
  }
  std::vector<EndedTask> tasks;
  tasks.emplace_back(task);
  VCP_CO_TRY_ASSIGN(const auto counts,
                    co_await delete_in_one_cycle(api, request.principal, std::move(tasks)));
  if (counts.in_sets > 0) {
    co_return fail(Code::conflict, "the task can only be deleted with its set: `vcp sets rm " +
                                       task.spec->set->set.to_string() + "`");
  }
  if (counts.needed > 0) {
    co_return fail(Code::conflict, "unfinished tasks need the files of this task");
  }
  if (counts.deleted == 0) co_return not_found("task");
  co_return no_content();
}

Async<Handled> delete_tasks(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(auto scope, deletion_scope(request, query, has_bulk_filter(query)));
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  VCP_CO_TRY_ASSIGN(
      const auto outcome,
      co_await delete_matching(api, request.principal, std::move(filter), std::move(scope)));
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

}  // namespace

void add_task_deletion_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add(
      {.method = Method::del,
       .path = "/api/v1/tasks/{id}",
       .roles = kSubmitters,
       .summary = "Delete an ended task with its inputs, results and receipt",
       .detail = "409 if it has not ended, belongs to a set, or has files that an unfinished task "
                 "is waiting for. Its input blobs remain until they are deleted too.",
       .parameters = {kTaskId},
       .success = {.status = 204},
       .errors = {409},
       .handler = delete_task});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/tasks/delete",
       .roles = kSubmitters,
       .summary = "Delete many ended tasks",
       .detail = "Deletes one owner's tasks that match all filters; without a filter it needs "
                 "`all=true`. Tasks that cannot be deleted are kept and counted.",
       .parameters = {kDeleteAll, kTaskStatus, kTaskType, kTaskModule, kTaskName, kTaskTag,
                      kCreatedAfter, kCreatedBefore, kEndedBefore, kDeletionOwner, kTaskNode,
                      kNameContains, kUpdatedAfter, kUpdatedBefore},
       .body = Body::ignored(),
       .success = {.schema = "DeletedTasks"},
       .handler = delete_tasks});

  endpoints.define("DeletedTasks", response_schema("Numbers of tasks.", TasksOutcome{}));
}

}  // namespace vcp::rest
