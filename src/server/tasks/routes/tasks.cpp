// SPDX-License-Identifier: Apache-2.0
// Reads and lists tasks.
#include "tasks.hpp"

#include <algorithm>
#include <chrono>
#include <span>

#include "content/routes/content.hpp"
#include "download.hpp"
#include "filter.hpp"
#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "search.hpp"
#include "tasks/short_ids.hpp"
#include "tasks/watches.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "waiting.hpp"

namespace vcp::rest {

using http::Request;
using model::Task;
using model::TaskPtr;
using model::TaskStatus;
using server::TaskFilter;
using server::TaskPage;

namespace {

constexpr Parameter kOnlySuspect{"suspect", param::Flag{},
                                 "Whether to list only the tasks whose results rest on the word of "
                                 "a node that was caught later."};
constexpr Parameter kPartialSearch{"partial", param::Flag{},
                                   "Whether to return an empty page with a cursor, instead of "
                                   "searching on, if none of the next 10,000 tasks matches."};

/// Spends a moment on summarising stored tasks, which shortens this search and all later ones.
/// Returns whether there is more to summarise.
Result<bool> summarise_stored_tasks(State& api) {
  const Clock& clock = api.clock;
  const Time until = clock.steady() + std::chrono::milliseconds(100);
  bool more = true;
  while (more && clock.steady() < until) {
    VCP_TRY_ASSIGN(more, api.views.tasks.summarise_zone());
  }
  return more;
}

/// Reads a page of tasks. Unless `partial` is set, searches on until it has a match.
Async<Result<TaskPage>> search_tasks(State& api, const TaskFilter& filter,
                                     std::optional<TaskId> before, std::size_t limit,
                                     bool partial) {
  VCP_CO_TRY_ASSIGN(TaskPage page, api.views.tasks.list(filter, before, limit));
  if (!page.tasks.empty() || partial) co_return page;
  const auto read_from = [&](TaskId from) -> Result<TaskPage> {
    if (filter.admits_ended()) {
      VCP_TRY_ASSIGN(const bool more, summarise_stored_tasks(api));
      if (more) return TaskPage{.tasks = {}, .next = from};
    }
    return api.views.tasks.list(filter, from, limit);
  };
  co_return co_await skip_empty_pages(api, std::move(page), read_from);
}

/// Searches until it has at least `limit` tasks with the reason, because those that are stuck tend
/// to lie scattered beneath many newer ones.
Async<Result<TaskPage>> search_waiting(BacklogState& api, const TaskFilter& filter,
                                       scheduler::WaitReason reason, std::optional<TaskId> before,
                                       std::size_t limit, bool partial) {
  constexpr std::size_t kPartialScans = 10;
  const Time deadline = api.clock.steady() + kMaxSearchTime;
  TaskPage page{.tasks = {}, .next = before};
  for (std::size_t scans = 0; !partial || scans < kPartialScans; ++scans) {
    VCP_CO_TRY_ASSIGN(const auto more, co_await scan_waiting(api, filter, reason, page.next));
    page.tasks.insert(page.tasks.end(), more.tasks.begin(), more.tasks.end());
    page.next = more.next;
    if (!page.next || page.tasks.size() >= limit) break;
    if (api.clock.steady() >= deadline || api.draining()) break;
  }
  co_return page;
}

Async<Handled> list(BacklogState& api, Request& request, const Query& query, TaskFilter filter) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  std::optional<TaskId> before;
  if (asked.cursor) {
    before.emplace();
    if (asked.cursor->size() != before->bytes.size()) co_return bad_cursor();
    std::ranges::copy(*asked.cursor, before->bytes.begin());
  }
  VCP_CO_TRY_ASSIGN(filter.owner, listed_owner(request.principal, query));
  VCP_CO_TRY_ASSIGN(const bool partial, query.get(kPartialSearch));
  VCP_CO_TRY_ASSIGN(const auto reason, query.get(kWaitingFor));

  auto search = reason ? search_waiting(api, filter, *reason, before, asked.limit, partial)
                       : search_tasks(api, filter, before, asked.limit, partial);
  VCP_CO_TRY_ASSIGN(const TaskPage page, co_await std::move(search));
  Pager pager(asked.limit);
  if (page.next) pager.continue_at(page.next->view());
  for (const TaskPtr& task : page.tasks) {
    if (pager.end_if_full()) break;
    pager.add(render_task(api.views, *task, nullptr), task->id.view(), task->commit);
  }
  VCP_CO_TRY(co_await api.coordinator.durable(pager.commit()));
  co_return pager.response(request);
}

/// Returns the cursor that follows the first `count` ids: their number, and a checksum of them. A
/// client that drops ids between pages would otherwise skip tasks without noticing.
std::string cursor_after_ids(std::span<const TaskId> ids, std::size_t count) {
  std::string passed;
  for (const TaskId& id : ids.first(count)) passed += id.view();
  return std::string(1, static_cast<char>(count)).append(sha256(passed).hex(), 0, 8);
}

/// Lists the tasks in `?ids=` in that order, with their outputs, and skips unknown ids.
Async<Handled> list_by_ids(State& api, Request& request) {
  const QueryRules only_these{.known = {kTaskIds.name, kCursor.name, kLimit.name}};
  const Query query(request, only_these);
  VCP_CO_TRY_ASSIGN(const auto ids, query.require(kTaskIds));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  std::size_t next = asked.cursor ? static_cast<unsigned char>(asked.cursor->front()) : 0;
  // A cursor from release 0.2.0 has no checksum.
  if (asked.cursor &&
      (next > ids.size() || !cursor_after_ids(ids, next).starts_with(*asked.cursor))) {
    co_return bad_cursor("is not a cursor from this list; send the same ids for every page");
  }

  Pager pager(query.find(kLimit.name) ? asked.limit : ids.size());
  for (; next < ids.size() && !pager.is_full(); ++next) {
    VCP_CO_TRY_ASSIGN(const auto task, api.views.tasks.find(ids[next]));
    if (!task || !can_see(request.principal, task->spec->owner)) continue;
    const auto shown = co_await render_with_output(api, task);
    if (!shown && shown.error().code == Code::not_found) continue;  // It was deleted meanwhile.
    VCP_CO_TRY(shown);
    pager.add(*shown, {}, task->commit);
  }
  if (next < ids.size()) pager.continue_at(cursor_after_ids(ids, next));
  VCP_CO_TRY(co_await api.coordinator.durable(pager.commit()));
  co_return pager.response(request);
}

Async<Handled> list_tasks(BacklogState& api, Request& request, Query query) {
  if (query.find(kTaskIds.name)) co_return co_await list_by_ids(api, request);
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  VCP_CO_TRY_ASSIGN(const bool only_suspect, query.get(kOnlySuspect));
  if (only_suspect) filter.suspect = &api.views.offenders;
  co_return co_await list(api, request, query, std::move(filter));
}

struct TaskCount {
  std::uint64_t unfinished = 0;
};

template <class Visitor>
void describe(Visitor& visit, const TaskCount& r) {
  visit(r.unfinished, {.name = "unfinished"});
}

/// Counts only unfinished tasks, because those are all in memory.
Async<Handled> count_tasks(BacklogState& api, Request& request, Query query) {
  constexpr std::size_t kCountedTogether = 10'000;
  VCP_CO_TRY_ASSIGN(auto filter, task_filter_of(query));
  VCP_CO_TRY_ASSIGN(filter.owner, listed_owner(request.principal, query));
  VCP_CO_TRY_ASSIGN(const auto reason, query.get(kWaitingFor));
  filter.keep_only_unfinished();
  TaskCount count;
  std::optional<TaskId> before;
  do {
    const auto read_page = [&] { return api.views.tasks.list(filter, before, kCountedTogether); };
    auto scan =
        reason ? scan_waiting(api, filter, *reason, before) : api.pools.quick.run(read_page);
    VCP_CO_TRY_ASSIGN(const TaskPage page, co_await std::move(scan));
    count.unfinished += page.tasks.size();
    before = page.next;
  } while (before);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  co_return json_response(protocol::to_json(count, Empty::written));
}

Async<Handled> list_dead_tasks(BacklogState& api, Request& request, Query query) {
  TaskFilter failed;
  failed.status = TaskStatus::failed;
  co_return co_await list(api, request, query, std::move(failed));
}

Async<Handled> get_task(WatchState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kTaskWait));
  auto task = find_task(api, request);
  VCP_CO_TRY(task);
  if (wait > Duration::zero() && !is_final((*task)->status)) {
    task = co_await wait_for_task(api, request, (*task)->id, wait);
    VCP_CO_TRY(task);
  }
  VCP_CO_TRY(co_await api.coordinator.durable((*task)->commit));
  VCP_CO_TRY_ASSIGN(auto shown, co_await render_with_output(api, *task));
  co_return json_response(std::move(shown));
}

Async<Handled> get_task_settings(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  co_return json_response(render_task_settings(*task->spec));
}

Async<Result<>> get_output(State& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, exchange.request()));
  VCP_CO_TRY_ASSIGN(auto download, output_download(task));
  co_return co_await send_download(api, exchange, std::move(download));
}

Async<Result<>> get_input(State& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, exchange.request()));
  if (task->spec->training) {
    co_return fail(Code::conflict, "the input of a training task is its job's model");
  }
  if (task->spec->is_private() && exchange.request().principal.role == Role::reader) {
    co_return fail(Code::forbidden, "the input is private");
  }
  Download download = input_download(task);
  co_return co_await send_download(api, exchange, std::move(download));
}

}  // namespace

Result<TaskPtr> find_task(State& api, const Request& request) {
  auto id = kTaskId.in_path(request);
  if (!id && server::is_short_id(request.param(kTaskId.name))) {
    const server::IdScope scope{.owner = visible_owner(request.principal), .sets = false};
    VCP_TRY_ASSIGN(const auto whole,
                   server::expand_id(api.views, request.param(kTaskId.name), scope));
    id = TaskId{whole.bytes};
  }
  if (!id) return not_found("task");
  auto task = api.views.tasks.find(*id);
  VCP_TRY(task);
  if (!*task || !can_see(request.principal, (*task)->spec->owner)) return not_found("task");
  return task;
}

Async<Result<TaskPtr>> wait_for_task(WatchState& api, const http::Request& request, TaskId id,
                                     Duration wait) {
  auto task = co_await api.watches.ended(id, wait, request.abandoned);
  if (task && !*task) co_return not_found("task");
  co_return task;
}

Async<Result<std::string>> render_with_output(State& api, TaskPtr task) {
  Outputs outputs;
  if (const model::TaskResult* result = task->result()) {
    VCP_CO_TRY_ASSIGN(auto read, co_await read_payload(api, result->output));
    outputs.whole = std::move(read);
  }
  for (std::uint32_t rank = 0; task->assembled && rank < task->spec->requirements.min_nodes;
       ++rank) {
    const model::NodeResult* answer = task->accepted(rank);
    if (!answer) break;
    VCP_CO_TRY_ASSIGN(auto read, co_await read_payload(api, answer->result->output));
    outputs.parts.push_back(std::move(read));
  }
  co_return render_task(api.views, *task, &outputs);
}

void add_task_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks",
                 .roles = kReaders,
                 .summary = "List tasks, newest first",
                 .detail = "With `ids`: those tasks, in the given order and with their outputs.",
                 .parameters = {kTaskStatus, kTaskType, kTaskModule, kTaskName, kTaskTag,
                                kCreatedAfter, kCreatedBefore, kTaskIds, kLimit, kCursor,
                                kUpdatedAfter, kUpdatedBefore, kTaskOwner, kTaskNode, kNameContains,
                                kFirstOfSets, kPartialSearch, kOnlySuspect, kWaitingFor},
                 .success = {.schema = "TaskList", .paged = true},
                 .handler = list_tasks});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/count",
                 .roles = kReaders,
                 .summary = "Count the matching tasks that have not ended",
                 .parameters = {kTaskStatus, kTaskType, kTaskModule, kTaskName, kTaskTag,
                                kCreatedAfter, kCreatedBefore, kUpdatedAfter, kUpdatedBefore,
                                kTaskOwner, kTaskNode, kNameContains, kFirstOfSets, kWaitingFor},
                 .success = {.schema = "TaskCount"},
                 .handler = count_tasks});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/dead",
                 .roles = kReaders,
                 .summary = "List tasks that failed and will not be retried",
                 .parameters = {kLimit, kCursor, kPartialSearch},
                 .success = {.schema = "TaskList", .paged = true},
                 .handler = list_dead_tasks});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}",
                 .roles = kReaders,
                 .summary = "A task",
                 .parameters = {kTaskId, kTaskWait},
                 .success = {.schema = "TaskInfo", .etag = true},
                 .long_poll = true,
                 .handler = get_task});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/settings",
                 .roles = kReaders,
                 .summary = "The requirements and limits that a task was submitted with",
                 .parameters = {kTaskId},
                 .success = {.schema = "TaskSettings", .etag = true},
                 .handler = get_task_settings});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/output",
                 .roles = kReaders,
                 .summary = "A task's raw output; 409 if it has none",
                 .parameters = {kTaskId},
                 .success = {.media_type = kBytes, .ranges = true},
                 .errors = {409},
                 .handler = get_output});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/input",
                 .roles = kReaders,
                 .summary = "A task's raw input",
                 .parameters = {kTaskId},
                 .success = {.media_type = kBytes, .ranges = true},
                 .errors = {409},
                 .handler = get_input});

  define_task_schemas(endpoints);
  endpoints.define("TaskCount", response_schema("", TaskCount{}));
  endpoints.define("TaskList", list_schema("TaskInfo", "Newest first."));
}

}  // namespace vcp::rest
