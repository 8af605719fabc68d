// SPDX-License-Identifier: Apache-2.0
// Serves the receipts of rounds, and the inputs that a job keeps for audits.
#include <algorithm>
#include <memory>

#include "access.hpp"
#include "content/routes/content.hpp"
#include "receipts/routes/evidence.hpp"
#include "records/training/kept_round.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "training/round_receipts.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kKeptFile{"sha256", param::Id<Digest>{"Digest"}, "The file's hash."};

struct ClosedRound {
  std::shared_ptr<const server::FlJob> job;
  std::uint64_t number = 0;
};

/// Returns the round named in the path, once its receipt is durable.
Async<Result<ClosedRound>> find_round_with_receipt(State& api, const http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  const auto number = kRoundNumber.in_path(request);
  if (!number) co_return not_found("round");
  const std::string name = "round " + std::to_string(*number);
  if (*number > view.job->rounds_done()) co_return fail(Code::conflict, name + " has not closed");
  if (!view.job->receipts || *number < view.job->receipts->first_round) {
    co_return fail(Code::not_found, name + " was opened by a release without receipts of rounds");
  }
  VCP_CO_TRY(co_await api.coordinator.durable(view.commit));
  co_return ClosedRound{.job = view.job, .number = *number};
}

Async<Result<std::shared_ptr<const server::FlKeptRound>>> find_kept_round(
    State& api, const http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto round, co_await find_round_with_receipt(api, request));
  auto kept = api.views.fl_jobs.kept_round(round.job->id, round.number);
  if (!kept) co_return fail(Code::conflict, "the job was created without keep_updates");
  co_return kept;
}

Async<Handled> get_round_receipt(ReceiptState& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const bool witnessed, query.get(kWitnessedReceipt));
  VCP_CO_TRY_ASSIGN(const auto round, co_await find_round_with_receipt(api, request));
  std::string key = server::fl_round_key(round.job->id, round.number);
  VCP_CO_TRY_ASSIGN(auto evidence, co_await find_evidence(api, std::move(key), witnessed));
  const Role role = request.principal.role;
  if (role == Role::fl_client || query.find(kClientId.name)) {
    if (role == Role::reader) co_return fail(Code::forbidden, "a reader gets no client's salt");
    VCP_CO_TRY_ASSIGN(const auto client, sender_of(request, query));
    const std::string salt = server::update_salt(*round.job->receipts, round.number, client);
    evidence.insert(evidence.rfind('}'), ",\"update_salt\":" + json::quote(salt));
  }
  co_return json_response(std::move(evidence));
}

Async<Handled> get_round_opening(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto kept, co_await find_kept_round(api, request));
  co_return json_response(protocol::to_json(kept->opening, Empty::written));
}

Async<Result<>> get_kept_file(State& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto kept, co_await find_kept_round(api, exchange.request()));
  const auto digest = kKeptFile.in_path(exchange.request());
  if (!digest) co_return not_found("file");
  const auto file = std::ranges::find(kept->files, *digest, &server::StoredFile::digest);
  if (file == kept->files.end()) co_return not_found("file");
  ContentHead head{.media_type = kBytes};
  co_return co_await send_content(api, exchange, file->digest, file->size, std::move(head));
}

}  // namespace

void add_fl_receipt_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/rounds/{n}/receipt",
                 .roles = kFlReaders,
                 .summary = "The receipt of a closed round, with proof that it is in the log",
                 .detail = "Waits up to a second for a checkpoint that covers the receipt, and "
                           "returns 503 if none appears. 409 if the round has not closed.",
                 .parameters = {kFlJobId, kRoundNumber, kClientId, kWitnessedReceipt},
                 .success = {.schema = "FlRoundReceipt"},
                 .errors = {409},
                 .handler = get_round_receipt});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/rounds/{n}/opening",
                 .roles = kSubmitters,
                 .summary = "The updates behind the hashes in a round's receipt",
                 .detail = "409 unless the round has closed and the job has `keep_updates`.",
                 .parameters = {kFlJobId, kRoundNumber},
                 .success = {.schema = "FlRoundOpening"},
                 .errors = {409},
                 .handler = get_round_opening});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/rounds/{n}/files/{sha256}",
                 .roles = kSubmitters,
                 .summary = "An update, model or optimizer state that a round was computed from",
                 .detail = "409 unless the round has closed and the job has `keep_updates`.",
                 .parameters = {kFlJobId, kRoundNumber, kKeptFile},
                 .success = {.media_type = kBytes, .ranges = true},
                 .errors = {409},
                 .handler = get_kept_file});

  endpoints.define("FlRoundReceipt",
                   receipt_schema().optional(
                       "update_salt", Schema::string().help("The salt of this client's updates.")));
  endpoints.define("FlRoundOpening", response_schema("", rounds::Opening{}));
}

}  // namespace vcp::rest
