// SPDX-License-Identifier: Apache-2.0
// Uploads of initial models and updates, and downloads of global models.
#include <charconv>
#include <cmath>

#include "access.hpp"
#include "content/routes/content.hpp"
#include "render.hpp"
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "terms.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"
#include "vcp/fl/incoming.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Request;
using http::Role;
using server::Contents;
using server::Created;
using server::FlJob;
using server::FlJobView;
using server::FlMetrics;
using server::FlModel;
using server::FlState;
using server::FlUpdate;
using server::StoredFile;
using server::StoredResponse;
using store::ContentStore;

namespace {

constexpr std::string_view kRoundHeader = "X-FL-Round";
constexpr std::array<std::string_view, 2> kMetricNames{"loss", "accuracy"};

// --- Receiving

/// A model or update that has been validated and written to disk.
struct Received {
  Contents::Pin pin;
  std::uint64_t size;
  fl::Layout layout;

  [[nodiscard]] StoredFile file() const { return {.digest = pin.digest(), .size = size}; }
};

Error too_large(std::uint64_t max_bytes) {
  return {.code = Code::too_large,
          .message = "the file must not exceed " + std::to_string(max_bytes) + " bytes"};
}

/// Rejects a body whose Content-Length is too large before any of it is read.
Result<> check_length(const Request& request, std::uint64_t max_bytes) {
  const std::string_view text = request.header("Content-Length");
  std::uint64_t length = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
  if (error == std::errc{} && length > max_bytes) return std::unexpected(too_large(max_bytes));
  return {};
}

/// Validates the body while streaming it to disk.
Async<Result<Received>> receive(State& api, Exchange& exchange, const std::string& owner,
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
  co_return Received{
      .pin = std::move(received.pin), .size = received.size, .layout = std::move(*layout)};
}

Result<fl::Layout> read_layout(const ContentStore& files, const StoredFile& model) {
  VCP_TRY_ASSIGN(const auto prefix, files.read(model.digest, 0, fl::kLengthBytes));
  VCP_TRY_ASSIGN(const auto length, fl::parse_header_length(prefix));
  VCP_TRY_ASSIGN(const auto header, files.read(model.digest, fl::kLengthBytes, length));
  return fl::parse_header(header);
}

// --- The first model

Async<Result<FlJobView>> set_model(State& api, Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto job, find_fl_job(api, exchange.request()));
  if (job.job->state != FlState::waiting) {
    co_return fail(Code::conflict, "the job already has its first model");
  }
  fl::IncomingModel incoming;
  VCP_CO_TRY_ASSIGN(const auto received,
                    co_await receive(api, exchange, job.job->owner, std::move(incoming),
                                     api.services.limits.fl_model_bytes));
  const server::SetFlModel command{.id = job.job->id, .model = received.file()};
  co_return co_await api.coordinator().send(command, token_of(exchange.request().principal));
}

// --- Updates

Result<Query> parse_query(const Request& request) {
  return Query::parse(request, {"client_id", "num_samples", "kind"});
}

/// Returns the id under which the sender of an update is recorded.
Result<std::string> sender_of(const Request& request, const Query& query) {
  const http::Principal& who = request.principal;
  const bool bound = who.role == Role::fl_client || who.role == Role::node;
  const std::string_view client =
      query.find("client_id").value_or(bound ? std::string_view(who.subject) : std::string_view());
  if (bound && client != who.subject) {
    return fail(Code::forbidden, "this token is for another client");
  }
  if (who.role == Role::node) return server::client_of(NodeId{who.subject});
  if (!is_client_id(client)) {
    return fail_field("?client_id", "must be 1 to 64 letters, digits, '_', '-' and '.'");
  }
  return std::string(client);
}

/// Reads `num_samples` and `kind` from the query, falling back to the file's metadata. `metadata`
/// is empty until the file has arrived. `num_samples` stays 0 if neither has it.
Result<> read_terms(const Query& query, const std::map<std::string, std::string>& metadata,
                    const FlJob& job, FlUpdate& update) {
  const auto find = [&](const std::string& name) -> std::optional<std::string_view> {
    if (const auto told = query.find(name)) return told;
    const auto found = metadata.find(name);
    if (found == metadata.end()) return std::nullopt;
    return found->second;
  };
  if (const auto samples = find("num_samples")) {
    const std::uint64_t most = job.terms.max_samples.value_or(fl::kMaxSamples);
    const char* const last = samples->data() + samples->size();
    const auto [end, error] = std::from_chars(samples->data(), last, update.num_samples);
    if (error != std::errc{} || end != last || update.num_samples == 0 ||
        update.num_samples > most) {
      return fail_field("?num_samples", "must be an integer from 1 to " + std::to_string(most));
    }
  }
  const std::string_view kind = find("kind").value_or("weights");
  if (kind != "weights" && kind != "delta") {
    return fail_field("?kind", "must be weights or delta");
  }
  update.kind = kind == "delta" ? fl::Kind::delta : fl::Kind::weights;
  return {};
}

/// Parses the properties of an update that are known before its file arrives.
Result<FlUpdate> parse_update(const Request& request, const FlJob& job, std::uint64_t round) {
  VCP_TRY_ASSIGN(const auto query, parse_query(request));
  VCP_TRY_ASSIGN(auto client, sender_of(request, query));
  FlUpdate update{.client = std::move(client), .round = round, .file = {}, .num_samples = 0};
  VCP_TRY(read_terms(query, {}, job, update));
  return update;
}

/// Reads the metrics that the client reports in its file's metadata.
Result<FlMetrics> read_metrics(const fl::Layout& layout) {
  FlMetrics metrics;
  for (const std::string_view name : kMetricNames) {
    const auto found = layout.metadata.find(std::string(name));
    if (found == layout.metadata.end()) continue;
    const std::string& text = found->second;
    double value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size() || !std::isfinite(value)) {
      return fail(Code::invalid, "the metadata's " + std::string(name) + " is not a finite number");
    }
    metrics.emplace(name, value);
  }
  return metrics;
}

/// Returns the L2 norm of the update's difference from the model. Private jobs set
/// `must_be_finite`.
Result<double> measure_norm(State& api, const FlUpdate& update, const StoredFile& model,
                            bool must_be_finite) {
  const ContentStore& files = api.coordinator().contents().files();
  const fl::Update measured{.client_id = update.client,
                            .file = files.path(update.file.digest),
                            .num_samples = update.num_samples,
                            .kind = update.kind};
  VCP_TRY_ASSIGN(const auto norms,
                 fl::update_norms(files.path(model.digest), measured, fl::serial()));
  if (must_be_finite && !(std::isfinite(norms.l1) && std::isfinite(norms.l2))) {
    return fail(Code::invalid, "the norm of the update is not finite");
  }
  return norms.l2;
}

/// Receives the update's file, and completes `update` with its metadata and norm.
Async<Result<Contents::Pin>> receive_update(State& api, Exchange& exchange, const FlJob& job,
                                            FlUpdate& update) {
  const FlModel* const model = job.model(update.round);
  if (model == nullptr) co_return fail(Code::conflict, "the model of this round is not stored");
  server::Pool& pool = api.coordinator().pools().quick;
  std::move_only_function<Result<fl::Layout>()> read = [&api, &file = model->file] {
    return read_layout(api.coordinator().contents().files(), file);
  };
  VCP_CO_TRY_ASSIGN(auto expected, co_await pool.run(std::move(read)));
  fl::IncomingModel incoming(std::move(expected));
  VCP_CO_TRY_ASSIGN(auto received, co_await receive(api, exchange, job.owner, std::move(incoming),
                                                    job.terms.max_update_bytes));
  update.file = received.file();
  VCP_CO_TRY_ASSIGN(const auto query, parse_query(exchange.request()));
  VCP_CO_TRY(read_terms(query, received.layout.metadata, job, update));
  if (update.num_samples == 0) {
    co_return fail_field("?num_samples", "missing: set it in the query or in the file's metadata");
  }
  VCP_CO_TRY_ASSIGN(auto metrics, read_metrics(received.layout));
  const bool is_private = job.terms.privacy.has_value();
  if (!is_private) update.metrics = std::move(metrics);
  std::move_only_function<Result<double>()> measure = [&api, &update, &file = model->file,
                                                       is_private] {
    return measure_norm(api, update, file, is_private);
  };
  VCP_CO_TRY_ASSIGN(const auto norm, co_await pool.run(std::move(measure)));
  update.norm = norm;
  co_return std::move(received.pin);
}

/// Returns the digest that identifies an update for idempotency. It covers the file and the query.
Digest fingerprint(const Request& request, const Digest& content) {
  Sha256 hash;
  hash.update(content.view());
  hash.update(request.query);
  return hash.finish();
}

Async<Result<Created>> accept_update(State& api, Exchange& exchange, const FlJobView& view,
                                     std::uint64_t round) {
  const Request& request = exchange.request();
  auto update = parse_update(request, *view.job, round);
  VCP_CO_TRY(update);
  if (!request.has_header("Idempotency-Key")) {
    // Fail early. A request with a key may be a repeat, which is only known once the body is read.
    VCP_CO_TRY(api.services.fl_jobs.may_send(view.job->id, round, update->client));
  }
  VCP_CO_TRY_ASSIGN(const auto pin, co_await receive_update(api, exchange, *view.job, *update));
  VCP_CO_TRY_ASSIGN(
      const auto idempotency_key,
      idempotency_key_of(request, fingerprint(request, pin.digest()), update->client));
  Result<server::AcceptFlUpdate> command =
      server::AcceptFlUpdate{.id = view.job->id, .update = std::move(*update)};
  const auto render = [&job = *view.job](const server::Stored<FlUpdate>& stored) {
    return StoredResponse{.status = stored.is_new ? 202U : 200U,
                          .body = render_fl_update(job, stored.record),
                          .subject = stored.record.client};
  };
  co_return co_await api.coordinator().create(command, render, token_of(request.principal),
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

// --- Downloads

struct KeptModel {
  FlModel model;
  std::uint64_t commit;
};

Result<KeptModel> find_model(State& api, const Request& request) {
  VCP_TRY_ASSIGN(const auto job, find_fl_job(api, request));
  VCP_TRY_ASSIGN(const auto query, Query::parse(request, {"round"}));
  VCP_TRY_ASSIGN(const auto round, query.integer("round", 1, UINT64_MAX, job.job->round));
  const FlModel* const model = job.job->model(round);
  if (model == nullptr) return not_found("model: it does not exist yet, or is no longer kept");
  return KeptModel{.model = *model, .commit = job.commit};
}

}  // namespace

Async<void> put_fl_model(State& api, Exchange& exchange) {
  const auto job = co_await set_model(api, exchange);
  http::Response response =
      job ? json_response(render_fl_job(*job), 201) : http::problem(job.error());
  if (job) response.headers.emplace_back("Location", std::string(exchange.request().path));
  const Result<> sent = co_await exchange.respond(std::move(response));
  static_cast<void>(sent);
}

Async<void> get_fl_model(State& api, Exchange& exchange) {
  const auto found = find_model(api, exchange.request());
  if (!found) {
    co_await send_problem(exchange, found.error());
    co_return;
  }
  const Result<> durable = co_await api.coordinator().durable(found->commit);
  if (!durable) {
    co_await send_problem(exchange, durable.error());
    co_return;
  }
  ContentHead head{.media_type = "application/vnd.safetensors",
                   .headers = {{std::string(kRoundHeader), std::to_string(found->model.round)}}};
  const StoredFile& file = found->model.file;
  co_await send_content(api, exchange, file.digest, file.size, std::move(head));
}

Async<void> post_fl_update(State& api, Exchange& exchange) {
  const Request& request = exchange.request();
  const auto round = fl_round_of(request);
  const auto view = find_fl_job(api, request);
  if (!round || !view) {
    const Error error = view ? round.error() : view.error();
    co_await send_problem(exchange, error);
    co_return;
  }
  const auto created = co_await accept_update(api, exchange, *view, *round);
  http::Response response =
      created ? created_response(*created, "")
              : refuse_update(created.error(), api.services.fl_jobs.find(view->job->id));
  const Result<> sent = co_await exchange.respond(std::move(response));
  static_cast<void>(sent);
}

}  // namespace vcp::rest
