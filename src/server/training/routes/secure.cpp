// SPDX-License-Identifier: Apache-2.0
// Relays the messages of secure aggregation.
#include "access.hpp"
#include "content/routes/content.hpp"
#include "declaration.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "training/secure/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Request;
using server::AcceptSecureMessage;
using server::SecureMessage;
using server::SecurePrompt;

namespace {

constexpr std::uint64_t kMaxSecureMessageBytes = 32 << 10;

constexpr Parameter kSecureAttempt{"attempt", param::Integer{.least = 1},
                                   "The attempt that the prompt named."};
constexpr Parameter kUploadMessage{"message", param::String{.may_be_empty = false},
                                   "Required: the client's `FlSecureMessage`, as JSON."};

struct CharterResponse {
  std::string_view text = {};
};

template <class Visitor>
void describe(Visitor& visit, const CharterResponse& r) {
  visit(r.text, {.name = "text",
                 .help = "The job's id, first model and settings, as JSON. Each site computes the "
                         "SHA-256 of this text itself, and compares it with the other sites."});
}

struct PromptResponse {
  SecurePrompt prompt = {};
  Digest model = {};
};

template <class Visitor>
void describe(Visitor& visit, const PromptResponse& r) {
  const server::FlJob& job = *r.prompt.job;
  // Clients of release 0.3.0 would train if they stayed for an early evaluation.
  const bool is_over =
      job.state == server::FlState::completed && (!job.is_collecting() || job.evaluates_early());
  visit(job.state, {.name = "state", .schema = "FlState"});
  visit(is_over, {.name = "finished",
                  .help = "Whether the job has completed, and wants nothing more except as "
                          "`evaluation_only` says."});
  visit(job.evaluates_early(), {.name = "evaluation_only",
                                .help = "Whether the job has ended before its last round, and this "
                                        "attempt only sums the evaluation of `model`."});
  visit(true,
        {.name = "counts_clients",
         .help = "Whether the coordinator understands totals in which clients count themselves."});
  visit(job.round, {.name = "round"});
  visit(job.secure->attempt,
        {.name = "attempt", .help = "Rises with each round, and when a round is repeated."});
  visit(r.model, {.name = "model", .help = "The model that the round trains from."});
  visit(job.secure->step, {.name = "step"});
  visit(r.prompt.awaited,
        {.name = "awaited", .help = "Whether the step wants this client's message now."});
  visit(r.prompt.messages, {.name = "messages",
                            .help = "The earlier messages that an awaited client needs.",
                            .schema = "FlSecureMessage"});
}

Async<Handled> get_fl_charter(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY(server::check_has_charter(*view.job));
  VCP_CO_TRY(co_await api.coordinator.durable(view.commit));
  co_return json_response(protocol::to_json(CharterResponse{view.job->secure->charter}));
}

Async<Handled> get_fl_prompt(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY(server::check_has_charter(*view.job));
  VCP_CO_TRY_ASSIGN(const auto client, sender_of(request, query));
  PromptResponse response;
  VCP_CO_TRY_ASSIGN(response.prompt, api.views.fl_jobs.prompt(view.job->id, client));
  response.model = response.prompt.job->models.back().file.digest;
  VCP_CO_TRY(co_await api.coordinator.durable(response.prompt.commit));
  co_return json_response(protocol::to_json(response, Empty::written));
}

Result<AcceptSecureMessage> parse_secure_message(const Request& request, const server::FlJob& job,
                                                 std::string_view text) {
  const auto attempt = kSecureAttempt.in_path(request);
  if (!attempt) return not_found("attempt");
  VCP_TRY_ASSIGN(auto message, read_body<SecureMessage>(text));
  if (only_client(request.principal).value_or(message.client) != message.client) {
    return fail(Code::forbidden, "this token is for another client");
  }
  return AcceptSecureMessage{.id = job.id, .attempt = *attempt, .message = std::move(message)};
}

Async<Handled> put_fl_message(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const auto command, parse_secure_message(request, *view.job, request.body));
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
  co_return no_content();
}

Async<Handled> put_fl_masked_update(State& api, Exchange& exchange, Query query) {
  const Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const auto text, query.require(kUploadMessage));
  VCP_CO_TRY_ASSIGN(auto command, parse_secure_message(request, *view.job, text));
  VCP_CO_TRY(server::check_attempt(*view.job, command.attempt));
  VCP_CO_TRY_ASSIGN(command.record_epsilon, read_claim(query, view.job->terms));
  const std::uint64_t expected = view.job->secure->upload_bytes;
  std::uint64_t size = 0;
  CheckPart check = [&](std::string_view part) -> Result<> {
    size += part.size();
    if (size <= expected) return {};
    return fail(Code::too_large, "the file must not exceed " + std::to_string(expected) + " bytes");
  };
  VCP_CO_TRY_ASSIGN(const auto received,
                    co_await receive_content(api, exchange, view.job->owner, std::move(check)));
  command.file = server::StoredFile{.digest = received.pin.digest(), .size = received.size};
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
  co_return no_content();
}

void define_fl_secure_schemas(Endpoints& endpoints) {
  const auto job = std::make_shared<server::FlJob>();
  job->secure.emplace();
  endpoints.define("FlSecure", request_schema("Secure aggregation: the coordinator sees only sums.",
                                              server::SecureTerms{}));
  endpoints.define("FlCharter", response_schema("", CharterResponse{}));
  endpoints.define("FlSecurePrompt", response_schema("", PromptResponse{.prompt = {.job = job}}));
  endpoints.define("FlSecureMessage", request_schema("", SecureMessage{}));
}

}  // namespace

void add_fl_secure_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/secure/charter",
                 .roles = kFlReaders,
                 .summary = "A secure job's charter; 409 for other jobs and before the first model",
                 .parameters = {kFlJobId},
                 .success = {.schema = "FlCharter"},
                 .errors = {409},
                 .handler = get_fl_charter});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/secure/prompt",
                 .roles = kFlSites,
                 .summary = "What a secure job wants from a client next",
                 .parameters = {kFlJobId, kClientId},
                 .success = {.schema = "FlSecurePrompt"},
                 .errors = {409},
                 .handler = get_fl_prompt});
  endpoints.add({.method = Method::put,
                 .path = "/api/v1/fl/jobs/{id}/secure/attempts/{attempt}/message",
                 .roles = kFlSites,
                 .summary = "Send a client's signed message for a step of secure aggregation",
                 .detail = "409 if the step is not waiting for it, or the job is paused.",
                 .parameters = {kFlJobId, kSecureAttempt},
                 .body = Body::json("FlSecureMessage", kMaxSecureMessageBytes),
                 .success = {.status = 204},
                 .errors = {409},
                 .handler = put_fl_message});
  endpoints.add({.method = Method::put,
                 .path = "/api/v1/fl/jobs/{id}/secure/attempts/{attempt}/update",
                 .roles = kFlSites,
                 .summary = "Send a client's masked update, with the message that has its hash",
                 .detail = "409 if the step is not waiting for it, or the job is paused.",
                 .parameters = {kFlJobId, kSecureAttempt, kUploadMessage, kRecordEpsilon},
                 .body = Body::bytes(endpoints.limits().fl_model_bytes, {kBytes}),
                 .success = {.status = 204},
                 .errors = {409, 507},
                 .handler = put_fl_masked_update});
  define_fl_secure_schemas(endpoints);
}

}  // namespace vcp::rest
