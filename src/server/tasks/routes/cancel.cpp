// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <ranges>

#include "filter.hpp"
#include "rest/authorization.hpp"
#include "rest/bulk_deletion.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;

namespace {

constexpr std::size_t kCancelledPerCycle = 1'000;

/// A run in segments gets a new task whenever one ends, so the search is repeated. The limit keeps
/// a client that goes on submitting from prolonging the request.
constexpr std::size_t kMaxCancelSearches = 4;

constexpr Parameter kCancelledIds{
    kTaskIds.name, TaskIdList{},
    "Up to 200 task ids, separated by commas. It excludes all other parameters."};
constexpr Parameter kCancelAll{kDeleteAll.name, kDeleteAll.type,
                               "Must be true to cancel without `ids` or a filter."};
constexpr Parameter kCancelOwner{
    kDeletionOwner.name, kDeletionOwner.type,
    "For administrators: the owner whose tasks to cancel. By default, the caller's owner."};
constexpr Parameter kCancelEndedBefore{
    kEndedBefore.name, kEndedBefore.type,
    "As for deleting. No unfinished task matches it, so nothing is cancelled."};

Async<Handled> cancel_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  const server::CancelTask command{task->id};
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator.send(command));
  VCP_CO_TRY_ASSIGN(auto shown, co_await render_with_output(api, cancelled));
  co_return json_response(std::move(shown));
}

struct CancelledTasks {
  std::span<const TaskId> ids = {};
  std::optional<std::uint64_t> count = {};
};

template <class Visitor>
void describe(Visitor& visit, const CancelledTasks& r) {
  visit(r.ids, {.name = "cancelled",
                .help = "Those of `ids` that were cancelled. It is empty with filters."});
  visit(r.count ? &*r.count : nullptr, {.name = "count",
                                        .help = "How many tasks were cancelled. Only with filters.",
                                        .empty = Empty::left_out});
}

// --- By ids

Async<Handled> cancel_by_ids(State& api, Request& request, const Query& query) {
  VCP_CO_TRY_ASSIGN(const auto ids, query.require(kCancelledIds));
  server::CancelTasks command;
  for (const TaskId& id : ids) {
    const model::TaskPtr task = api.views.tasks.find_in_memory(id);
    if (task && can_see(request.principal, task->spec->owner)) command.ids.push_back(id);
  }
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator.send(std::move(command)));
  co_return json_response(protocol::to_json(CancelledTasks{cancelled}, Empty::written));
}

// --- By filters

/// Tasks are cancelled in descending order of this key, so that none starts because another is
/// cancelled. Those that may wait for predecessors go first, and running ones last. A task can only
/// wait for what is older than its set, or for an older task of that set.
struct CancellingOrder {
  explicit CancellingOrder(const model::Task& task)
      : is_pending(task.status == model::TaskStatus::pending),
        has_predecessors(!task.spec->after->work.empty()),
        set_or_task{task.spec->set ? task.spec->set->set.bytes : task.id.bytes},
        id(task.id) {}

  bool is_pending;
  bool has_predecessors;
  model::WorkId set_or_task;
  TaskId id;

  friend auto operator<=>(const CancellingOrder&, const CancellingOrder&) = default;
};

/// Returns the unfinished tasks that match, in the order in which to cancel them.
Result<std::vector<TaskId>> find_to_cancel(const server::TaskStore& tasks,
                                           const server::TaskFilter& filter) {
  std::vector<CancellingOrder> found;
  std::optional<TaskId> before;
  do {
    VCP_TRY_ASSIGN(const auto page, tasks.list(filter, before, kCancelledPerCycle));
    for (const model::TaskPtr& task : page.tasks) found.emplace_back(*task);
    before = page.next;
  } while (before);
  std::ranges::sort(found, std::ranges::greater());
  const auto ids = found | std::views::transform(&CancellingOrder::id);
  return std::vector(ids.begin(), ids.end());
}

Async<Result<std::uint64_t>> cancel_matching(State& api, const http::Principal& who,
                                             const server::TaskFilter& filter) {
  std::uint64_t count = 0;
  for (std::size_t search = 0; search < kMaxCancelSearches; ++search) {
    VCP_CO_TRY_ASSIGN(const auto ids, co_await api.pools.quick.run(
                                          [&] { return find_to_cancel(api.views.tasks, filter); }));
    if (ids.empty()) break;
    for (std::size_t first = 0; first < ids.size(); first += kCancelledPerCycle) {
      const auto step =
          std::span(ids).subspan(first, std::min(kCancelledPerCycle, ids.size() - first));
      server::CancelTasks command{{step.begin(), step.end()}, filter};
      VCP_CO_TRY_ASSIGN(const auto cancelled,
                        co_await api.coordinator.send(std::move(command), token_of(who)));
      count += cancelled.size();
    }
  }
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return count;
}

Async<Handled> cancel_tasks(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const bool all, query.get(kCancelAll));
  VCP_CO_TRY_ASSIGN(const auto ended_before, query.get(kCancelEndedBefore));
  const bool has_filter = ended_before || has_bulk_filter(query);
  if (query.find(kCancelledIds.name)) {
    if (query.find(kCancelAll.name) || has_filter || query.find(kCancelOwner.name)) {
      co_return fail_field("?ids", "cannot be combined with filters");
    }
    co_return co_await cancel_by_ids(api, request, query);
  }
  if (!all && !has_filter) {
    co_return fail_field("?ids", "is missing; put task ids, a filter or all=true in the query");
  }
  VCP_CO_TRY(check_no_body(request));
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  VCP_CO_TRY_ASSIGN(filter.owner, owner_to_free(request.principal, query));
  filter.keep_only_unfinished();
  CancelledTasks outcome{.count = 0};
  if (!ended_before) {
    VCP_CO_TRY_ASSIGN(outcome.count, co_await cancel_matching(api, request.principal, filter));
  }
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

}  // namespace

void add_cancel_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/cancel",
                 .roles = kSubmitters,
                 .summary = "Cancel a task; 409 if it has already ended",
                 .detail = "A node that is running it is notified at its next heartbeat.",
                 .parameters = {kTaskId},
                 .body = Body::ignored(),
                 .success = {.schema = "TaskInfo"},
                 .errors = {409},
                 .handler = cancel_task});
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/tasks/cancel",
       .roles = kSubmitters,
       .summary = "Cancel many tasks at once",
       .detail = "Tasks in `ids` that have ended or do not exist are left out of the response. "
                 "Without `ids`, it cancels one owner's unfinished tasks that match all filters, "
                 "and returns their `count`. It works in steps, and cancels each task before those "
                 "that it waits for, so that it does not start. Successors that do not match "
                 "follow their `after_failure`. If the request is cut off, repeat it.",
       .parameters = {kCancelledIds, kCancelAll, kTaskStatus, kTaskType, kTaskModule, kTaskName,
                      kTaskTag, kCreatedAfter, kCreatedBefore, kCancelEndedBefore, kCancelOwner,
                      kTaskNode, kNameContains, kUpdatedAfter, kUpdatedBefore},
       .body = Body::ignored(),
       .success = {.schema = "CancelledTasks"},
       .handler = cancel_tasks});

  endpoints.define("CancelledTasks", response_schema("", CancelledTasks{}));
}

}  // namespace vcp::rest
