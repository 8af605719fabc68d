// SPDX-License-Identifier: Apache-2.0

#include "filter.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks.hpp"
#include "tasks/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;

namespace {

Async<Handled> cancel_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  const server::CancelTask command{task->id};
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator.send(command));
  VCP_CO_TRY_ASSIGN(auto shown, co_await render_with_output(api, cancelled));
  co_return json_response(std::move(shown));
}

struct CancelledTasks {
  std::span<const TaskId> ids = {};
};

template <class Visitor>
void describe(Visitor& visit, const CancelledTasks& r) {
  visit(r.ids, {.name = "cancelled"});
}

Async<Handled> cancel_tasks(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto ids, query.require(kTaskIds));
  server::CancelTasks command;
  for (const TaskId& id : ids) {
    VCP_CO_TRY_ASSIGN(const auto task, api.views.tasks.find(id));
    const bool seen = task && can_see(request.principal, task->spec->owner);
    if (seen && !is_final(task->status)) command.ids.push_back(id);
  }
  VCP_CO_TRY_ASSIGN(const auto cancelled, co_await api.coordinator.send(std::move(command)));
  co_return json_response(protocol::to_json(CancelledTasks{cancelled}, Empty::written));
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
       .detail = "Tasks in `ids` that have ended or do not exist are left out of the response.",
       .parameters = {kTaskIds},
       .body = Body::ignored(),
       .success = {.schema = "CancelledTasks"},
       .handler = cancel_tasks});

  endpoints.define("CancelledTasks", response_schema("", CancelledTasks{}));
}

}  // namespace vcp::rest
