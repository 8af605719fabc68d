// SPDX-License-Identifier: Apache-2.0
// The routes that let owners free space. Each responds once all of its steps are durable.
#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "rest/handlers.hpp"
#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "rest/responses.hpp"
#include "retention/commands.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using server::BlobDeletion;
using server::DeletedTasks;
using server::EndedTask;
using server::SetDeletion;

namespace {

constexpr std::size_t kDeletionPage = 1'000;

// --- Responses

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

struct SetsOutcome {
  std::uint64_t deleted = 0;
  std::uint64_t unfinished = 0;
  std::uint64_t needed = 0;
};

template <class Visitor>
void describe(Visitor& visit, const SetsOutcome& r) {
  visit(r.deleted, {.name = "deleted"});
  visit(r.unfinished, {.name = "unfinished", .help = "Kept because they have not ended."});
  visit(r.needed, {.name = "needed",
                   .help = "Kept because unfinished tasks are waiting for their files, or because "
                           "another request is changing them."});
}

struct BlobsOutcome {
  std::uint64_t deleted = 0;
  std::uint64_t bytes = 0;
};

template <class Visitor>
void describe(Visitor& visit, const BlobsOutcome& r) {
  visit(r.deleted, {.name = "deleted"});
  visit(r.bytes, {.name = "bytes", .help = "Their total size."});
}

// --- Requests

/// Parses the query. Rejects filters in the body, since ignoring them would delete too much.
Result<Query> deletion_query(const http::Request& request,
                             std::initializer_list<std::string_view> known,
                             std::string_view repeatable = {}) {
  if (!request.body.empty() && request.body != "{}") {
    return fail(Code::invalid, "this route takes its filters in the query, and has no body");
  }
  return Query::parse(request, known, repeatable);
}

/// Returns the owner that a bulk deletion applies to. Administrators see all owners, but must name
/// another owner explicitly to delete its resources in bulk.
Result<std::string> owner_to_free(const http::Principal& who, const Query& query) {
  const std::string_view owner = query.find("owner").value_or(who.owner);
  if (owner.empty()) return fail_field("?owner", "must not be empty");
  if (!can_see(who, owner)) {
    return fail(Code::forbidden, "only administrators can delete for another owner");
  }
  return std::string(owner);
}

/// The criteria that bulk deletions of tasks and of sets have in common.
struct DeletionScope {
  std::string owner;
  std::optional<Time> ended_before;

  /// Returns whether a task or set passes the `ended_before` filter, if there is one.
  [[nodiscard]] bool admits(bool has_ended, Time updated_at) const {
    return !ended_before || (has_ended && updated_at < *ended_before);
  }
};

Result<DeletionScope> deletion_scope(const http::Principal& who, const Query& query,
                                     std::initializer_list<std::string_view> filters) {
  VCP_TRY_ASSIGN(auto owner, owner_to_free(who, query));
  VCP_TRY_ASSIGN(const auto ended_before, query.time("ended_before"));
  VCP_TRY_ASSIGN(const auto all, query.flag("all"));
  const auto is_given = [&query](std::string_view name) { return query.find(name).has_value(); };
  if (!all && !ended_before && std::ranges::none_of(filters, is_given)) {
    return fail_field("?all", "must be true to delete without a filter");
  }
  return DeletionScope{.owner = std::move(owner), .ended_before = ended_before};
}

Result<BlobDeletion::Filter> blob_filter_of(const http::Request& request) {
  VCP_TRY_ASSIGN(const auto query,
                 deletion_query(request, {"which", "used_before", "dry_run", "owner"}));
  const std::string_view which = query.find("which").value_or("");
  if (which != "orphaned" && which != "unused") {
    return fail_field("?which", "must be orphaned or unused");
  }
  VCP_TRY_ASSIGN(auto owner, owner_to_free(request.principal, query));
  VCP_TRY_ASSIGN(const auto used_before, query.time("used_before"));
  VCP_TRY_ASSIGN(const auto dry_run, query.flag("dry_run"));
  return BlobDeletion::Filter{.owner = std::move(owner),
                              .used_before = used_before.value_or(Time::max()),
                              .only_orphaned = which == "orphaned",
                              .dry_run = dry_run};
}

// --- Steps

/// Runs a deletion to its end, one step per commit cycle.
template <class Deletion>
Async<Result<Deletion>> run_steps(State& api, const http::Principal& who, Deletion deletion) {
  while (!deletion.done()) {
    server::AdvanceDeletion<Deletion> command{std::move(deletion)};
    VCP_CO_TRY_ASSIGN(deletion, co_await api.coordinator().send(std::move(command), token_of(who)));
  }
  co_return deletion;
}

Async<Result<DeletedTasks>> delete_in_one_cycle(State& api, const http::Principal& who,
                                                std::vector<EndedTask> tasks) {
  // The command looks up the tasks' index entries in the store, so those must be written first.
  VCP_CO_TRY(co_await api.coordinator().durable_now());
  server::DeleteTasks command{std::move(tasks)};
  co_return co_await api.coordinator().send(std::move(command), token_of(who));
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
    std::move_only_function<Result<DeletionBatch>()> find = [&api, filter, scope, before] {
      return find_batch(api.views().tasks, filter, scope, before);
    };
    VCP_CO_TRY_ASSIGN(auto batch, co_await api.coordinator().pools().quick.run(std::move(find)));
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

Async<Result<>> delete_whole_set(State& api, const http::Principal& who, model::SetPtr set) {
  VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, set->id));
  VCP_CO_TRY(co_await api.coordinator().durable(set->commit));
  SetDeletion deletion(std::move(set));
  VCP_CO_TRY(co_await run_steps(api, who, std::move(deletion)));
  co_return Result<>();
}

/// Deletes the set if possible, and updates the counts in `outcome`.
Async<Result<>> try_to_delete(State& api, const http::Principal& who, model::SetPtr set,
                              SetsOutcome& outcome) {
  if (!set->has_ended()) {
    ++outcome.unfinished;
    co_return Result<>();
  }
  const Result<> deleted = co_await delete_whole_set(api, who, std::move(set));
  if (deleted) {
    ++outcome.deleted;
  } else if (deleted.error().code == Code::conflict) {
    ++outcome.needed;
  } else if (deleted.error().code != Code::not_found) {
    co_return deleted;
  }
  co_return Result<>();
}

}  // namespace

std::vector<Schema> deletion_schemas() {
  return {{"DeletedTasks", response_schema("Numbers of tasks.", TasksOutcome{})},
          {"DeletedSets", response_schema("Numbers of sets.", SetsOutcome{})},
          {"DeletedBlobs", response_schema("", BlobsOutcome{})}};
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

Async<Handled> delete_tasks(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query,
                    deletion_query(request,
                                   {"all", "status", "task_type", "module_id", "name", "tag",
                                    "created_after", "created_before", "ended_before", "owner"},
                                   "tag"));
  VCP_CO_TRY_ASSIGN(auto scope, deletion_scope(request.principal, query,
                                               {"status", "task_type", "module_id", "name", "tag",
                                                "created_after", "created_before"}));
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  VCP_CO_TRY_ASSIGN(
      const auto outcome,
      co_await delete_matching(api, request.principal, std::move(filter), std::move(scope)));
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

Async<Handled> delete_set(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(auto set, find_set(api, request));
  VCP_CO_TRY(co_await delete_whole_set(api, request.principal, std::move(set)));
  co_return no_content();
}

Async<Handled> delete_sets(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query,
                    deletion_query(request, {"all", "name", "ended_before", "owner"}));
  VCP_CO_TRY_ASSIGN(const auto scope, deletion_scope(request.principal, query, {"name"}));
  const auto name = query.find("name");
  if (name && name->empty()) co_return fail_field("?name", "must not be empty");

  SetsOutcome outcome;
  auto page = api.views().sets.list(scope.owner, std::nullopt, kDeletionPage);
  for (; !page.empty(); page = api.views().sets.list(scope.owner, page.back()->id, kDeletionPage)) {
    for (const model::SetPtr& set : page) {
      if (name && set->spec.name != *name) continue;
      if (!scope.admits(set->has_ended(), set->updated_at)) continue;
      VCP_CO_TRY(co_await try_to_delete(api, request.principal, set, outcome));
    }
  }
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

Async<Handled> delete_blobs(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(auto filter, blob_filter_of(request));
  BlobDeletion deletion(std::move(filter));
  VCP_CO_TRY_ASSIGN(const auto done,
                    co_await run_steps(api, request.principal, std::move(deletion)));
  const BlobsOutcome outcome{.deleted = done.blobs(), .bytes = done.bytes()};
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

}  // namespace vcp::rest
