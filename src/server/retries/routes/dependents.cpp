// SPDX-License-Identifier: Apache-2.0
// Retries or repairs a stage of a pipeline with its later stages; see retries/steps/pipeline.hpp.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "rest/authorization.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "retries/steps/pipeline.hpp"
#include "sets/routes/render.hpp"
#include "sets/routes/sets.hpp"
#include "steps.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::OwnedStage;
using server::RetriedStage;
using server::RetryStep;

namespace {

struct RetriedStages {
  std::vector<RetriedStage> stages = {};
  std::string next_cursor = {};
  const server::RetryReport* report = nullptr;
  std::optional<server::RepairReport> repair = {};
};

template <class Visitor>
void describe(Visitor& visit, const RetriedStages& r) {
  visit(r.stages, {.name = "stages",
                   .help = "The stage in the path, then its dependents in the order of submission.",
                   .schema = "RetriedStage"});
  visit(r.next_cursor, kNextRetryCursor);
  visit(r.report, server::kRetryReportField);
  visit(r.repair, server::kRepairReportField);
}

Async<Result<std::string>> take_pipeline_step(RetryStep& step, Result<OwnedStage> first) {
  VCP_CO_TRY(first);
  VCP_CO_TRY_ASSIGN(auto pipeline, co_await server::continue_pipeline(step, *first));
  const RetriedStages retried{
      .stages = std::move(pipeline.stages),
      .next_cursor = next_cursor_of(step),
      .report = step.asked.options.suspect ? nullptr : report_to_show(step.asked),
      .repair = std::move(pipeline.repair)};
  co_return protocol::to_json(retried, Empty::written);
}

Result<OwnedStage> named_task_stage(State& api, const Request& request,
                                    const server::RetryOptions& options) {
  VCP_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_TRY(check_chosen_rows(options, nullptr));
  if (task->spec->set) {
    return fail(Code::conflict, "the task belongs to set " + task->spec->set->set.to_string() +
                                    "; retry that set with its dependents");
  }
  if (options.suspect) {
    if (!is_final(task->status)) return fail(Code::conflict, "the task has not ended");
  } else if (!server::is_unsuccessful(*task)) {
    return fail(Code::conflict, "the task is " + std::string(to_string(task->status)) +
                                    ", not failed or cancelled");
  }
  return server::owned_stage_of(*task);
}

Result<OwnedStage> named_set_stage(State& api, const Request& request,
                                   const server::RetryOptions& options) {
  VCP_TRY_ASSIGN(const auto set, find_set(api, request));
  VCP_TRY(check_chosen_rows(options, set));
  return server::owned_stage_of(*set);
}

Async<Result<std::string>> take_step_at_task(State& api, const Request& request, RetryStep& step) {
  return take_pipeline_step(step, named_task_stage(api, request, step.asked.options));
}

Async<Result<std::string>> take_step_at_set(State& api, const Request& request, RetryStep& step) {
  return take_pipeline_step(step, named_set_stage(api, request, step.asked.options));
}

Async<Handled> retry_task_dependents(RetryState& api, Request& request, Query query) {
  return handle_retry_step(api, request, std::move(query), take_step_at_task);
}

Async<Handled> retry_set_dependents(RetryState& api, Request& request, Query query) {
  return handle_retry_step(api, request, std::move(query), take_step_at_set);
}

}  // namespace

void add_dependents_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/retry/dependents",
                 .roles = kSubmitters,
                 .summary = "Retry a task, and the stages that were cancelled because of it",
                 .detail = "If an earlier retry of the task is running or has completed, that one "
                           "is used. 409 if the task is in a set, or is neither failed nor "
                           "cancelled and the body lacks `suspect`. 422 if the task itself cannot "
                           "be submitted again.",
                 .parameters = {kTaskId, kPartialRetry, kRetryCursor, kWarnFirst},
                 .lenient_query = true,
                 .body = Body::optional_json("RetryOptions"),
                 .success = {.schema = "RetriedStages"},
                 .errors = {409, 422},
                 .idempotency_key = true,
                 .handler = retry_task_dependents});
  endpoints.use_tag(Tag::sets);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/sets/{id}/retry/dependents",
                 .roles = kSubmitters,
                 .summary = "Retry a set, and the stages that were cancelled because of it",
                 .detail = "409 while the set is being cancelled. 422 if one of its own tasks "
                           "cannot be submitted again.",
                 .parameters = {kSetId, kPartialRetry, kRetryCursor, kWarnFirst},
                 .lenient_query = true,
                 .body = Body::optional_json("RetryOptions"),
                 .success = {.schema = "RetriedStages"},
                 .errors = {409, 422},
                 .idempotency_key = true,
                 .handler = retry_set_dependents});

  endpoints.define("RetriedStages", response_schema("", RetriedStages{}));
  endpoints.define("RetriedStage", response_schema("", RetriedStage{}));
}

}  // namespace vcp::rest
