// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "access.hpp"
#include "modules/routes/modules.hpp"
#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "tasks/watches.hpp"
#include "terms.hpp"
#include "training/commands.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using server::FlJobView;
using server::FlState;
using server::FlTerms;
using server::StoredResponse;

namespace {

constexpr Parameter kFlState{"state", param::Choice<FlState>{"FlState"},
                             "Only jobs in this state."};

constexpr Parameter kFlJobWait{"wait", param::Seconds{.greatest = 3'600},
                               "How long to wait for the job to complete or pause."};

struct FlExtension {
  std::uint64_t rounds = 1;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlExtension> auto& r) {
  visit(r.rounds, {.name = "rounds",
                   .help = "The new total, including the rounds that are done.",
                   .least = 1,
                   .greatest = server::kMaxFlRounds,
                   .required = true});
}

/// Sends a command for the job named in the path, and responds with the updated job.
template <server::Command Change>
Async<Handled> change_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  const Change command{job.job->id};
  VCP_CO_TRY_ASSIGN(auto changed, co_await api.coordinator.send(command));
  co_return co_await show_fl_job(api, request, changed);
}

Async<Handled> extend_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const auto asked, read_body<FlExtension>(request.body));
  const server::ExtendFlJob command{.id = job.job->id, .rounds = asked.rounds};
  VCP_CO_TRY_ASSIGN(auto changed, co_await api.coordinator.send(command));
  co_return co_await show_fl_job(api, request, changed);
}

/// Checks that nodes can train with the job's module, if it names one, and notes the features that
/// they need for it.
Async<Result<>> prepare_trainer(State& api, const std::string& owner, FlTerms& terms) {
  if (!terms.trainer) co_return Result<>();
  if (!api.views.modules.find_usable(owner, terms.trainer->module)) {
    co_return fail_field("/client/module_id", "there is no such module");
  }
  VCP_CO_TRY_ASSIGN(const auto info, co_await module_info(api, terms.trainer->module));
  terms.trainer->features = features_for(*info);
  if (info->abi == wasm::Abi::wasi_command) co_return Result<>();
  co_return fail_field("/client/module_id", "must be a wasi-command, because it reads files");
}

Async<Result<server::CreateFlJob>> prepare_fl_job(State& api, const std::string& owner,
                                                  json::Value body) {
  VCP_CO_TRY_ASSIGN(auto asked, parse_fl_job(body, api.limits));
  VCP_CO_TRY(co_await prepare_trainer(api, owner, asked.terms));
  co_return server::CreateFlJob{
      .owner = owner, .terms = std::move(asked.terms), .plan = std::move(asked.plan)};
}

StoredResponse render_new_job(const FlJobView& job) {
  return {.status = 201, .body = render_fl_job(job), .subject = job.job->id.to_string()};
}

Async<Handled> post_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(request));
  json::Document document;
  VCP_CO_TRY_ASSIGN(const auto body, document.parse(request.body));
  auto command = co_await prepare_fl_job(api, request.principal.owner, body);
  VCP_CO_TRY_ASSIGN(const auto created,
                    co_await api.coordinator.create(command, render_new_job,
                                                    token_of(request.principal), idempotency_key));
  co_return created_response(created, "/api/v1/fl/jobs/");
}

Async<Handled> list_fl_jobs(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto state, query.get(kFlState));
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto before, asked.id<FlJobId>());
  auto jobs =
      api.views.fl_jobs.list(visible_owner(request.principal), state, before, asked.limit + 1);
  std::uint64_t newest = 0;
  for (FlJobView& job : jobs) {
    api.views.fl_jobs.add_awaited(job, fl_token_holders(api, job.job->id));
    newest = std::max(newest, job.commit);
  }
  VCP_CO_TRY(co_await api.coordinator.durable(newest));

  Pager pager(asked.limit);
  for (const FlJobView& job : jobs) {
    if (pager.end_if_full()) break;
    pager.add(render_fl_job(job), job.job->id.to_string());
  }
  co_return pager.response(request);
}

Async<Handled> get_fl_job(WatchState& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto wait, query.get(kFlJobWait));
  if (wait > Duration::zero()) {
    VCP_CO_TRY_ASSIGN(const auto before, find_fl_job(api, request));
    VCP_CO_TRY(co_await api.watches.at_rest(before.job->id, wait, request.abandoned));
  }
  VCP_CO_TRY_ASSIGN(auto job, find_fl_job(api, request));
  co_return co_await show_fl_job(api, request, job);
}

Async<Handled> delete_fl_job(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  const server::DeleteFlJob command{job.job->id};
  VCP_CO_TRY(co_await api.coordinator.send(command));
  co_return no_content();
}

constexpr std::string_view kTrainer =
    "Lets mesh nodes take part. In each round, as many nodes as are still needed run this module, "
    "a `wasi-command`. It reads the global model from standard input and the node's data "
    "from /data. Its output is the update, with `num_samples` in the metadata.";

constexpr std::string_view kPrivacy =
    "Central differential privacy for clients. With `noise_multiplier` alone there is no budget. "
    "With `epsilon` alone, the noise is chosen so that all rounds fit. With both, `epsilon` is the "
    "budget.";

constexpr std::string_view kRecordPrivacyHelp =
    "Differential privacy for each record. Clients clip each record's gradient, add noise and keep "
    "their own accounts. They send no metrics, and 1 as `num_samples`.";

constexpr std::string_view kTensors =
    "Tensors that are not ordinary weights, by names in which `*` matches any text. Each name must "
    "match a tensor, and the first list that matches applies. The statistics of batch "
    "normalisation need not be listed if they have their usual names.";

constexpr std::string_view kKeepBest =
    "Keeps the best model by the mean of an evaluation metric. Rounds are compared only if the "
    "same "
    "clients have evaluated them. Otherwise the one with more clients wins, and then the one with "
    "more samples. Not for private jobs.";

void define_fl_job_schemas(Endpoints& endpoints) {
  endpoints.define("FlJobRequest", request_schema("", FlRequest{}));
  endpoints.define("FlTrainer", request_schema(kTrainer, server::FlTrainer{}));
  endpoints.define("FlStrategy", request_schema("The name of an aggregation rule, together with "
                                                "its parameters, which are numbers. Responses "
                                                "include the defaults.",
                                                fl::Strategy{}));
  endpoints.define("FlPrivacy", request_schema(kPrivacy, fl::Privacy{}));
  endpoints.define("FlRecordPrivacy", request_schema(kRecordPrivacyHelp, fl::RecordPrivacy{}));
  endpoints.define("FlKeepBest", request_schema(kKeepBest, server::FlKeepBest{}));
  endpoints.define("FlTensors", request_schema(kTensors, fl::TensorRoles{}));
  endpoints.define("FlExtension", request_schema("", FlExtension{}));
  endpoints.define("FlJobList", list_schema("FlJob"));
  endpoints.define("FlState", Schema::choice(names_of(FlState{})));
  define_fl_response_schemas(endpoints);
}

}  // namespace

void add_fl_job_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/fl/jobs",
                 .roles = kSubmitters,
                 .summary = "Create a job, which then waits for its first model",
                 .body = Body::json("FlJobRequest"),
                 .success = {.status = 201, .schema = "FlJob"},
                 .handler = post_fl_job});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs",
                 .roles = kReaders,
                 .summary = "List jobs, newest first",
                 .parameters = {kFlState, kLimit, kCursor},
                 .success = {.schema = "FlJobList", .paged = true},
                 .handler = list_fl_jobs});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}",
                 .roles = kFlReaders,
                 .summary = "A job",
                 .parameters = {kFlJobId, kFlJobWait},
                 .lenient_query = true,
                 .success = {.schema = "FlJob", .etag = true},
                 .long_poll = true,
                 .handler = get_fl_job});
  endpoints.add(
      {.method = Method::del,
       .path = "/api/v1/fl/jobs/{id}",
       .roles = kSubmitters,
       .summary = "Delete a job with its models and updates, and revoke its clients' tokens",
       .parameters = {kFlJobId},
       .success = {.status = 204},
       .handler = delete_fl_job});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/fl/jobs/{id}/pause",
                 .roles = kSubmitters,
                 .summary = "Pause a job; 409 before its first model and after it has ended",
                 .detail = "Updates that were accepted are kept.",
                 .parameters = {kFlJobId},
                 .body = Body::ignored(),
                 .success = {.schema = "FlJob"},
                 .errors = {409},
                 .handler = change_job<server::PauseFlJob>});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/fl/jobs/{id}/resume",
                 .roles = kSubmitters,
                 .summary = "Resume a job; 409 before its first model and after it has ended",
                 .detail = "The open round's timeout starts again.",
                 .parameters = {kFlJobId},
                 .body = Body::ignored(),
                 .success = {.schema = "FlJob"},
                 .errors = {409},
                 .handler = change_job<server::ResumeFlJob>});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/fl/jobs/{id}/stop",
                 .roles = kSubmitters,
                 .summary = "Complete a job now and keep its models; 409 before its first model",
                 .detail = "The open round's updates count only if the job is extended later. A "
                           "secure job discards them, and has its last model evaluated.",
                 .parameters = {kFlJobId},
                 .body = Body::ignored(),
                 .success = {.schema = "FlJob"},
                 .errors = {409},
                 .handler = change_job<server::StopFlJob>});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/fl/jobs/{id}/extend",
                 .roles = kSubmitters,
                 .summary = "Give a job more rounds; 409 if its privacy budget does not cover them",
                 .detail = "A job that has completed or was stopped runs again. 409 for a secure "
                           "job whose last model has been evaluated.",
                 .parameters = {kFlJobId},
                 .body = Body::json("FlExtension"),
                 .success = {.schema = "FlJob"},
                 .errors = {409},
                 .handler = extend_fl_job});

  define_fl_job_schemas(endpoints);
}

}  // namespace vcp::rest
