// SPDX-License-Identifier: Apache-2.0
// Receives the updates of clients, and shows rounds.
#include <cmath>

#include "access.hpp"
#include "declaration.hpp"
#include "engine/local_content.hpp"
#include "models.hpp"
#include "render.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/responses.hpp"
#include "state/training/metrics.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Request;
using server::Contents;
using server::Created;
using server::FlJob;
using server::FlJobView;
using server::FlModel;
using server::FlRound;
using server::FlState;
using server::FlUpdate;
using server::StoredFile;
using server::StoredResponse;
using store::ContentStore;

namespace {

constexpr Roles kFlClients{Role::admin, Role::submitter, Role::fl_client, Role::node};

constexpr Parameter kNumSamples{
    "num_samples", param::Integer{.least = 1, .greatest = fl::kMaxSamples},
    "How many samples the client trained on. Required here or in the file's metadata."};
constexpr Parameter kUpdateKind{
    "kind",
    param::ChoiceOr<fl::Kind>{.fallback = fl::Kind::weights,
                              .complaint = "must be weights or delta"},
    "Whether the file has the client's model, or its difference from the round's. The file's "
    "metadata may state it instead."};

Result<fl::Layout> read_layout(const ContentStore& files, const StoredFile& model,
                               const fl::TensorRoles& roles) {
  VCP_TRY_ASSIGN(const auto prefix, files.read(model.digest, 0, fl::kLengthBytes));
  VCP_TRY_ASSIGN(const auto length, fl::parse_header_length(prefix));
  VCP_TRY_ASSIGN(const auto header, files.read(model.digest, fl::kLengthBytes, length));
  VCP_TRY_ASSIGN(auto layout, fl::parse_header(header));
  VCP_TRY(fl::assign_roles(layout, roles));
  return layout;
}

/// Reads `num_samples` and `kind` from the query, falling back to the file's metadata. `metadata`
/// is empty until the file has arrived. `num_samples` stays 0 if neither has it.
Result<> read_terms(const Query& query, const std::map<std::string, std::string>& metadata,
                    const FlJob& job, FlUpdate& update) {
  const auto find = [&](std::string_view name) -> std::optional<std::string_view> {
    if (const auto told = query.find(name)) return told;
    const auto found = metadata.find(std::string(name));
    if (found == metadata.end()) return std::nullopt;
    return found->second;
  };
  if (const auto samples = find(kNumSamples.name)) {
    auto for_this_job = kNumSamples;
    for_this_job.type.greatest = job.terms.max_samples.value_or(fl::kMaxSamples);
    VCP_TRY_ASSIGN(update.num_samples, for_this_job.parse(*samples));
  }
  if (const auto kind = find(kUpdateKind.name)) {
    VCP_TRY_ASSIGN(update.kind, kUpdateKind.parse(*kind));
  }
  return {};
}

/// Parses the properties of an update that are known before its file arrives.
Result<FlUpdate> parse_update(const Request& request, const Query& query, const FlJob& job,
                              std::uint64_t round) {
  VCP_TRY_ASSIGN(auto client, sender_of(request, query));
  FlUpdate update{.client = std::move(client),
                  .round = round,
                  .file = {},
                  .num_samples = 0,
                  .kind = kUpdateKind.type.fallback};
  VCP_TRY(read_terms(query, {}, job, update));
  return update;
}

/// Returns the L2 norm of the update's difference from the model, which a private job must be able
/// to clip.
Result<double> measure_norm(State& api, const FlUpdate& update, const StoredFile& model,
                            const server::FlTerms& terms) {
  const ContentStore& files = api.contents.files();
  const fl::Update measured{.client_id = update.client,
                            .file = files.path(update.file.digest),
                            .num_samples = update.num_samples,
                            .kind = update.kind};
  VCP_TRY_ASSIGN(const auto norms,
                 fl::update_norms(files.path(model.digest), measured, fl::serial(), terms.tensors));
  if (terms.privacy && !(std::isfinite(norms.l1) && std::isfinite(norms.l2))) {
    return fail(Code::invalid, "the norm of the update is not finite");
  }
  return norms.l2;
}

struct ReceivedUpdate {
  Contents::Pin pin;
  std::vector<std::string> ignored_metrics;
};

/// Receives the update's file, and completes `update` with its metadata and norm.
Async<Result<ReceivedUpdate>> receive_update(State& api, Exchange& exchange, const Query& query,
                                             const FlJob& job, FlUpdate& update) {
  const FlModel* const model = job.model(update.round);
  if (model == nullptr) co_return fail(Code::conflict, "the model of this round is not stored");
  VCP_CO_TRY_ASSIGN(const auto kept_model, co_await server::keep_local(api, model->file.digest));
  server::Pool& pool = api.pools.quick;
  VCP_CO_TRY_ASSIGN(auto expected, co_await pool.run([&] {
    return read_layout(api.contents.files(), model->file, job.terms.tensors);
  }));
  fl::IncomingModel incoming(std::move(expected));
  VCP_CO_TRY_ASSIGN(auto received,
                    co_await receive_model(api, exchange, job.owner, std::move(incoming),
                                           job.terms.max_update_bytes));
  update.file = received.file();
  VCP_CO_TRY(read_terms(query, received.layout.metadata, job, update));
  if (update.num_samples == 0) {
    co_return fail_field("?num_samples", "missing: set it in the query or in the file's metadata");
  }
  server::ReportedMetrics metrics = server::read_metrics(received.layout.metadata);
  if (job.terms.takes_metrics()) update.metrics = std::move(metrics.kept);
  VCP_CO_TRY_ASSIGN(const auto kept_update, co_await server::keep_local(api, update.file.digest));
  VCP_CO_TRY_ASSIGN(const auto norm, co_await pool.carry_on([&] {
    return measure_norm(api, update, model->file, job.terms);
  }));
  update.norm = norm;
  co_return ReceivedUpdate{.pin = std::move(received.pin),
                           .ignored_metrics = std::move(metrics.ignored)};
}

/// Returns the digest that identifies an update for idempotency. It covers the file and the query.
Digest fingerprint(const Request& request, const Digest& content) {
  Sha256 hash;
  hash.update(content.view());
  hash.update(request.query);
  return hash.finish();
}

Async<Result<Created>> accept_update(State& api, Exchange& exchange, const Query& query,
                                     const FlJobView& view, std::uint64_t round) {
  const Request& request = exchange.request();
  auto update = parse_update(request, query, *view.job, round);
  VCP_CO_TRY(update);
  VCP_CO_TRY_ASSIGN(const double claim, read_claim(query, view.job->terms));
  if (!request.has_header("Idempotency-Key")) {
    // Fail early. A request with a key may be a repeat, which is only known once the body is read.
    VCP_CO_TRY(api.views.fl_jobs.may_send(view.job->id, round, update->client));
  }
  VCP_CO_TRY_ASSIGN(const auto received,
                    co_await receive_update(api, exchange, query, *view.job, *update));
  VCP_CO_TRY_ASSIGN(
      const auto idempotency_key,
      idempotency_key_of(request, fingerprint(request, received.pin.digest()), update->client));
  Result<server::AcceptFlUpdate> command = server::AcceptFlUpdate{
      .id = view.job->id, .update = std::move(*update), .record_epsilon = claim};
  const auto render = [&job = *view.job, &received](const server::Stored<FlUpdate>& stored) {
    return StoredResponse{.status = stored.is_new ? 202U : 200U,
                          .body = render_fl_update(job, stored.record, received.ignored_metrics),
                          .subject = stored.record.client};
  };
  co_return co_await api.coordinator.create(command, render, token_of(request.principal),
                                            idempotency_key);
}

/// Returns the problem response for an update. A conflict also reports which round is open.
http::Response refuse_update(const Error& error, const std::optional<FlJobView>& view) {
  http::Response response = http::problem(error);
  if (error.code != Code::conflict || !view) return response;
  const FlState state = view->job->state;
  const bool open = state == FlState::running || state == FlState::paused;
  response.body.pop_back();
  response.body += ",\"open_round\":" + (open ? std::to_string(view->job->round) : "null") + "}";
  return response;
}

Async<Handled> post_fl_update(State& api, Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, exchange.request()));
  const auto round = kRoundNumber.in_path(exchange.request());
  if (!round) co_return not_found("round");
  const auto created = co_await accept_update(api, exchange, query, view, *round);
  if (created) co_return created_response(*created, "");
  co_return refuse_update(created.error(), api.views.fl_jobs.find(view.job->id));
}

/// Returns `open` if round `number` is still open, and otherwise reads the closed round from the
/// store. `view` must already be durable.
Result<FlRound> find_round(State& api, const FlJobView& view, std::optional<FlRound> open,
                           std::uint64_t number) {
  const server::FlJob& job = *view.job;
  const bool is_open = job.state == FlState::running || job.state == FlState::paused;
  if (is_open && number == job.round && open && open->round == number) return std::move(*open);
  VCP_TRY_ASSIGN(auto closed, api.views.fl_jobs.closed_round(job.id, number));
  if (!closed) return not_found("round");
  return std::move(*closed);
}

Async<Handled> get_fl_round(State& api, Request& request) {
  const auto number = kRoundNumber.in_path(request);
  if (!number) co_return not_found("round");
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  auto open = api.views.fl_jobs.open_round(job.job->id);
  // Fetch the job again after the open round, so that its commit covers that round too.
  const auto view = api.views.fl_jobs.find(job.job->id);
  if (!view) co_return not_found("FL job");
  VCP_CO_TRY(co_await api.coordinator.durable(view->commit));
  VCP_CO_TRY_ASSIGN(auto round, find_round(api, *view, std::move(open), *number));
  const auto render = [&]() -> Result<std::string> {
    VCP_TRY_ASSIGN(auto evaluations, api.views.fl_jobs.evaluations(job.job->id, *number));
    return render_fl_round(*view, std::move(round), std::move(evaluations),
                           only_client(request.principal));
  };
  VCP_CO_TRY_ASSIGN(auto body, co_await api.pools.quick.run(render));
  co_return json_response(std::move(body));
}

}  // namespace

void add_fl_round_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add(
      {.method = Method::post,
       .path = "/api/v1/fl/jobs/{id}/rounds/{n}/updates",
       .roles = kFlClients,
       .summary = "Send a client's update for a round",
       .detail =
           "The file must have the same tensors as the round's model, with only finite "
           "values; those that are frozen or not averaged may be left out. `num_samples` and "
           "`kind` can be in its metadata instead. Other decimal numbers there are metrics, which "
           "are averaged over samples and kept for the round, unless the job is private. Returns "
           "200 if the same update was already accepted. 409, with `open_round`, if the round is "
           "closed, full or not open yet, the job is paused or completed, the client has announced "
           "itself but was not drawn, or it already sent a different update.",
       .parameters = {kFlJobId, kRoundNumber, kClientId, kNumSamples, kUpdateKind, kRecordEpsilon},
       .body = Body::bytes(endpoints.limits().fl_model_bytes, {kSafetensors, kBytes}),
       .success = {.status = 202, .schema = "FlUpdate", .or_existing = true},
       .errors = {409},
       .handler = post_fl_update});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/fl/jobs/{id}/rounds/{n}",
       .roles = kFlReaders,
       .summary = "A round: who took part, and what they reported",
       .detail =
           "A client sees only its own entries and evaluation. It sees a mean over other "
           "clients only if there are at least two of them and the round is closed. In a secure "
           "job, it sees no evaluation and no sums, and only means over three or more.",
       .parameters = {kFlJobId, kRoundNumber},
       .success = {.schema = "FlRound", .etag = true},
       .handler = get_fl_round});
}

}  // namespace vcp::rest
