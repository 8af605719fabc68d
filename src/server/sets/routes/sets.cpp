// SPDX-License-Identifier: Apache-2.0
// Handlers for sets: groups of tasks that are submitted, watched, cancelled and retried together.
#include "sets.hpp"

#include <vector>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "retry_members.hpp"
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

/// A set as it appears in responses.
struct SetResponse {
  const model::Set& set;
  std::string next_cursor = {};
  const server::RetryReport* report = nullptr;
};

template <class Visitor>
void describe(Visitor& visit, const SetResponse& r) {
  const model::Set& set = r.set;
  // An estimate that depended on the time of the request would change the ETag every time.
  const auto left = set.time_left(set.updated_at);
  visit(set.id, {.name = "set_id"});
  visit(set.spec.name, {.name = "name"});
  visit(set.spec.owner, {.name = "owner", .schema = "Owner"});
  visit(
      set.status(),
      {.name = "status",
       .help = "`running` until every task has ended; `completed` only if all of them completed."});
  visit(set.created_at, {.name = "created_at"});
  visit(set.updated_at, {.name = "updated_at"});
  visit(set.spec.on_failure, {.name = "on_failure"});
  visit(
      set.spec.tasks,
      {.name = "tasks", .help = "How many tasks the set will have, or had when it was cancelled."});
  visit(set.submitted, {.name = "submitted"});
  visit(set.submitted - set.running - set.ended(), {.name = "pending"});
  visit(set.running, {.name = "running"});
  visit(set.completed, {.name = "completed"});
  visit(set.failed, {.name = "failed"});
  visit(set.cancelled, {.name = "cancelled"});
  visit(left ? std::optional(static_cast<double>(left->count()) / 1'000) : std::nullopt,
        {.name = "seconds_left",
         .help = "Estimated from the rate up to `updated_at`; null until a task has ended."});
  visit(set.given_up, {.name = "given_up",
                       .help = "Why the remaining tasks were cancelled, if they were.",
                       .empty = Empty::left_out});
  visit(set.spec.copies ? &set.copies_started : nullptr,
        {.name = "copies_started",
         .help = "Only with `copies`: how many copies of slow tasks were started.",
         .empty = Empty::left_out});
  visit(set.spec.copies ? &set.copies_won : nullptr,
        {.name = "copies_won",
         .help = "Only with `copies`: how many tasks got their result from their copies.",
         .empty = Empty::left_out});
  visit(set.never_submitted > 0 ? &set.never_submitted : nullptr,
        {.name = "never_submitted",
         .help = "How many tasks were still missing when the set was stopped, if any. They are not "
                 "part of `tasks`. Such a set never becomes `completed`, even after a retry.",
         .empty = Empty::left_out});
  visit(r.next_cursor, kNextRetryCursor);
  visit(r.report, kRetryReportField);
}

std::string render_set(const model::Set& set, const server::RetryReport* report = nullptr) {
  return protocol::to_json(SetResponse{.set = set, .report = report}, Empty::written);
}

Async<Handled> show(State& api, SetPtr set) {
  VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
  co_return json_response(render_set(*set));
}

Async<Handled> show(State& api, Result<SetPtr> set) {
  VCP_CO_TRY(set);
  co_return co_await show(api, std::move(*set));
}

/// Renders a set as a response that can be stored.
struct SetRenderer {
  unsigned status;
  const server::RetryReport* report = nullptr;

  StoredResponse operator()(const SetPtr& set) const {
    return {.status = status, .body = render_set(*set, report), .subject = set->id.to_string()};
  }
};

/// Returns the stored response for the idempotency key. If there is none, renders the set and
/// stores that response, or fails with `not_found` if `id` is empty.
Async<Handled> respond_once(State& api, const http::Principal& who,
                            const std::optional<server::IdempotencyKey>& idempotency_key,
                            std::optional<SetId> id, const server::RetryReport* report = nullptr) {
  Result<server::GetSet> command = not_found("set");
  if (id) command = server::GetSet{*id};
  const SetRenderer render{.status = 200, .report = report};
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator.create(command, render, token_of(who),
                                                                  idempotency_key));
  co_return created_response(std::move(created), "");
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
  const SetRenderer render{.status = 201};
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator.create(command, render, token_of(request.principal),
                                                    idempotency_key));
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
    pager.add(render_set(*set), set->id.to_string(), set->commit);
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

Async<Handled> retry_set(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(auto progress, RetryProgress::read(query, api.now()));
  VCP_CO_TRY_ASSIGN(const auto asked, RetryRequest::read(request.body));
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  std::optional<InFlightKeys::Hold> key;
  if (idempotency_key) {
    VCP_CO_TRY_ASSIGN(auto held, api.keys.hold(*idempotency_key));
    key.emplace(std::move(held));
    // A retry spans many commit cycles, so look for a stored response first and store ours last.
    Handled earlier = co_await respond_once(api, request.principal, idempotency_key, std::nullopt);
    if (earlier || earlier.error().code != Code::not_found) co_return earlier;
  }
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  const SetId id = set->id;
  VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, id));
  const Result<> retried =
      co_await retry_members(api, request.principal, id, SetRetry::plain, asked, progress);
  if (!retried && progress.pauses_at(retried.error())) {
    const server::GetSet get{id};
    VCP_CO_TRY_ASSIGN(const auto current, co_await api.coordinator.send(get));
    const SetResponse paused{
        .set = *current, .next_cursor = progress.cursor(), .report = asked.report()};
    co_return json_response(protocol::to_json(paused, Empty::written));
  }
  VCP_CO_TRY(retried);
  co_return co_await respond_once(api, request.principal, idempotency_key, id, asked.report());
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
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/sets/{id}/retry",
       .roles = kSubmitters,
       .summary = "Submit the failed and cancelled tasks of a set again",
       .detail = "The new tasks replace the old ones. 409 while the set is being cancelled. 422 if "
                 "something that a task needs has been deleted, or a predecessor did not complete.",
       .parameters = {kSetId, kPartialRetry, kRetryCursor},
       .lenient_query = true,
       .body = Body::optional_json("RetryOptions"),
       .success = {.schema = "Set"},
       .errors = {409, 422},
       .idempotency_key = true,
       .handler = retry_set});

  endpoints.define("SetRequest", request_schema("", model::SetSpec{}));
  endpoints.define("Set", response_schema("", SetResponse{.set = {}}));
  endpoints.define("SetList", list_schema("Set", "Newest first."));
}

}  // namespace vcp::rest
