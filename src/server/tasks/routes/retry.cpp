// SPDX-License-Identifier: Apache-2.0
#include <unordered_set>

#include "checkpoints/routes/retry_request.hpp"
#include "content/routes/content.hpp"
#include "proved_calls.hpp"
#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/responses.hpp"
#include "submission.hpp"
#include "tasks.hpp"
#include "tasks/retries.hpp"
#include "vcp/base/try.hpp"
#include "vcp/scheduler/predecessors.hpp"

namespace vcp::rest {

using http::Request;
using model::Task;

namespace {

/// Removes deleted tasks and sets from `after`. Those whose files are still needed are kept, so
/// that the submission is rejected.
void drop_deleted_predecessors(const server::Views& views, model::TaskSpec& spec) {
  if (spec.after.is_default()) return;
  std::unordered_set<model::WorkId> lenders;
  if (spec.borrowed) {
    for (const model::BorrowedFiles& files : *spec.borrowed) lenders.insert(files.from);
  }
  model::After after = *spec.after;
  std::erase_if(after.work, [&](const model::WorkId& id) {
    if (lenders.contains(id) || views.sets.find({id.bytes})) return false;
    const auto task = views.tasks.find({id.bytes});
    return task && !*task;
  });
  if (after.work.empty()) after = {};
  spec.after = std::move(after);
}

/// Makes sure that the retry of a suspect task really runs, and does not rest on a caught node
/// again.
void distrust_earlier_answers(model::TaskSpec& spec) {
  // With any probability above 0, the coordinator checks every result of a node on probation.
  constexpr double kLeastRecheckProbability = 0.001;
  spec.seed = spec.randomness();  // `reuse` implies a seed, which the retry must keep.
  spec.reuse = false;
  model::Verification& asked = spec.verification;
  if (asked.mode == model::VerificationMode::none ||
      (asked.mode == model::VerificationMode::recheck && asked.probability == 0)) {
    asked.mode = model::VerificationMode::recheck;
    asked.probability = kLeastRecheckProbability;
  }
}

Async<Result<server::RetryTask>> prepare_named_retry(State& api, const Request& request,
                                                     const RetryRequest& asked) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  co_return co_await prepare_retry(api, request.principal, task, asked, /*follows_retries=*/false);
}

struct RetryRenderer {
  const RetryRequest& asked;

  server::StoredResponse operator()(const model::TaskPtr& task) const {
    server::StoredResponse response = render_new_task(task);
    response.body = asked.with_report(std::move(response.body));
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
  if (shown) response.body = asked.with_report(std::move(*shown));
}

Async<Handled> retry_task(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(const auto asked, RetryRequest::read(request.body));
  auto prepared = co_await prepare_named_retry(api, request, asked);
  const RetryRenderer render{asked};
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(prepared, render, token_of(request.principal),
                                                    idempotency_key));
  co_await add_reused_output(api, asked, created.response);
  co_return created_response(std::move(created), kTaskLocation);
}

}  // namespace

Async<Result<Submission>> submission_of(State& api, const Task& task) {
  Submission again{.spec = without_call(*task.spec),
                   .wasm_module = {},
                   .input_blob = {},
                   .keeps_private = task.spec->is_private(),
                   .salt = given_salt(*task.spec)};
  // Otherwise, deleting the predecessor that failed would let the task run without it.
  if (!scheduler::was_stopped_by_predecessor(task))
    drop_deleted_predecessors(api.views, again.spec);
  const model::Payload& input = task.spec->input;
  if (input.content && api.views.blobs.find(task.spec->owner, *input.content)) {
    again.input_blob = *input.content;
    co_return again;
  }
  VCP_CO_TRY_ASSIGN(auto bytes, co_await read_payload(api, input));
  again.spec.input = {.bytes = std::move(bytes), .content = {}, .size = input.size};
  co_return again;
}

Async<Result<server::RetryTask>> prepare_retry(State& api, http::Principal who, model::TaskPtr task,
                                               const RetryRequest& asked, bool follows_retries) {
  if (!is_final(task->status)) co_return fail(Code::conflict, "the task has not ended");
  if (task->spec->training) {
    co_return fail(Code::conflict, "a training task can only be retried by its job");
  }
  if (task->next) {
    co_return fail(Code::conflict,
                   "the run has continued, so this segment cannot be repeated; if a later one "
                   "failed, retry the run's set");
  }
  VCP_CO_TRY_ASSIGN(auto submission, co_await submission_of(api, *task));
  submission.spec.set.reset();  // the original task keeps its place in the set
  const bool is_suspect = api.views.offenders.is_suspect(*task);
  if (is_suspect) distrust_earlier_answers(submission.spec);
  VCP_CO_TRY(server::borrow_again(api.views, submission.spec));
  if (follows_retries) {
    VCP_CO_TRY(server::follow_retries(api.views, submission.spec));
  }
  VCP_CO_TRY(asked.change(submission.spec));
  who.owner = task->spec->owner;
  VCP_CO_TRY_ASSIGN(auto submit, co_await prepare(api, who, std::move(submission)));
  VCP_CO_TRY_ASSIGN(auto start, co_await asked.find_start(api, task, submit.spec));
  server::RetryTask retry{.submit = std::move(submit), .start = std::move(start)};
  if (is_suspect || server::is_retry_noted(*task)) retry.replaced = task->id;
  co_return retry;
}

void add_retry_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/tasks/{id}/retry",
       .roles = kSubmitters,
       .summary = "Submit an ended task again; 409 if it has not ended",
       .detail = "Creates a new task with the same owner, outside any set. The retry of a "
                 "`suspect` task reuses no result, and the coordinator checks it if a node on "
                 "probation runs it. 409 also for a "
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
