// SPDX-License-Identifier: Apache-2.0
// Retries a stage of a pipeline together with the stages that were cancelled because of it, or
// repairs it together with those that read its files. A stage is a set, or a task outside any set.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "members.hpp"
#include "rest/authorization.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "sets/routes/render.hpp"
#include "sets/routes/sets.hpp"
#include "steps.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Principal;
using http::Request;
using model::WorkId;

namespace {

struct RetriedStage {
  WorkId id = {};
  bool is_set = false;
  WorkId retry = {};
  std::optional<std::string> refusal = {};
};

template <class Visitor>
void describe(Visitor& visit, const RetriedStage& r) {
  visit(r.id, {.name = "id", .help = "The task or set that had failed or was cancelled."});
  visit(r.is_set, {.name = "is_set"});
  visit(r.retry,
        {.name = "retry_id",
         .help = "The id to follow from now on. It equals `id` for a set, and after a refusal."});
  visit(r.refusal, {.name = "refusal",
                    .help = "Why the stage, or some of its tasks, could not be submitted again."});
}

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

/// Retries a task unless an earlier retry of it is running or has completed. Returns the id of the
/// latest attempt.
Async<Result<WorkId>> retry_task_stage(State& api, const Principal& who, WorkId id,
                                       const RetryRequest& asked, const RetryProgress& progress) {
  VCP_CO_TRY_ASSIGN(const auto named, api.views.tasks.find(TaskId{id.bytes}));
  if (!named) co_return not_found("task");
  VCP_CO_TRY_ASSIGN(const auto task, server::latest_attempt(api.views, named));
  if (asked.has_options() && !server::is_unsuccessful(*task) && !progress.is_continued()) {
    co_return fail(Code::conflict,
                   "the options cannot apply, because the task has already been "
                   "retried as " +
                       task->id.to_string());
  }
  if (!server::is_unsuccessful(*task) || progress.is_new(*task)) co_return WorkId{task->id.bytes};
  const server::RetryScope scope{.follows_retries = true};
  VCP_CO_TRY_ASSIGN(auto command, co_await asked.prepare(api, who, task, scope));
  VCP_CO_TRY_ASSIGN(const auto retry,
                    co_await api.coordinator.send(std::move(command), token_of(who)));
  co_return WorkId{retry->id.bytes};
}

Async<Result<WorkId>> retry_set_stage(State& api, const Principal& who, WorkId id, SetRetry kind,
                                      const RetryRequest& asked, RetryProgress& progress) {
  const model::SetId set_id{id.bytes};
  VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, set_id));
  const model::SetPtr set = api.views.sets.find(set_id);
  if (set && !set->given_up.empty() && is_dependent(kind)) {
    co_return fail(Code::conflict, "the set was stopped for another reason: " + set->given_up);
  }
  VCP_CO_TRY(co_await retry_members(api, who, set_id, kind, asked, progress));
  co_return id;
}

Async<Result<WorkId>> retry_stage(State& api, const Principal& who, RetriedStage stage,
                                  SetRetry kind, const RetryRequest& asked,
                                  RetryProgress& progress) {
  if (stage.is_set) co_return co_await retry_set_stage(api, who, stage.id, kind, asked, progress);
  co_return co_await retry_task_stage(api, who, stage.id, asked, progress);
}

/// The stage that a request names.
struct FirstStage {
  server::Stage stage;
  std::string owner;
};

Result<InFlightKeys::Hold> hold_pipelines(State& api, const std::string& owner) {
  return api.keys.hold("dependents " + owner, "another stage is being retried with its dependents");
}

/// Retries the stages that were cancelled because of others, and adds them to the response.
Async<Result<>> retry_stopped_stages(State& api, RetryStep& step,
                                     const std::vector<server::StoppedStage>& dependents,
                                     RetriedStages& retried) {
  const RetryRequest plain;  // These stages have limits of their own, and have never run.
  const SetRetry kind = retried.repair ? SetRetry::dependent_of_repair : SetRetry::dependent_stage;
  for (const server::StoppedStage& dependent : dependents) {
    const WorkId id = dependent.id;
    RetriedStage stage{
        .id = id, .is_set = api.views.sets.find({id.bytes}) != nullptr, .retry = dependent.latest};
    if (dependent.needs_retry) {
      const auto retry =
          co_await retry_stage(api, step.request.principal, stage, kind, plain, step.progress);
      if (!retry &&
          (retry.error().code == Code::unavailable || retry.error().code == Code::unauthenticated ||
           step.progress.pauses_at(retry.error()))) {
        co_return std::unexpected(retry.error());
      }
      stage.retry = retry.value_or(id);
      if (!retry) stage.refusal = retry.error().message;
    }
    if (std::ranges::count(retried.stages, id, &RetriedStage::id) == 0) {
      retried.stages.push_back(std::move(stage));
    }
  }
  co_return Result<>();
}

Async<Result<>> retry_pipeline(State& api, RetryStep& step, const FirstStage& first,
                               RetriedStages& retried) {
  VCP_CO_TRY_ASSIGN(const auto hold, hold_pipelines(api, first.owner));
  VCP_CO_TRY(co_await await_cancellations(api));
  RetriedStage stage{.id = first.stage.id, .is_set = first.stage.is_set};
  VCP_CO_TRY_ASSIGN(stage.retry,
                    co_await retry_stage(api, step.request.principal, stage, SetRetry::first_stage,
                                         step.asked, step.progress));
  retried.stages.push_back(stage);
  server::StoppedStages stopped(api.views);
  VCP_CO_TRY(co_await find_stopped_stages(api, first.owner, stopped));
  const auto dependents = stopped.dependents_of(stage.retry);
  co_return co_await retry_stopped_stages(api, step, dependents, retried);
}

Async<Result<>> repair_pipeline(State& api, RetryStep& step, const FirstStage& first,
                                RetriedStages& retried) {
  VCP_CO_TRY_ASSIGN(retried.repair, co_await repair_stages(api, step, first.owner, first.stage,
                                                           /*with_dependents=*/true));
  server::RepairReport& report = *retried.repair;
  const auto hold = hold_pipelines(api, first.owner);
  if (!hold) report = {.counts = {.running = std::max<std::uint64_t>(report.counts.running, 1)}};
  if (report.counts.running > 0) retried.next_cursor = step.pause();
  for (const server::RepairedStage& each : report.stages) {
    retried.stages.push_back({each.stage.id, each.stage.is_set, each.current, each.refusal});
  }
  // A result that this repair or an earlier one has refuted may have cancelled later stages.
  const auto was_repaired = [&api](const server::RepairedStage& each) {
    const model::SetPtr set = api.views.sets.find({each.stage.id.bytes});
    return each.current != each.stage.id || (set && set->results_changed > 0);
  };
  if (std::ranges::none_of(report.stages, was_repaired)) co_return Result<>();
  server::StoppedStages stopped(api.views, /*is_after_repair=*/true);
  VCP_CO_TRY(co_await find_stopped_stages(api, first.owner, stopped));
  for (const server::RepairedStage& each : report.stages) {
    if (!was_repaired(each)) continue;
    const auto dependents = stopped.dependents_of(each.current);
    VCP_CO_TRY(co_await retry_stopped_stages(api, step, dependents, retried));
  }
  co_return Result<>();
}

Async<Result<std::string>> take_pipeline_step(State& api, RetryStep& step,
                                              Result<FirstStage> first) {
  VCP_CO_TRY(first);
  RetriedStages retried;
  Result<> outcome;
  if (step.asked.options().suspect) {
    outcome = co_await repair_pipeline(api, step, *first, retried);
  } else {
    outcome = co_await retry_pipeline(api, step, *first, retried);
    retried.report = step.asked.report();
  }
  if (!outcome && step.progress.pauses_at(outcome.error())) {
    retried.stages.clear();
    retried.next_cursor = step.pause();
  } else {
    VCP_CO_TRY(outcome);
  }
  co_return protocol::to_json(retried, Empty::written);
}

Result<FirstStage> named_task_stage(State& api, const RetryStep& step) {
  VCP_TRY_ASSIGN(const auto task, find_task(api, step.request));
  VCP_TRY(step.asked.check_rows(nullptr));
  if (task->spec->set) {
    return fail(Code::conflict, "the task belongs to set " + task->spec->set->set.to_string() +
                                    "; retry that set with its dependents");
  }
  if (step.asked.options().suspect) {
    if (!is_final(task->status)) return fail(Code::conflict, "the task has not ended");
  } else if (!server::is_unsuccessful(*task)) {
    return fail(Code::conflict, "the task is " + std::string(to_string(task->status)) +
                                    ", not failed or cancelled");
  }
  return FirstStage{.stage = server::stage_of(*task), .owner = task->spec->owner};
}

Result<FirstStage> named_set_stage(State& api, const RetryStep& step) {
  VCP_TRY_ASSIGN(const auto set, find_set(api, step.request));
  VCP_TRY(step.asked.check_rows(set));
  return FirstStage{.stage = {.id = {set->id.bytes}, .is_set = true}, .owner = set->spec.owner};
}

Async<Handled> retry_task_dependents(State& api, Request& request, Query query) {
  return handle_retry_step(api, request, std::move(query), [](State& state, RetryStep& step) {
    return take_pipeline_step(state, step, named_task_stage(state, step));
  });
}

Async<Handled> retry_set_dependents(State& api, Request& request, Query query) {
  return handle_retry_step(api, request, std::move(query), [](State& state, RetryStep& step) {
    return take_pipeline_step(state, step, named_set_stage(state, step));
  });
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
                 .parameters = {kTaskId, kPartialRetry, kRetryCursor},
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
                 .parameters = {kSetId, kPartialRetry, kRetryCursor},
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
