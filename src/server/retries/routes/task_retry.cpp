// SPDX-License-Identifier: Apache-2.0
#include "gateway.hpp"
#include "request.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/responses.hpp"
#include "retries/steps/task.hpp"
#include "tasks/routes/render.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::RetryRequest;

namespace {

Async<Result<server::RetryTask>> prepare_named_retry(State& api, const Request& request,
                                                     const RetryRequest& asked) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_CO_TRY(check_chosen_rows(asked.options, nullptr));
  const server::RetryScope alone;
  ClientGateway gateway(api, request.principal);
  co_return co_await server::prepare_retry(api, gateway, asked, task, alone);
}

struct RetryRenderer {
  const RetryRequest& asked;

  server::StoredResponse operator()(const model::TaskPtr& task) const {
    server::StoredResponse response = render_new_task(task);
    response.body = with_retry_report(std::move(response.body), asked);
    return response;
  }
};

/// Adds the output of a reused result, which is there at once, but is not in the stored response.
Async<void> add_reused_output(State& api, const RetryRequest& asked,
                              server::StoredResponse& response) {
  const auto task = api.views.tasks.find(TaskId::parse(response.subject).value_or(TaskId()));
  if (!task || !*task || !(*task)->reused) co_return;
  const Result<> durable = co_await api.coordinator.durable((*task)->commit);
  if (!durable) co_return;
  auto shown = co_await render_with_output(api, *task);
  if (shown) response.body = with_retry_report(std::move(*shown), asked);
}

Async<Handled> retry_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(const auto asked, read_retry_request(request.body));
  auto prepared = co_await prepare_named_retry(api, request, asked);
  const RetryRenderer render{asked};
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(prepared, render, token_of(request.principal),
                                                    idempotency_key));
  co_await add_reused_output(api, asked, created.response);
  co_return created_response(std::move(created), kTaskLocation);
}

}  // namespace

void add_retry_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/tasks/{id}/retry",
       .roles = kSubmitters,
       .summary = "Submit an ended task again; 409 if it has not ended",
       .detail = "Creates a new task with the same owner, outside any set. The retry of a "
                 "`suspect` task reuses no result, and the coordinator checks it if it runs on "
                 "a node that was ever caught. 409 also for a "
                 "federated learning task, which only its job can repeat. 422 if something that it "
                 "needs has been deleted, or a predecessor did not complete.",
       .parameters = {kTaskId},
       .body = Body::optional_json("RetryOptions"),
       .success = {.status = 201, .schema = "TaskInfo"},
       .errors = {409, 422},
       .handler = retry_task});
  define_retry_schemas(endpoints);
}

}  // namespace vcp::rest
