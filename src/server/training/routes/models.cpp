// SPDX-License-Identifier: Apache-2.0
// Uploads the first global model of a job, and downloads any of them.
#include "models.hpp"

#include "access.hpp"
#include "content/routes/content.hpp"
#include "declaration.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "training/commands.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Request;
using server::FlModel;
using server::FlState;

namespace {

constexpr Roles kFlTrainers{Role::admin, Role::submitter, Role::reader, Role::fl_client,
                            Role::node};
constexpr std::string_view kRoundHeader = "X-FL-Round";

constexpr Parameter kModelRound{
    "round", param::Integer{.least = 1},
    "Return the model that this round trains from, instead of the newest."};

constexpr Parameter kBestModel{"best", param::Flag{},
                               "Return the model that the job's `keep_best` has chosen."};

Result<const FlModel*> find_best_model(const Request& request, const server::FlJob& job) {
  if (!job.terms.keep_best) return fail(Code::conflict, "the job was created without keep_best");
  // Each change of the choice would tell a client something about the others' evaluations.
  if (!kReaders.contains(request.principal.role) && job.state != FlState::completed) {
    return fail(Code::conflict, "clients get the best model once the job has completed");
  }
  if (job.choice) return &job.choice->model;
  return fail(Code::not_found,
              "no evaluation has the metric " + json::quote(job.terms.keep_best->metric) + " yet");
}

Result<const FlModel*> find_asked_model(const Request& request, const Query& query,
                                        const server::FlJob& job) {
  VCP_TRY_ASSIGN(const auto round, query.get(kModelRound));
  VCP_TRY_ASSIGN(const bool wants_best, query.get(kBestModel));
  if (wants_best && round != 0) return fail_field("?best", "cannot be combined with round");
  if (wants_best) return find_best_model(request, job);
  if (const FlModel* const model = job.model(round == 0 ? job.round : round)) return model;
  return not_found("model: it does not exist yet, or is no longer kept");
}

Error too_large(std::uint64_t max_bytes) {
  return {.code = Code::too_large,
          .message = "the file must not exceed " + std::to_string(max_bytes) + " bytes"};
}

/// Rejects a body whose Content-Length is too large before any of it is read.
Result<> check_length(const Request& request, std::uint64_t max_bytes) {
  const std::uint64_t length = leading_number(request.header("Content-Length")).value_or(0);
  if (length > max_bytes) return std::unexpected(too_large(max_bytes));
  return {};
}

Async<Handled> put_fl_model(State& api, Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, exchange.request()));
  if (job.job->state != FlState::waiting) {
    co_return fail(Code::conflict, "the job already has its first model");
  }
  fl::IncomingModel incoming(job.job->terms.tensors);
  VCP_CO_TRY_ASSIGN(const auto received,
                    co_await receive_model(api, exchange, job.job->owner, std::move(incoming),
                                           api.limits.fl_model_bytes));
  const server::SetFlModel command{
      .id = job.job->id,
      .model = received.file(),
      .parameters = received.layout.parameters(),
      .warnings = fl::warn_of_untrained(received.layout, job.job->terms.tensors)};
  VCP_CO_TRY_ASSIGN(auto started,
                    co_await api.coordinator.send(command, token_of(exchange.request().principal)));
  VCP_CO_TRY_ASSIGN(auto response, co_await show_fl_job(api, exchange.request(), started));
  response.status = 201;
  response.headers.emplace_back("Location", exchange.request().path);
  co_return response;
}

Async<Result<>> get_fl_model(State& api, Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, exchange.request()));
  VCP_CO_TRY(query.check());
  // Not every client announces itself, but none can train without the model.
  if (only_client(exchange.request().principal) && view.job->state != FlState::completed) {
    VCP_CO_TRY(check_declared(query, view.job->terms));
  }
  VCP_CO_TRY_ASSIGN(const FlModel* const model,
                    find_asked_model(exchange.request(), query, *view.job));
  VCP_CO_TRY(co_await api.coordinator.durable(view.commit));
  ContentHead head{.media_type = kSafetensors,
                   .headers = {{std::string(kRoundHeader), std::to_string(model->round)}}};
  co_return co_await send_content(api, exchange, model->file.digest, model->file.size,
                                  std::move(head));
}

}  // namespace

Async<Result<ReceivedModel>> receive_model(State& api, Exchange& exchange, const std::string& owner,
                                           fl::IncomingModel incoming, std::uint64_t max_bytes) {
  VCP_CO_TRY(check_length(exchange.request(), max_bytes));
  std::uint64_t size = 0;
  std::optional<fl::Layout> layout;
  CheckPart check = [&](std::string_view part) -> Result<> {
    if (!part.empty()) {
      const Result<> fine = incoming.append(part);
      size += part.size();
      return fine && size > max_bytes ? std::unexpected(too_large(max_bytes)) : fine;
    }
    VCP_TRY_ASSIGN(auto whole, incoming.finish());
    layout = std::move(whole);
    return {};
  };
  VCP_CO_TRY_ASSIGN(auto received,
                    co_await receive_content(api, exchange, owner, std::move(check)));
  co_return ReceivedModel{
      .pin = std::move(received.pin), .size = received.size, .layout = std::move(*layout)};
}

void add_fl_model_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add(
      {.method = Method::put,
       .path = "/api/v1/fl/jobs/{id}/model",
       .roles = kSubmitters,
       .summary = "Upload the first global model and open round 1; 409 if it already has one",
       .parameters = {kFlJobId},
       .body = Body::bytes(endpoints.limits().fl_model_bytes, {kSafetensors, kBytes}),
       .success = {.status = 201, .schema = "FlJob"},
       .errors = {409},
       .handler = put_fl_model});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/fl/jobs/{id}/model",
       .roles = kFlTrainers,
       .summary = "The newest global model, the best, or the one that a round trains from",
       .detail =
           "`X-FL-Round` has the number of the round that trains from it; after the last round, "
           "that is `rounds` + 1. 404 if the model does not exist yet or is no longer kept. With "
           "`best`, 409 if the job has no `keep_best`, and for a client until the job has "
           "completed.",
       .parameters = {kFlJobId, kModelRound, kBestModel, kRecordPrivacy},
       .success = {.media_type = kSafetensors, .ranges = true},
       .errors = {409},
       .handler = get_fl_model});
}

}  // namespace vcp::rest
