// SPDX-License-Identifier: Apache-2.0
#include "retries/advice.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "rest/authorization.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "retries/steps/search.hpp"
#include "sets/routes/sets.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

struct RetryAdvice {
  std::vector<server::AdvisedRetry> retries = {};
};

template <class Visitor>
void describe(Visitor& visit, const RetryAdvice& r) {
  visit(r.retries, {.name = "retries",
                    .help = "In the order in which to make them. Failures that would only repeat, "
                            "and tasks that have been retried, have none.",
                    .schema = "AdvisedRetry"});
}

/// Adds the dependents to the last request, because they can run only if it `completes` the stage.
Async<Handled> respond_with_advice(State& api, const std::string& owner, RetryAdvice& advice,
                                   bool completes) {
  if (completes && !advice.retries.empty()) {
    server::StoppedStages stopped(api.views);
    VCP_CO_TRY(co_await server::find_stopped_stages(api, owner, stopped));
    server::AdvisedRetry& last = advice.retries.back();
    last.dependents = std::ranges::any_of(stopped.dependents_of(last.stage.id),
                                          &server::StoppedStage::needs_retry);
  }
  co_return json_response(protocol::to_json(advice, Empty::written));
}

Async<Handled> advise_on_task(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  server::RetryAdviser adviser(api.views);
  const auto consider = [&]() -> Result<bool> {
    VCP_TRY_ASSIGN(const auto latest, server::latest_attempt(api.views, task));
    if (latest->id == task->id && task->spec->repair() == nullptr) VCP_TRY(adviser.add(task));
    return true;
  };
  VCP_CO_TRY(co_await api.pools.quick.run(consider));
  RetryAdvice advice{.retries = adviser.retries()};
  const model::SetPtr set = task->spec->set ? api.views.sets.find(task->spec->set->set) : nullptr;
  if (set && !task->spec->is_set_a_run() && !advice.retries.empty()) {
    advice.retries.front().index = task->spec->set->index;
  }
  const bool completes = !set || set->failed + set->cancelled == 1;
  co_return co_await respond_with_advice(api, task->spec->owner, advice, completes);
}

Async<Handled> advise_on_set(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto set, find_set(api, request));
  VCP_CO_TRY(co_await api.coordinator.durable(set->commit));
  server::RetryAdviser adviser(api.views);
  const RowVisitor add = [&](const model::TaskPtr& row) { return adviser.add(row); };
  if (set->failed + set->cancelled > 0) VCP_CO_TRY(co_await for_each_row(api, set->id, add));
  RetryAdvice advice{.retries = adviser.retries()};
  co_return co_await respond_with_advice(api, set->spec.owner, advice, !adviser.leaves_failures());
}

}  // namespace

void add_retry_advice_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/retry",
                 .roles = kReaders,
                 .summary = "Which retry would help a task, and whether it would resume",
                 .parameters = {kTaskId},
                 .success = {.schema = "RetryAdvice"},
                 .handler = advise_on_task});
  endpoints.use_tag(Tag::sets);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/sets/{id}/retry",
                 .roles = kReaders,
                 .summary = "Which retries would help a set, and how many tasks would resume",
                 .parameters = {kSetId},
                 .success = {.schema = "RetryAdvice"},
                 .handler = advise_on_set});
  endpoints.define("RetryAdvice", response_schema("", RetryAdvice{}));
  endpoints.define("AdvisedRetry", response_schema("", server::AdvisedRetry{}));
}

}  // namespace vcp::rest
