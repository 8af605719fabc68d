// SPDX-License-Identifier: Apache-2.0
// Retries a stage of a pipeline together with the stages that were cancelled because of it. A stage
// is a set, or a task outside any set.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "retry_members.hpp"
#include "sets.hpp"
#include "tasks/retries.hpp"
#include "tasks/routes/submission.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Principal;
using http::Request;
using model::WorkId;

namespace {

constexpr std::size_t kStagesPage = 1'000;

/// Enough commit cycles to cancel two sets of the greatest size.
constexpr int kMaxCancellingCycles = 2'000;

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
};

template <class Visitor>
void describe(Visitor& visit, const RetriedStages& r) {
  visit(r.stages, {.name = "stages",
                   .help = "The stage in the path, then its dependents in the order of submission.",
                   .schema = "RetriedStage"});
  visit(r.next_cursor, kNextRetryCursor);
  visit(r.report, kRetryReportField);
}

/// Waits until earlier failures have cancelled their dependents, which takes many cycles if they
/// are many. Otherwise some would be cancelled after the search for them.
Async<Result<>> await_cancellations(State& api) {
  const server::IsCancelling command{};
  for (int cycle = 0; cycle < kMaxCancellingCycles; ++cycle) {
    VCP_CO_TRY_ASSIGN(const bool is_busy, co_await api.coordinator.send(command));
    if (!is_busy) break;
  }
  co_return Result<>();
}

/// Searches the owner's tasks for the stages that were cancelled because of `first`.
Async<Result<std::vector<server::StoppedStage>>> find_dependents(State& api,
                                                                 const std::string& owner,
                                                                 WorkId first) {
  const server::TaskFilter cancelled{.owner = owner, .status = model::TaskStatus::cancelled};
  server::StoppedStages stopped(api.views);
  std::optional<TaskId> before;
  for (bool has_more = true; has_more;) {
    const auto read_page = [&]() -> Result<bool> {
      VCP_TRY_ASSIGN(const auto page, api.views.tasks.list(cancelled, before, kStagesPage));
      for (const model::TaskPtr& task : page.tasks) VCP_TRY(stopped.add(*task));
      before = page.next;
      return before.has_value();
    };
    VCP_CO_TRY_ASSIGN(const bool continues, co_await api.pools.slow.run(read_page));
    has_more = continues;
  }
  co_return stopped.dependents_of(first);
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
  VCP_CO_TRY_ASSIGN(auto command,
                    co_await prepare_retry(api, who, task, asked, /*follows_retries=*/true));
  VCP_CO_TRY_ASSIGN(const auto retry,
                    co_await api.coordinator.send(std::move(command), token_of(who)));
  co_return WorkId{retry->id.bytes};
}

Async<Result<WorkId>> retry_set_stage(State& api, const Principal& who, WorkId id, SetRetry kind,
                                      const RetryRequest& asked, RetryProgress& progress) {
  const model::SetId set_id{id.bytes};
  VCP_CO_TRY_ASSIGN(const auto hold, hold_set(api, set_id));
  const model::SetPtr set = api.views.sets.find(set_id);
  if (set && !set->given_up.empty() && kind == SetRetry::dependent_stage) {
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
  RetriedStage stage;
  std::string owner;
};

Async<Result<RetriedStages>> retry_stages(State& api, const Principal& who, FirstStage first,
                                          const RetryRequest& asked, RetryProgress& progress) {
  VCP_CO_TRY_ASSIGN(const auto hold,
                    api.keys.hold("dependents " + first.owner,
                                  "another stage is being retried with its dependents"));
  VCP_CO_TRY(co_await await_cancellations(api));
  VCP_CO_TRY_ASSIGN(
      const auto first_retry,
      co_await retry_stage(api, who, first.stage, SetRetry::first_stage, asked, progress));
  first.stage.retry = first_retry;
  RetriedStages retried{.report = asked.report()};
  retried.stages.push_back(first.stage);
  VCP_CO_TRY_ASSIGN(const auto dependents, co_await find_dependents(api, first.owner, first_retry));
  const RetryRequest plain;  // The other stages have limits of their own, and have never run.
  for (const server::StoppedStage& dependent : dependents) {
    const WorkId id = dependent.id;
    RetriedStage stage{
        .id = id, .is_set = api.views.sets.find({id.bytes}) != nullptr, .retry = dependent.latest};
    if (!dependent.needs_retry) {
      retried.stages.push_back(std::move(stage));
      continue;
    }
    const auto retry =
        co_await retry_stage(api, who, stage, SetRetry::dependent_stage, plain, progress);
    if (!retry &&
        (retry.error().code == Code::unavailable || retry.error().code == Code::unauthenticated ||
         progress.pauses_at(retry.error()))) {
      co_return std::unexpected(retry.error());
    }
    stage.retry = retry.value_or(id);
    if (!retry) stage.refusal = retry.error().message;
    retried.stages.push_back(std::move(stage));
  }
  co_return retried;
}

/// Renders the same response whatever the command yields.
struct FixedRenderer {
  std::string body;

  server::StoredResponse operator()(bool /*outcome*/) const {
    return {.status = 200, .body = body, .subject = {}};
  }
};

/// Returns the stored response for the idempotency key. If there is none, stores and returns
/// `body`, or fails with `not_found` if that is empty.
Async<Handled> store_response(State& api, const Principal& who,
                              const std::optional<server::IdempotencyKey>& idempotency_key,
                              std::string body) {
  Result<server::IsCancelling> no_change = not_found("response");
  if (!body.empty()) no_change = server::IsCancelling{};
  const FixedRenderer render{.body = std::move(body)};
  VCP_CO_TRY_ASSIGN(auto created, co_await api.coordinator.create(no_change, render, token_of(who),
                                                                  idempotency_key));
  co_return created_response(std::move(created), "");
}

Async<Handled> retry_with_dependents(State& api, Request& request, Query query,
                                     Result<FirstStage> first) {
  VCP_CO_TRY_ASSIGN(auto progress, RetryProgress::read(query, api.now()));
  VCP_CO_TRY_ASSIGN(const auto asked, RetryRequest::read(request.body));
  const Principal& who = request.principal;
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  std::optional<InFlightKeys::Hold> key;
  if (idempotency_key) {
    VCP_CO_TRY_ASSIGN(auto held, api.keys.hold(*idempotency_key));
    key.emplace(std::move(held));
    // A retry spans many commit cycles, so look for a stored response first and store ours last.
    Handled earlier = co_await store_response(api, who, idempotency_key, std::string());
    if (earlier || earlier.error().code != Code::not_found) co_return earlier;
  }
  VCP_CO_TRY(first);
  const auto retried = co_await retry_stages(api, who, std::move(*first), asked, progress);
  if (!retried && progress.pauses_at(retried.error())) {
    const RetriedStages paused{.next_cursor = progress.cursor(), .report = asked.report()};
    co_return json_response(protocol::to_json(paused, Empty::written));
  }
  VCP_CO_TRY(retried);
  std::string body = protocol::to_json(*retried, Empty::written);
  co_return co_await store_response(api, who, idempotency_key, std::move(body));
}

Result<FirstStage> named_task_stage(State& api, const Request& request) {
  VCP_TRY_ASSIGN(const auto task, find_task(api, request));
  if (task->spec->set) {
    return fail(Code::conflict, "the task belongs to set " + task->spec->set->set.to_string() +
                                    "; retry that set with its dependents");
  }
  if (!server::is_unsuccessful(*task)) {
    return fail(Code::conflict, "the task is " + std::string(to_string(task->status)) +
                                    ", not failed or cancelled");
  }
  return FirstStage{.stage = {.id = {task->id.bytes}}, .owner = task->spec->owner};
}

Result<FirstStage> named_set_stage(State& api, const Request& request) {
  VCP_TRY_ASSIGN(const auto set, find_set(api, request));
  return FirstStage{.stage = {.id = {set->id.bytes}, .is_set = true}, .owner = set->spec.owner};
}

Async<Handled> retry_task_dependents(State& api, Request& request, Query query) {
  return retry_with_dependents(api, request, std::move(query), named_task_stage(api, request));
}

Async<Handled> retry_set_dependents(State& api, Request& request, Query query) {
  return retry_with_dependents(api, request, std::move(query), named_set_stage(api, request));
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
                           "cancelled. 422 if the task itself cannot be submitted again.",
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
