// SPDX-License-Identifier: Apache-2.0

#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "submission.hpp"
#include "tasks.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::StoredResponse;

namespace {

/// Waits for the new task to end and updates the response body. If that fails, the original body is
/// kept, because the task has been created regardless.
Async<void> await_end(WatchState& api, const Request& request, Duration wait,
                      StoredResponse& answer) {
  const auto task = co_await wait_for_task(api, request, *TaskId::parse(answer.subject), wait);
  if (!task) co_return;
  auto shown = co_await render_with_output(api, *task);
  if (shown) answer.body = std::move(*shown);
}

Async<Handled> post_task(WatchState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto& idempotency_key, idempotency_key_of(request));
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kTaskWait));

  std::optional<InFlightKeys::Hold> hold;
  if (idempotency_key) {
    VCP_CO_TRY_ASSIGN(auto held, api.keys.hold(*idempotency_key));
    hold.emplace(std::move(held));
  }

  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  VCP_CO_TRY_ASSIGN(auto&& submission, parse_submission(body));
  // A reused result is there at once, but the stored response cannot hold its output.
  const bool may_have_ended = submission.spec.reuse;
  auto prepared = prepare_now(api, request.principal, submission);
  if (!prepared) prepared = co_await prepare(api, request.principal, std::move(submission));
  VCP_CO_TRY_ASSIGN(auto&& created,
                    co_await api.coordinator.create(*prepared, render_new_task,
                                                    token_of(request.principal), idempotency_key));
  if (wait > Duration::zero() || may_have_ended) {
    co_await await_end(api, request, wait, created.response);
  }
  co_return created_response(std::move(created), kTaskLocation);
}

constexpr std::string_view kTaskSubmission =
    "Has one of `module_id`, `module`, `wasm_module` and `circuit_id`, and at most one of "
    "`inputs`, `input` "
    "and `input_blob`. `args`, `argv` and `env` may have 1024 entries and 64 KiB together.";

constexpr std::string_view kVerification =
    "How the result is verified. `none`: accept the result of any node. `quorum`: accept the "
    "result that several nodes agree on. `recheck`: the coordinator runs the task again. `auto`: "
    "the cheapest of these for which the probability of a wrong result is at most `max_wrong`. "
    "`proof`: require a zero-knowledge proof.";

Schema binding_schema() {
  return Schema::string()
      .pattern(
          "^(any|literal:(0|[1-9][0-9]*)|"
          R"((module_sha256|input_sha256|output_sha256|task_id)\.(hi|lo)|)"
          R"(output\[(0|[1-9][0-9]*)\])$)")
      .help(
          "What a public signal must be. `hi` and `lo` are the first and last 16 bytes of a hash "
          "as a big-endian number; for `task_id`, of the SHA-256 of the id as text. `output[i]` is "
          "element i of the output, parsed as a JSON array of at most 4 MiB: an integer below the "
          "order of BN254's scalar field. `literal:N` is the decimal number N, and `any` allows "
          "anything.");
}

}  // namespace

void add_submit_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks",
                 .roles = kSubmitters,
                 .summary = "Submit a task",
                 .detail = "Returns 201 once the task is on disk or, with `wait`, when it has "
                           "ended or the time is up.",
                 .parameters = {kTaskWait},
                 .body = Body::json("TaskSubmission", endpoints.limits().body_bytes),
                 .success = {.status = 201, .schema = "TaskInfo"},
                 .long_poll = true,
                 .handler = post_task});

  endpoints.define("TaskSubmission", request_schema(kTaskSubmission, model::TaskSpec{}, Sources{}));
  endpoints.define("Requirements", request_schema("Which nodes may run the task, and for how long.",
                                                  model::Requirements{}));
  endpoints.define("TaskLimits", request_schema("", model::Limits{}));
  endpoints.define("Verification", request_schema(kVerification, model::Verification{}));
  endpoints.define("Binding", binding_schema());
}

}  // namespace vcp::rest
