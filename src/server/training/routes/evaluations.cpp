// SPDX-License-Identifier: Apache-2.0
// Takes the evaluations of clients, and exports a job's metrics.
#include <cmath>

#include "access.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "state/training/metrics.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;

namespace {

constexpr std::size_t kMaxMetricsCsvBytes = 256 << 20;

constexpr Parameter kWithClients{"clients", param::Flag{},
                                 "Whether to include each client's values besides the means."};

struct FlSampleCount {
  std::uint64_t greatest = fl::kMaxSamples;
  std::uint64_t count = 1;
};

template <class Visitor>
void describe(Visitor& visit, Is<FlSampleCount> auto& r) {
  visit(r.count, {.name = "num_samples",
                  .help = "How many samples the client evaluated on.",
                  .least = 1,
                  .greatest = static_cast<double>(r.greatest),
                  .required = true});
}

server::FlMetrics read_evaluated_metrics(protocol::Fields& fields) {
  server::FlMetrics metrics;
  const auto object = fields.value("metrics");
  if (!object || !object->is(json::Kind::object) || object->size() > server::kMaxFlMetrics) {
    fields.fail("metrics", "must be an object of at most " + std::to_string(server::kMaxFlMetrics) +
                               " numbers");
    return metrics;
  }
  for (const json::Item item : *object) {
    const std::string pointer = json::pointer(fields.pointer("metrics"), item.name);
    const auto number = item.value.as_double();
    if (!server::is_metric_name(item.name)) {
      fields.errors().add(pointer, "must have a printable name of 1 to " +
                                       std::to_string(server::kMaxFlMetricNameBytes) + " bytes");
    } else if (number && std::isfinite(*number)) {
      metrics.emplace(item.name, *number);
    } else if (!item.value.is(json::Kind::null)) {
      fields.errors().add(pointer, "must be a finite number or null");
    }
  }
  return metrics;
}

Result<server::FlEvaluation> parse_evaluation(const Request& request, const Query& query,
                                              const server::FlTerms& terms) {
  VCP_TRY_ASSIGN(const auto client, sender_of(request, query));
  return read_body(request.body, [&](protocol::Fields& fields) {
    FlSampleCount samples{.greatest = terms.max_samples.value_or(fl::kMaxSamples)};
    protocol::read_members(fields, samples);
    return server::FlEvaluation{
        .client = client, .num_samples = samples.count, .metrics = read_evaluated_metrics(fields)};
  });
}

Async<Handled> put_fl_evaluation(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  const auto round = kRoundNumber.in_path(request);
  if (!round) co_return not_found("round");
  VCP_CO_TRY_ASSIGN(auto evaluation, parse_evaluation(request, query, view.job->terms));
  VCP_CO_TRY(api.contents.has_room());
  const server::PutFlEvaluation command{
      .id = view.job->id, .round = *round, .evaluation = std::move(evaluation)};
  VCP_CO_TRY(co_await api.coordinator.send(command, token_of(request.principal)));
  co_return no_content();
}

Result<std::string> metrics_csv(const server::FlJobs& jobs, const server::FlJob& job,
                                bool with_clients) {
  // Each row needs the clients of all rounds. Reading twice keeps only one round in memory.
  server::FlEvaluators evaluators;
  for (std::uint64_t number = 1; number <= job.rounds_done(); ++number) {
    VCP_TRY_ASSIGN(const auto evaluations, jobs.evaluations(job.id, number));
    evaluators.add(evaluations);
  }
  std::string csv(server::kMetricsCsvHeader);
  for (std::uint64_t number = 1; number <= job.rounds_done(); ++number) {
    VCP_TRY_ASSIGN(const auto evaluations, jobs.evaluations(job.id, number));
    VCP_TRY_ASSIGN(const auto round, jobs.closed_round(job.id, number));
    if (!round) return not_found("FL job");  // It was deleted meanwhile.
    server::append_metrics_csv(csv, *round, evaluations, with_clients);
    evaluators.append_missing(csv, number, evaluations);
    if (csv.size() > kMaxMetricsCsvBytes) {
      return fail(Code::conflict, "the job has too many metrics for one file; read its rounds");
    }
  }
  return csv;
}

Async<Handled> get_fl_metrics(State& api, Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto view, find_fl_job(api, request));
  VCP_CO_TRY_ASSIGN(const bool with_clients, query.get(kWithClients));
  if (view.job->terms.privacy || view.job->terms.record_privacy) {
    co_return fail(Code::conflict, "a private job shows no metrics, because they have no noise");
  }
  VCP_CO_TRY(co_await api.coordinator.durable(view.commit));
  VCP_CO_TRY_ASSIGN(auto csv, co_await api.pools.slow.run([&] {
    return metrics_csv(api.views.fl_jobs, *view.job, with_clients);
  }));
  co_return http::Response{.content_type = "text/csv; charset=utf-8", .body = std::move(csv)};
}

}  // namespace

void add_fl_evaluation_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::training);
  endpoints.add(
      {.method = Method::put,
       .path = "/api/v1/fl/jobs/{id}/rounds/{n}/evaluation",
       .roles = kFlSites,
       .summary = "Report a client's evaluation of the model that a round produced",
       .detail = "That is the model from which round `n` + 1 trains. Any client may evaluate it, "
                 "also after the job has completed, and nothing waits for this. A second report "
                 "replaces the first, or gets 409 with `keep_best`. 409 if the round is not closed "
                 "or the job is private.",
       .parameters = {kFlJobId, kRoundNumber, kClientId},
       .body = Body::json("FlEvaluation"),
       .success = {.status = 204},
       .errors = {409, 507},
       .handler = put_fl_evaluation});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/fl/jobs/{id}/metrics",
                 .roles = kReaders,
                 .summary = "The metrics of all closed rounds as CSV; 409 if the job is private",
                 .detail =
                     "The columns are `round`, `phase` (`training` or `evaluation`), "
                     "`client_id` (empty for the mean), `metric` and `value`. A name that a "
                     "spreadsheet would take for a formula is preceded by an apostrophe. "
                     "Rows of the phase `coverage` have the number of clients behind each "
                     "mean, as `PHASE.METRIC.clients` or, if it is not known, "
                     "`PHASE.METRIC.clients_at_most`, and a secure round's `clipped_values`. "
                     "A mean that lacks clients which evaluated other rounds also has a row of the "
                     "phase `partial_evaluation`, with their number as `METRIC.missing_clients`.",
                 .parameters = {kFlJobId, kWithClients},
                 .success = {.media_type = "text/csv"},
                 .errors = {409},
                 .handler = get_fl_metrics});

  Schema metrics = Schema::object();
  metrics.help("Up to 256 metrics by name. Send null for a value that is not finite.")
      .with("additionalProperties", Schema::number().or_null());
  endpoints.define("FlEvaluation",
                   request_schema("", FlSampleCount{}).required("metrics", metrics));
}

}  // namespace vcp::rest
