// SPDX-License-Identifier: Apache-2.0
// Handlers for sets: groups of tasks that are submitted, watched and cancelled together.
#include "sets.hpp"

#include <vector>

#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "sets/commands.hpp"
#include "tasks/routes/filter.hpp"
#include "tasks/routes/render.hpp"
#include "tasks/routes/search.hpp"
#include "tasks/routes/tasks.hpp"
#include "tasks/short_ids.hpp"
#include "tasks/watches.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using model::SetId;
using model::SetPtr;
using model::TaskPtr;
using server::StoredResponse;

namespace {

constexpr std::string_view kSets = "/api/v1/sets/";

constexpr Parameter kSetWait{"wait", param::Seconds{.greatest = 3'600},
                             "How many seconds to wait for the set to end."};
constexpr Parameter kSetStatus{"status", param::Choices<model::SetStatus>{},
                               "Only sets in one of these states, separated by commas."};
constexpr Parameter kWithOutputs{"outputs", param::Flag{.fallback = true},
                                 "Whether to include each task's output, log and list of files."};

/// A page of this size keeps a thread of the pool for a few milliseconds.
constexpr std::size_t kRowsPerJob = 1'000;

/// Counts the rows of a durable set that are in doubt.
Async<Result<server::SetDoubts>> find_doubts(State& api, SetPtr set) {
  const std::uint64_t generation = api.views.doubts.generation();
  if (auto known = api.views.doubts.find(*set)) co_return std::move(*known);
  server::SetDoubts doubts;
  server::DoubtSearch search(api.views);
  const RowVisitor count = [&](const TaskPtr& row) { return search.count(*row, doubts); };
  VCP_CO_TRY(co_await for_each_row(api, set->id, count));
  if (!search.has_doubted_cancellation()) api.views.doubts.put(generation, *set, doubts);
  co_return doubts;
}

Async<Handled> show(State& api, Result<SetPtr> found) {
  VCP_CO_TRY_ASSIGN(const SetPtr set, std::move(found));
  VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
  SetResponse response{.set = *set};
  // Clients poll a running set, which would have to be searched each time.
  if (set->has_ended()) {
    VCP_CO_TRY_ASSIGN(response.doubts, co_await find_doubts(api, set));
  }
  co_return json_response(render_set(response));
}

StoredResponse render_new_set(const SetPtr& set) {
  return {.status = 201, .body = render_set({.set = *set}), .subject = set->id.to_string()};
}

constexpr std::string_view kForeignCursor = "is not a cursor from this list";

Result<std::uint32_t> first_index(const std::optional<std::string>& cursor) {
  if (!cursor) return 0;
  if (const auto index = parse_number<std::uint32_t>(*cursor)) return *index;
  return bad_cursor(kForeignCursor);
}

Async<Handled> post_set(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(auto spec, read_body<model::SetSpec>(request.body));
  spec.owner = request.principal.owner;
  Result<server::CreateSet> command = server::CreateSet{std::move(spec)};
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator.create(command, render_new_set,
                                                    token_of(request.principal), idempotency_key));
  co_return created_response(created, kSets);
}

/// Returns up to `limit` sets before `before` that match the query's filters, newest first.
Result<std::vector<SetPtr>> find_sets(State& api, const http::Principal& who, const Query& query,
                                      std::optional<SetId> before, std::size_t limit) {
  VCP_TRY_ASSIGN(const auto status, query.get(kSetStatus));
  VCP_TRY_ASSIGN(const auto updated_after, query.get(kUpdatedAfter));
  VCP_TRY_ASSIGN(const auto updated_before, query.get(kUpdatedBefore));
  const auto admits = [&](const model::Set& set) {
    return (!status || status->contains(set.status())) &&
           (!updated_after || set.updated_at > *updated_after) &&
           (!updated_before || set.updated_at < *updated_before);
  };
  std::vector<SetPtr> found;
  while (found.size() < limit) {
    const std::vector<SetPtr> sets = api.views.sets.list(visible_owner(who), before, limit);
    if (sets.empty()) break;
    for (const SetPtr& set : sets) {
      if (found.size() < limit && admits(*set)) found.push_back(set);
    }
    before = sets.back()->id;
  }
  return found;
}

Async<Handled> list_sets(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto before, asked.id<SetId>(kForeignCursor));
  VCP_CO_TRY_ASSIGN(auto sets, find_sets(api, request.principal, query, before, asked.limit + 1));
  Pager pager(asked.limit, Pager::kAnySize);
  for (const SetPtr& set : sets) {
    if (pager.end_if_full()) break;
    pager.add(render_set({.set = *set}), set->id.to_string(), set->commit);
  }
  VCP_CO_TRY(co_await api.coordinator.durable(pager.commit()));
  co_return pager.response(request);
}

Async<Handled> get_set(WatchState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kSetWait));
  auto set = find_set(api, request);
  VCP_CO_TRY(set);
  if (wait > Duration::zero() && !(*set)->has_ended()) {
    set = co_await api.watches.ended((*set)->id, wait, request.abandoned);
    if (set && !*set) co_return not_found("set");
  }
  co_return co_await show(api, std::move(set));
}

/// Returns the statuses that the set's tasks can have, according to its counters.
server::TaskStatuses statuses_in(const model::Set& set) {
  using model::TaskStatus;
  server::TaskStatuses statuses;
  if (set.submitted > set.running + set.ended()) statuses.add(TaskStatus::pending);
  if (set.running > 0) {
    statuses.add(TaskStatus::running);
    statuses.add(TaskStatus::verifying);
  }
  if (set.completed > 0) statuses.add(TaskStatus::completed);
  if (set.failed > 0) statuses.add(TaskStatus::failed);
  if (set.cancelled > 0) statuses.add(TaskStatus::cancelled);
  return statuses;
}

Async<Handled> list_set_tasks(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto status, query.get(kTaskStatus));
  VCP_CO_TRY_ASSIGN(const auto first, first_index(asked.cursor));
  VCP_CO_TRY_ASSIGN(const bool with_outputs, query.get(kWithOutputs));
  Pager pager(asked.limit);
  if (status && !status->intersects(statuses_in(*set))) {
    VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
    co_return pager.response(request);
  }
  const auto read_from = [&api, id = set->id, status, limit = asked.limit](std::uint32_t index) {
    return api.views.tasks.list_set(id, index, status, limit);
  };
  VCP_CO_TRY_ASSIGN(auto nearest, read_from(first));
  VCP_CO_TRY_ASSIGN(const auto page, co_await skip_empty_pages(api, std::move(nearest), read_from));

  if (page.next) pager.continue_at(std::to_string(*page.next));
  for (const TaskPtr& task : page.tasks) {
    if (pager.end_if_full()) break;
    Result<std::string> shown;
    if (with_outputs) {
      shown = co_await render_with_output(api, task);
    } else {
      shown = render_task(api.views, *task, nullptr);
    }
    if (!shown && shown.error().code == Code::not_found) continue;  // It was deleted meanwhile.
    VCP_CO_TRY(shown);
    pager.add(*shown, std::to_string(task->spec->set->index + 1), task->commit);
  }
  VCP_CO_TRY(co_await api.coordinator.durable(pager.commit()));
  co_return pager.response(request);
}

Async<Handled> cancel_set(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  const server::CancelSet command{set->id};
  auto cancelled = co_await api.coordinator.send(command);
  co_return co_await show(api, std::move(cancelled));
}

Async<Handled> summarise_set(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
  server::SetSummary summary;
  server::SetDoubts doubts;
  server::DoubtSearch search(api.views);
  std::uint64_t commit = 0;
  const RowVisitor add = [&](const TaskPtr& row) {
    commit = std::max(commit, row->commit);
    summary.add(api.views, *row);
    return search.count(*row, doubts);
  };
  VCP_CO_TRY(co_await for_each_row(api, set->id, add));
  VCP_CO_TRY(co_await api.coordinator.durable(commit));
  co_return json_response(render_set_summary(summary, doubts));
}

}  // namespace

Result<SetPtr> find_set(State& api, const Request& request) {
  auto id = kSetId.in_path(request);
  if (!id && server::is_short_id(request.param(kSetId.name))) {
    const server::IdScope scope{.owner = visible_owner(request.principal), .tasks = false};
    VCP_TRY_ASSIGN(const auto whole,
                   server::expand_id(api.views, request.param(kSetId.name), scope));
    id = SetId{whole.bytes};
  }
  SetPtr set = id ? api.views.sets.find(*id) : nullptr;
  if (!set || !can_see(request.principal, set->spec.owner)) return not_found("set");
  return set;
}

Result<InFlightKeys::Hold> hold_set(State& api, const SetId& id) {
  return api.keys.hold("set " + id.to_string(), "the set is already being retried or deleted");
}

Async<Result<>> for_each_row(State& api, SetId id, const RowVisitor& visit) {
  for (std::optional<std::uint32_t> next = 0; next;) {
    const auto read_page = [&]() -> Result<bool> {
      VCP_TRY_ASSIGN(const auto page, api.views.tasks.list_set(id, *next, {}, kRowsPerJob));
      for (const TaskPtr& row : page.tasks) VCP_TRY(visit(row));
      next = page.next;
      return true;
    };
    VCP_CO_TRY(co_await api.pools.quick.run(read_page));
  }
  co_return Result<>();
}

void add_set_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::sets);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets",
                 .roles = kSubmitters,
                 .summary = "Create a set",
                 .detail = "To add tasks to the set, submit them with its id as `set_id`.",
                 .body = Body::json("SetRequest"),
                 .success = {.status = 201, .schema = "Set"},
                 .handler = post_set});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets",
                 .roles = kReaders,
                 .summary = "List sets, newest first",
                 .parameters = {kLimit, kCursor, kSetStatus, kUpdatedAfter, kUpdatedBefore},
                 .success = {.schema = "SetList", .paged = true},
                 .handler = list_sets});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets/{id}",
                 .roles = kReaders,
                 .summary = "A set",
                 .parameters = {kSetId, kSetWait},
                 .success = {.schema = "Set", .etag = true},
                 .long_poll = true,
                 .handler = get_set});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets/{id}/tasks",
                 .roles = kReaders,
                 .summary = "The tasks of a set with their outputs, in order",
                 .parameters = {kSetId, kTaskStatus, kLimit, kCursor, kWithOutputs},
                 .success = {.schema = "TaskList", .paged = true},
                 .handler = list_set_tasks});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets/{id}/cancel",
                 .roles = kSubmitters,
                 .summary = "Cancel all tasks of a set; 409 if it has already ended",
                 .detail = "The first 1,000 are cancelled immediately, the rest shortly after.",
                 .parameters = {kSetId},
                 .body = Body::ignored(),
                 .success = {.schema = "Set"},
                 .errors = {409},
                 .handler = cancel_set});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets/{id}/summary",
                 .roles = kReaders,
                 .summary = "How the tasks of a set were verified, why some failed, and their cost",
                 .detail = "This reads every task of the set, so do not poll it.",
                 .parameters = {kSetId},
                 .success = {.schema = "SetSummary"},
                 .handler = summarise_set});

  endpoints.define("SetRequest", request_schema("", model::SetSpec{}));
  define_set_schemas(endpoints);
  endpoints.define("SetList", list_schema("Set", "Newest first."));
}

}  // namespace vcp::rest
